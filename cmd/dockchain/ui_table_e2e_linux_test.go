//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/released"
)

// No table is wider than the terminal, on a node with the data of a release and with long names.
func TestTablesFitTerminals(t *testing.T) {
	t.Parallel()
	s := newSeat(t, "")
	s.home = filepath.Join(released.Unpack(t, promises+"e6f5ef7"), "a")
	s.env = append(slices.DeleteFunc(s.env, func(e string) bool { return strings.HasPrefix(e, "DOCKCHAIN_NETWORK=") }), "DOCKCHAIN_HOME="+s.home)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "policy"), []byte("quorum none\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	layout := filepath.Join(dir, "layout")
	if _, err := buildLayout(t.Context(), layout, filepath.Join(dir, "policy"), "test"); err != nil {
		t.Fatal(err)
	}
	s.serve(t, "--witness-policy", filepath.Join(dir, "policy"))
	other := newSeat(t, "")
	other.env = append(slices.DeleteFunc(other.env, func(e string) bool { return strings.HasPrefix(e, "DOCKCHAIN_NETWORK=") }), "DOCKCHAIN_NETWORK="+networkOf(t, s))
	id := strings.TrimSpace(strings.TrimPrefix(other.output(t, "author", "create", "-o", "name"), "author "))
	const long = "me/tools/an-image-with-a-name-that-is-as-long-as-people-make-them:1.0-rc1"
	for _, line := range [][]string{
		{"publish", "oci:" + layout, "--as", long, "--description", "漢字の説明 " + strings.Repeat("and a long description ", 9)},
		{"pin", long}, {"alias", "add", "someone-with-a-really-long-short-name", id}, {"trust", "add", "somebody-whom-this-user-trusts", id},
		{"fetch", "--detach", "magnet:?xt=urn:btih:" + strings.Repeat("0123456789", 4) + "&dn=" + strings.Repeat("name", 20)},
	} {
		s.output(t, line...)
	}
	widths := testenv.Sample(t, []uint16{80, 60}, 1)
	for _, c := range tabled {
		if c.command == "" {
			continue
		}
		for _, width := range widths {
			shown := s.sees(t, width, strings.Fields(c.command)...)
			if strings.TrimSpace(shown) == "" || strings.Contains(shown, "--help") {
				t.Errorf("dockchain %s shows %q", c.command, shown)
			}
			for _, line := range tooWide(shown, int(width)) {
				t.Errorf("dockchain %s at %d columns has a line of %d: %s", c.command, width, displayWidth(line), line)
			}
		}
	}
	if shown := s.sees(t, 80, "images"); !strings.Contains(shown, long) {
		t.Errorf("a name is cut:\n%s", shown)
	}
	before := s.output(t, "images") // the node may count holders in between, once
	shown := s.sees(t, 80, "images", "-o", "wide", "--color", "never")
	piped := s.output(t, "images")
	holders := regexp.MustCompile(` (only here|-|0) `) // a pipe gets the plain count, which scripts compare
	words := func(table string) string {
		return holders.ReplaceAllString(strings.Join(strings.Fields(table), " "), " ")
	}
	unmarked := words(shown)
	if !strings.Contains(unmarked, words(before)) && !strings.Contains(unmarked, words(piped)) {
		t.Errorf("-o wide shows\n%s\na pipe gets\n%s", shown, piped)
	}
}

func networkOf(t *testing.T, s seat) string {
	t.Helper()
	for line := range strings.Lines(s.output(t, "status")) {
		if name, is := strings.CutPrefix(line, "network "); is {
			return strings.TrimSpace(name)
		}
	}
	t.Fatal("the status has no network")
	return ""
}
