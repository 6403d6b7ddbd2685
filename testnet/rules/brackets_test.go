package rules_test

import (
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestMixedOperatorsHaveBrackets checks that no product code writes a && b || c. With -update, it adds the brackets.
func TestMixedOperatorsHaveBrackets(t *testing.T) {
	t.Parallel()
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() && slices.Contains([]string{".git", "testdata", "testnet"}, e.Name()) {
			return filepath.SkipDir
		}
		if e.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		bracketed, lines, err := addBrackets(src)
		if err != nil || len(lines) == 0 {
			return err
		}
		if *update {
			return os.WriteFile(path, bracketed, 0o644)
		}
		t.Errorf("%s mixes && and || without brackets in the lines %v; to add them: go test ./testnet/rules -run %s -update",
			path, lines, t.Name())
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestAddBrackets(t *testing.T) {
	t.Parallel()
	const prefix = "package p\n\nvar x = "
	for in, want := range map[string]string{
		"a && b || c":              "(a && b) || c",
		"a || b && c && d || e":    "a || (b && c && d) || e",
		"a && f(b && c || d) || e": "(a && f((b && c) || d)) || e",
		"a && (b || c)":            "a && (b || c)",
		"(a && b) || c":            "(a && b) || c",
	} {
		got, _, err := addBrackets([]byte(prefix + in + "\n"))
		if err != nil || string(got) != prefix+want+"\n" {
			t.Errorf("%s became %q, %v; want %s", in, got, err, want)
		}
	}
}

// addBrackets returns src with brackets around each && that is an operand of ||, and the lines where those begin.
func addBrackets(src []byte) (bracketed []byte, lines []int, _ error) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "", src, parser.SkipObjectResolution)
	if err != nil {
		return nil, nil, err
	}
	insertions := map[int]string{} // by offset in src
	for node := range ast.Preorder(file) {
		or, ok := node.(*ast.BinaryExpr)
		if !ok || or.Op != token.LOR {
			continue
		}
		for _, operand := range []ast.Expr{or.X, or.Y} {
			and, ok := operand.(*ast.BinaryExpr)
			if ok && and.Op == token.LAND {
				begin, end := fset.Position(and.Pos()), fset.Position(and.End())
				insertions[begin.Offset] += "("
				insertions[end.Offset] += ")"
				lines = append(lines, begin.Line)
			}
		}
	}
	if len(lines) == 0 {
		return src, nil, nil
	}
	for offset, b := range src {
		bracketed = append(append(bracketed, insertions[offset]...), b)
	}
	bracketed, err = format.Source(bracketed)
	return bracketed, lines, err
}
