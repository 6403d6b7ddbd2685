package main_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the map of packages anew")

// TestMap compares the map of packages in the manual with the table of import rules.
func TestMap(t *testing.T) {
	t.Parallel()
	const page, begin, end = "../docs/design.md", "<!-- packages: begin -->\n", "<!-- packages: end -->"
	b, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, ok := strings.Cut(string(b), begin)
	old, tail, ended := strings.Cut(rest, end)
	if !ok || !ended {
		t.Fatalf("%s has no lines %q and %q", page, begin, end)
	}
	if want := packageMap(); old == want {
		return
	} else if *update {
		if err := os.WriteFile(page, []byte(head+begin+want+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Errorf("the map of packages in %s is old; make it anew: go test ./testnet -run '^TestMap$' -update", page)
}

// packageMap is the table for people.
func packageMap() string {
	var b strings.Builder
	b.WriteString("| layer | package | does |\n|---|---|---|\n")
	for _, r := range rooms {
		fmt.Fprintf(&b, "| %d | `%s` | %s |\n", r.layer, r.name, r.does)
	}
	return b.String()
}

// TestNothingImportsUpward wants the table to name only rows that stand above.
func TestNothingImportsUpward(t *testing.T) {
	t.Parallel()
	above := map[string]bool{}
	for _, r := range rooms {
		for _, name := range r.may {
			if !above[name] {
				t.Errorf("%s may import %s, which does not stand above it", r.name, name)
			}
		}
		above[r.name] = true
	}
}
