package licenses

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path"
	"strings"
)

// module is a linked module. The exported fields are those of go list.
type module struct {
	Path, Version, Dir string
	Main               bool
	Replace            *module

	packageDirs []string // of the linked packages, relative to Dir
}

// linkedModules returns the third-party modules that packages link, by path.
func linkedModules(ctx context.Context, env, packages []string) (map[string]*module, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-deps", "-json=ImportPath,Module"}, packages...)...)
	cmd.Env, cmd.Stderr = env, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	modules := map[string]*module{}
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); {
		var pkg struct {
			ImportPath string
			Module     *module // nil for the standard library
		}
		if err := list.Decode(&pkg); err != nil {
			return nil, err
		}
		if pkg.Module == nil || pkg.Module.isOurs() {
			continue
		}
		if modules[pkg.Module.Path] == nil {
			modules[pkg.Module.Path] = pkg.Module
		}
		m := modules[pkg.Module.Path]
		m.packageDirs = append(m.packageDirs, path.Join(".", strings.TrimPrefix(pkg.ImportPath, m.Path)))
	}
	return modules, nil
}

// isOurs reports whether the module's code is in this repository, as the stand-in for go-utp is.
func (m *module) isOurs() bool {
	return m.Main || (m.Replace != nil && strings.HasPrefix(m.Replace.Path, "./"))
}

// sourceURL returns the address of the module's repository, or of a page that links to it.
func (m *module) sourceURL() string {
	parts := strings.Split(m.Path, "/")
	if parts[0] == "github.com" { // GitHub has no page for a subdirectory or major version at the module's path
		parts = parts[:min(len(parts), 3)]
	}
	return "https://" + path.Join(parts...)
}
