package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/testenv"
)

const (
	listsSubcommands = "it only lists its subcommands"
	changesKeys      = "people change their keys a few times in their life"
	needsCosigners   = "only an author of several people uses it, and it needs their keys"
	needsWitnesses   = "it asks witnesses, which the lab does not have"
	needsSealed      = "it needs a sealed document, and the rows sealed/… measure those"
	needsSite        = "it needs a site, whose members do the work"
	isDaemon         = "it is a daemon"
	needsThread      = "it needs a thread with another person, and the rows talk/… measure those"
)

// withoutRow says why a command, or a request of the page, has no row.
var withoutRow = map[string]string{
	"alias":             listsSubcommands,
	"author":            listsSubcommands,
	"config":            listsSubcommands,
	"events":            listsSubcommands,
	"index":             listsSubcommands,
	"ledger":            listsSubcommands,
	"repo":              listsSubcommands,
	"witness":           listsSubcommands,
	"author create":     changesKeys,
	"author reader-key": changesKeys,
	"author recover":    changesKeys,
	"author retire":     changesKeys,
	"author rotate":     changesKeys,
	"revoke key":        changesKeys,
	"author key":        needsCosigners,
	"author sign":       needsCosigners,
	"ledger append":     needsCosigners,
	"journal prove":     needsWitnesses,
	"witness check":     needsWitnesses,
	"witness policy":    needsWitnesses,
	"disclose":          needsSealed,
	"open":              needsSealed,
	"preheat":           needsSite,
	"loader":            isDaemon,
	"mounts":            isDaemon,
	"author ci-key":     "it needs a keeper, and only prints a key",
	"author claim":      "it waits for a proof on another server",
	"man":               "it runs when a package is built",
	"quickstart":        "it starts nodes of its own, without images",
	"restart":           "it is a stop and a run, which the row of run measures",
	"setup data":        "it runs once, before there is a node",

	"POST preheat": needsSite,
	"POST talk/":   needsThread,
	"DELETE news/": "it needs news, and changes one record",
}

// matches returns the submatches of pattern in the files that glob names.
func matches(t *testing.T, glob, pattern string) (all [][]string) {
	t.Helper()
	files, _ := filepath.Glob(testenv.ModulePath(glob)) // the patterns are valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)...)
	}
	if len(all) == 0 {
		t.Fatalf("%s has no match for %s", glob, pattern)
	}
	return all
}

// The manual's list of commands is generated from their tree.
func TestEveryCommandAndRequestHasRowOrReason(t *testing.T) {
	t.Parallel()
	var uses []string
	for _, m := range matches(t, "docs/commands.md", `(?m)^#+ dockchain (.+)$`) {
		uses = append(uses, m[1])
	}
	for _, m := range matches(t, "node/serve/web/page/*.js", "[^.\\w]get\\([\"`]([a-z/]+)") {
		uses = append(uses, "GET "+m[1])
	}
	for _, m := range matches(t, "node/serve/web/page/*.js", "\\bask\\(\"([A-Z]+)\", [\"`]([a-z/]+)") {
		uses = append(uses, m[1]+" "+m[2])
	}
	slices.Sort(uses)
	uses = slices.Compact(uses)

	jobs := slices.Concat(commandJobs, pageJobs)
	for _, m := range moves() {
		jobs = append(jobs, m.job)
	}
	hasRow := map[string]bool{}
	for _, j := range jobs {
		for _, called := range regexp.MustCompile(`\b(dockchain|page) `).Split(j.line, -1)[1:] {
			longest := ""
			for _, use := range uses { // sorted, so a subcommand follows its parent
				if strings.HasPrefix(called, use) {
					longest = use
				}
			}
			hasRow[longest] = true
		}
	}
	for _, use := range uses {
		if hasReason := withoutRow[use] != ""; hasRow[use] == hasReason {
			t.Errorf("%q: has a row = %t, has a reason = %t; want one of them", use, hasRow[use], hasReason)
		}
	}
	for use := range withoutRow {
		if !slices.Contains(uses, use) {
			t.Errorf("%q has a reason, but does not exist", use)
		}
	}
}

func TestWorstEverydayRowsComeFirst(t *testing.T) {
	t.Parallel()
	rows := []Row{
		{Name: "idle/rss", Ratio: new(1.0)},
		{Name: "everyday/unmeasured"},
		{Name: "everyday/good", Ratio: new(0.5)},
		{Name: "everyday/bad", Ratio: new(9.0)},
	}
	sortEverydayRows(rows)
	var got []string
	for _, r := range rows {
		got = append(got, r.Name)
	}
	want := []string{"idle/rss", "everyday/bad", "everyday/good", "everyday/unmeasured"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("order of rows (-want +got):\n%s", diff)
	}
}
