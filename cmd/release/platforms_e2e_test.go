//go:build e2e

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/dockchains/dockchain/internal/testenv"
)

// TestPlatforms type-checks the program for release platforms, including its dependencies, since an update may drop a
// platform. It always checks 32-bit linux-arm, and with DOCKCHAIN_NIGHTLY=1 all platforms.
func TestPlatforms(t *testing.T) {
	if testing.Short() {
		return // the race detector finds nothing in it
	}
	goroot, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	standard := filepath.Join(strings.TrimSpace(string(goroot)), "src")
	checked := []platform{{"linux", "arm"}}
	if testenv.Nightly() {
		checked = platforms[1:] // tests run on the first
	}
	for _, p := range checked {
		t.Run(p.os+"-"+p.arch, func(t *testing.T) {
			config := &packages.Config{
				Context: t.Context(),
				Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports | packages.NeedDeps |
					packages.NeedTypes | packages.NeedTypesSizes | packages.NeedSyntax | packages.NeedModule,
				Env:       p.environ(),
				ParseFile: parseBesides(standard),
			}
			roots, err := packages.Load(config, "github.com/dockchains/dockchain/cmd/dockchain")
			if err != nil {
				t.Fatal(err)
			}
			seen := 0
			packages.Visit(roots, nil, func(pkg *packages.Package) {
				if pkg.Module == nil {
					return
				}
				seen++
				for _, err := range pkg.Errors {
					t.Error(err)
				}
			})
			if seen < 500 {
				t.Errorf("only %d packages were looked at", seen)
			}
		})
	}
}

// parseBesides reads files whole, but those below root without the bodies of their functions.
func parseBesides(root string) func(*token.FileSet, string, []byte) (*ast.File, error) {
	return func(files *token.FileSet, name string, src []byte) (*ast.File, error) {
		f, err := parser.ParseFile(files, name, src, parser.SkipObjectResolution)
		if err != nil || !strings.HasPrefix(name, root+string(filepath.Separator)) {
			return f, err
		}
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Name.Name != "init" {
				fn.Body = nil
			}
		}
		return f, nil
	}
}
