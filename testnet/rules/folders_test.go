package rules_test

import (
	"go/ast"
	"path"
	"slices"
	"strings"
	"testing"
)

// folders is the order of the source tree. A package imports only from its own folder and from those below it in this
// list. The doc.go of each folder says what belongs there.
var folders = []string{
	"testnet",
	"cmd",
	"node",
	"node/network",
	"node/config",
	"node/serve",
	"node/query",
	"node/private",
	"node/upkeep",
	"node/audit",
	"node/trust",
	"node/early",
	"node/pull",
	"node/cache",
	"node/release",
	"node/author",
	"node/traffic",
	"node/transport",
	"node/upstream",
	"node/store",
	"node/api",
	"node/image",
	"p2p",
	"index",
	"reputation",
	"ledger",
	"internal",
}

// rank returns the index in folders of the folder that holds dir, or -1. The folder "node" holds only package node.
func rank(dir string) int {
	return slices.IndexFunc(folders, func(folder string) bool {
		return dir == folder || (folder != "node" && within(dir, folder))
	})
}

func TestImportsPointDown(t *testing.T) {
	t.Parallel()
	for _, p := range allPackages(t) {
		if rank(p.dir) < 0 {
			t.Errorf("%s is in none of the folders; move it to the folder of its subject", p.dir)
		}
		if !p.isProduct() {
			continue
		}
		for _, imported := range ownImportsOf(p.files) {
			if isForTests(imported) {
				t.Errorf("%s imports %s, which is only for tests", p.dir, imported)
			} else if rank(imported) < rank(p.dir) {
				t.Errorf("%s imports %s, against the order of folders", p.dir, imported)
			}
		}
	}
}

// A unit test may build any service that its package knows only by an interface. Whole nodes take long to link, so
// tests with them belong in testnet, cmd or package node.
func TestUnitTestsBuildNoNode(t *testing.T) {
	t.Parallel()
	for _, p := range allPackages(t) {
		if rank(p.dir) <= rank("node") {
			continue
		}
		for _, imported := range ownImportsOf(slices.Concat(p.files, p.tests)) {
			isLight := imported == "testnet/netns" || imported == "testnet/released"
			if rank(imported) <= rank("node") && !isLight {
				t.Errorf("%s or its tests import %s; move the test to testnet", p.dir, imported)
			}
		}
	}
}

// The packages in internal could serve another product unchanged, and so could their tests.
func TestInternalStandsAlone(t *testing.T) {
	t.Parallel()
	for _, p := range allPackages(t) {
		for _, imported := range ownImportsOf(slices.Concat(p.files, p.tests)) {
			if within(p.dir, "internal") && !within(imported, "internal") {
				t.Errorf("%s or its tests import %s, want only packages in internal", p.dir, imported)
			}
		}
	}
}

// A name such as blobs.Store means one thing everywhere.
func TestPackageNamesAreUnique(t *testing.T) {
	t.Parallel()
	dirs := map[string]string{} // by package name
	for _, p := range allPackages(t) {
		if !p.isProduct() {
			continue
		}
		name := p.files[0].Name.Name
		if other, taken := dirs[name]; taken && name != "main" {
			t.Errorf("%s and %s are both named %s", other, p.dir, name)
		}
		dirs[name] = p.dir
	}
}

// Each of this module's types has one exported name, so go doc shows its fields there. The exception is node.Config,
// which docs/go.md promises, and which the packages below node need.
func TestNoTypeIsReexported(t *testing.T) {
	t.Parallel()
	for _, p := range allPackages(t) {
		if !p.isProduct() {
			continue
		}
		for _, file := range p.files {
			imports := importsByName(file)
			for n := range ast.Preorder(file) {
				alias, ok := n.(*ast.TypeSpec)
				if !ok || !alias.Assign.IsValid() || !alias.Name.IsExported() || (p.dir == "node" && alias.Name.Name == "Config") {
					continue
				}
				if from := imports[qualifier(alias.Type)]; strings.HasPrefix(from, module+"/") {
					t.Errorf("%s.%s re-exports a type of package %s; use that type", p.dir, alias.Name, path.Base(from))
				}
			}
		}
	}
}

// qualifier returns "p" for the types p.T, *p.T and p.T[…], and "" for all others.
func qualifier(typ ast.Expr) string {
	switch typ := typ.(type) {
	case *ast.StarExpr:
		return qualifier(typ.X)
	case *ast.IndexExpr:
		return qualifier(typ.X)
	case *ast.IndexListExpr:
		return qualifier(typ.X)
	case *ast.SelectorExpr:
		if name, ok := typ.X.(*ast.Ident); ok {
			return name.Name
		}
	}
	return ""
}
