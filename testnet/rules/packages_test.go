package rules_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/dockchains/dockchain"

// A pkg is a package of this module, with its files for all platforms and build tags.
type pkg struct {
	dir          string // relative to the module
	files, tests []*ast.File
}

// isProduct reports whether p is neither a test nor a helper of tests.
func (p pkg) isProduct() bool { return len(p.files) > 0 && !isForTests(p.dir) }

// isForTests reports whether the package in dir exists only for tests.
func isForTests(dir string) bool {
	return within(dir, "testnet") || within(dir, "internal/testenv") || strings.HasSuffix(dir, "test")
}

func within(name, parent string) bool { return name == parent || strings.HasPrefix(name, parent+"/") }

// importsOf returns the import paths in files, sorted and without duplicates.
func importsOf(files []*ast.File) []string {
	paths := map[string]bool{}
	for _, file := range files {
		for _, spec := range file.Imports {
			paths[strings.Trim(spec.Path.Value, `"`)] = true
		}
	}
	return slices.Sorted(maps.Keys(paths))
}

// ownImportsOf returns the directories of this module's packages that files import.
func ownImportsOf(files []*ast.File) (dirs []string) {
	for _, imported := range importsOf(files) {
		if dir, ok := strings.CutPrefix(imported, module+"/"); ok {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// allPackages returns the packages of this module, without those of nested modules. The tests share the result.
func allPackages(t *testing.T) []pkg {
	t.Helper()
	packages, err := parsePackages()
	if err != nil {
		t.Fatalf("reading the source: %v", err)
	}
	if len(packages) < 100 {
		t.Fatalf("found %d packages, want at least 100", len(packages))
	}
	return packages
}

var parsePackages = sync.OnceValues(func() (packages []pkg, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(dir string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() || dir == "." {
			return err
		}
		_, err = os.Stat(filepath.Join(root, dir, "go.mod"))
		isModule := err == nil
		if isModule || e.Name() == "testdata" || strings.HasPrefix(e.Name(), ".") {
			return fs.SkipDir
		}
		p, err := parsePackage(dir)
		if len(p.files)+len(p.tests) > 0 {
			packages = append(packages, p)
		}
		return err
	})
	return packages, err
})

func parsePackage(dir string) (pkg, error) {
	p := pkg{dir: dir}
	names, _ := filepath.Glob(filepath.Join(root, dir, "*.go")) // the pattern is valid
	for _, name := range names {
		isTest := strings.HasSuffix(name, "_test.go")
		mode := parser.ParseComments | parser.SkipObjectResolution
		if isTest {
			mode |= parser.ImportsOnly
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, mode)
		if err != nil {
			return pkg{}, err
		}
		if isTest {
			p.tests = append(p.tests, file)
		} else {
			p.files = append(p.files, file)
		}
	}
	return p, nil
}
