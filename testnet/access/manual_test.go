package access

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// manualRows gives the row of docs/privacy.md for each of waysIn.
var manualRows = map[string]string{
	"a public registry":       "a public repository, with or without a login",
	"the same, logged in":     "a public repository, with or without a login",
	"a neighbour":             "a neighbour",
	"a private address":       "a registry at a private address",
	"the same, opened by you": "such a registry, opened with `--serve` or `guests_show`",
	"the node's login":        "a pull that needed the node's login, also through a member",
	"the same, via a member":  "a pull that needed the node's login, also through a member",
	"a client's login":        "a pull that needed a client's login, or containerd's store",
	"containerd's store":      "a pull that needed a client's login, or containerd's store",
	"a push":                  "a push",
	"a public release":        "a public release",
	"a private network":       "a release in a private network, whose nodes all get it",
}

// manualAudiences gives the waysOut that each phrase in those rows stands for.
var manualAudiences = map[string][]string{
	"clients":                                {"local", "local with login", "user"},
	"clients with your rights":               {"local", "local with login", "user"},
	"clients that may use the node's logins": {"local", "local with login"},
	"clients with their own login":           {"local with login"},
	"pushes that mount it":                   {"mount"},
	"served machines":                        {"served"},
	"guests":                                 {"guest"},
	"`share`":                                {"share"},
	"neighbours":                             {"neighbour"},
	"members":                                {"member", "member with login"},
	"members with a login":                   {"member with login"},
	"everybody": {
		"local", "local with login", "user", "served", "guest", "neighbour", "member", "member with login", "stranger",
	},
}

func TestAccessTableIsInManual(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(testenv.ModulePath("docs", "privacy.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, in := range waysIn {
		cells := manualCells(t, string(page), manualRows[in.name])
		for _, out := range waysOut {
			if got, want := cmp.Or(cells[out], "-"), in.cell(out); got != want && want != "n/a" {
				t.Errorf("from %s to %s: docs/privacy.md says %q, want %q", in.name, out, got, want)
			}
		}
	}
}

// manualCells returns "yes" or "check" for each of waysOut that the page's row with this title names.
func manualCells(t *testing.T, page, title string) map[string]string {
	t.Helper()
	_, rest, ok := strings.Cut(page, "\n| "+title+" |")
	if !ok {
		t.Fatalf("docs/privacy.md lacks the row %q", title)
	}
	cells := map[string]string{}
	for _, answer := range []string{"yes", "check"} {
		var column string
		column, rest, _ = strings.Cut(rest, "|")
		for phrase := range strings.SplitSeq(strings.TrimSpace(column), ", ") {
			if phrase != "" && manualAudiences[phrase] == nil {
				t.Errorf("the row %q has the unknown audience %q", title, phrase)
			}
			for _, out := range manualAudiences[phrase] {
				cells[out] = answer
			}
		}
	}
	return cells
}
