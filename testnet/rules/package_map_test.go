package rules_test

import (
	"flag"
	"fmt"
	"go/doc"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "regenerate the map of packages, and add missing brackets")

// TestMap compares the map of packages in the manual with the order of folders and the package comments.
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
	if want := packageMap(t); old == want {
		return
	} else if *update {
		if err := os.WriteFile(page, []byte(head+begin+want+end+tail), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Errorf("the map of packages in %s is out of date; to regenerate it: go test ./testnet/rules -run '^TestMap$' -update", page)
}

// packageMap returns a Markdown table for each folder, with the first sentence of each package's comment.
func packageMap(t *testing.T) string {
	t.Helper()
	packages := allPackages(t)
	var b strings.Builder
	for i, folder := range folders {
		if _, err := os.Stat(filepath.Join(root, folder, "doc.go")); err != nil {
			t.Errorf("%s needs a doc.go that says what belongs there: %v", folder, err)
		}
		fmt.Fprintf(&b, "### %s\n\n| package | purpose |\n|---|---|\n", folder)
		for _, p := range packages {
			if rank(p.dir) != i {
				continue
			}
			purpose := p.synopsis()
			if purpose == "" {
				t.Errorf("%s has no comment that begins with Package or Command", p.dir)
			}
			fmt.Fprintf(&b, "| [`%s`](../%[1]s) | %s |\n", p.dir, purpose)
		}
		b.WriteString("\n")
	}
	return b.String()
}

var (
	commentStart = regexp.MustCompile(`^(Package|Command) \S+ `)
	sourceLink   = regexp.MustCompile(` \(https://[^)]*\)`)
)

// synopsis returns the first sentence of the package's comment, without the package's name and links to sources.
func (p pkg) synopsis() string {
	for _, file := range slices.Concat(p.files, p.tests) {
		sentence := new(doc.Package).Synopsis(file.Doc.Text())
		if start := commentStart.FindString(sentence); start != "" {
			return strings.TrimRight(sourceLink.ReplaceAllString(sentence[len(start):], ""), ".:")
		}
	}
	return ""
}
