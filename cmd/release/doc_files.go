package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// docFile is a file beside the program: its place below an archive's folder, and its content.
type docFile struct {
	name    string
	content []byte
}

// completions are the files in which shells look for what dockchain can be told.
var completions = []struct{ shell, name string }{
	{"bash", "completions/dockchain.bash"}, {"zsh", "completions/_dockchain"}, {"fish", "completions/dockchain.fish"},
}

// writeDocFiles has program write its manual pages and completion into dir, and gives them
// in the order of their names.
func writeDocFiles(ctx context.Context, program, dir string) ([]docFile, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	var papers []docFile
	for _, c := range completions {
		script, err := output(exec.CommandContext(ctx, program, "completion", c.shell))
		if err != nil {
			return nil, err
		}
		papers = append(papers, docFile{c.name, []byte(script)})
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
		papers = append(papers, docFile{"man/" + filepath.Base(filepath.Dir(page)) + "/" + filepath.Base(page), content})
	}
	return papers, nil
}
