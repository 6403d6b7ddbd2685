package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// docFile is a man page, completion script or licence text. name is its path within the archive's top directory.
type docFile struct {
	name    string
	content []byte
}

// completions lists the completion script to generate for each shell.
var completions = []struct{ shell, name string }{
	{"bash", "completions/dockchain.bash"}, {"zsh", "completions/_dockchain"}, {"fish", "completions/dockchain.fish"},
}

// writeDocFiles runs program to generate the completion scripts and man pages, using dir as scratch space. It returns
// them in a fixed order.
func writeDocFiles(ctx context.Context, program, dir string) ([]docFile, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	var docs []docFile
	for _, c := range completions {
		script, err := output(exec.CommandContext(ctx, program, "completion", c.shell))
		if err != nil {
			return nil, err
		}
		docs = append(docs, docFile{c.name, []byte(script)})
	}
	if _, err := output(exec.CommandContext(ctx, program, "man", dir)); err != nil {
		return nil, err
	}
	pages, err := filepath.Glob(filepath.Join(dir, "man?", "*"))
	if err != nil {
		return nil, err
	}
	slices.Sort(pages)
	for _, page := range pages {
		content, err := os.ReadFile(page)
		if err != nil {
			return nil, err
		}
		docs = append(docs, docFile{"man/" + filepath.Base(filepath.Dir(page)) + "/" + filepath.Base(page), content})
	}
	return docs, nil
}
