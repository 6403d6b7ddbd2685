package rules_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the map of packages anew, and add missing brackets")

// TestMap compares the map of packages in the manual with the table of import rules.
func TestMap(t *testing.T) {
	t.Parallel()
	const page, begin, end = root + "/docs/design.md", "<!-- packages: begin -->\n", "<!-- packages: end -->"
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
	t.Errorf("the map of packages in %s is old; make it anew: go test ./testnet/rules -run '^TestMap$' -update", page)
}

// packageMap returns the groups as Markdown.
func packageMap() string {
	var b strings.Builder
	for _, g := range groups {
		fmt.Fprintf(&b, "### %s\n\n| package | layer | purpose |\n|---|---|---|\n", g.title)
		for _, r := range g.rules {
			fmt.Fprintf(&b, "| `%s` | %d | %s |\n", r.name, r.layer, r.does)
		}
		b.WriteString("\n")
	}
	return b.String()
}

// TestNothingImportsUpward checks that the rules allow neither an import from a higher layer nor a cycle.
func TestNothingImportsUpward(t *testing.T) {
	t.Parallel()
	done := map[string]bool{}
	var visit func(r rule, path []string)
	visit = func(r rule, path []string) {
		if slices.Contains(path, r.name) {
			t.Fatalf("the rules allow a cycle: %v", append(path, r.name))
		}
		for _, name := range r.allowed() {
			switch to, _ := ruleFor(name); {
			case to.name != name:
				t.Errorf("%s may import %s, which has no row", r.name, name)
			case to.layer > r.layer:
				t.Errorf("%s may import %s, which is in a higher layer", r.name, name)
			case !done[name]:
				visit(to, append(path, r.name))
			}
		}
		done[r.name] = true
	}
	for _, r := range rules {
		visit(r, nil)
	}
}
