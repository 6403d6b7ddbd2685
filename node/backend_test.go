package node

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/exchange"
)

// An override would give the HTTP API a step that the Go API skips.
func TestBackendOverridesNothing(t *testing.T) {
	t.Parallel()
	methods := declaredMethods(t, reflect.TypeFor[backend]().Name())
	if len(methods) == 0 {
		t.Fatal("found no methods of backend")
	}
	for _, name := range methods {
		if _, ok := reflect.TypeFor[*exchange.Exchange]().MethodByName(name); ok {
			t.Errorf("backend overrides Exchange.%s; move its steps to package actions", name)
		}
	}
}

// declaredMethods returns the methods of a type in this package, without the promoted ones.
func declaredMethods(t *testing.T, receiver string) (names []string) {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if ok && f.Recv != nil && strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") == receiver {
				names = append(names, f.Name.Name)
			}
		}
	}
	return names
}
