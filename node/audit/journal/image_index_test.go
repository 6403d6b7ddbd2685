package journal

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// An image's name, digest and ID find the same entries, although few entries have all three.
func TestOneHistoryByNameAndDigest(t *testing.T) {
	t.Parallel()
	hash := func(digit string) string { return "sha256:" + strings.Repeat(digit, 64) }
	id, digest := hash("1"), hash("2")
	history := []runs.Event{
		0: {Kind: runs.Image, Action: runs.Tag, ID: id, Name: "app:1"},
		1: {Kind: runs.Container, Action: runs.Create, ID: "aa", Image: "app:1"},
		2: {Kind: runs.Container, Action: runs.Start, ID: "aa", Image: "app:1", Config: id},
		3: {Kind: runs.Image, Action: runs.Push, ID: id, Name: "app:1", Config: id, Digest: digest},
		4: {Kind: runs.Watch, Action: runs.Found, ID: "bb", Image: "app:1", Config: id, Digest: digest},
		5: {Kind: runs.Container, Action: runs.Start, ID: "cc", Image: "app:2", Config: hash("3"), Digest: hash("4")},
		6: {Kind: runs.Container, Action: runs.Exec, ID: "cc", Image: "app:2"},
		7: {Kind: runs.Container, Action: runs.Exec, ID: "bb", Image: "app:1"},
		8: {Kind: runs.Image, Action: runs.Delete, ID: id},
	}
	j := open(t, testConfig(t))
	for n, e := range history {
		e.At = event(n).At
		if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
			t.Fatal(err)
		}
		if _, err := j.Last(t.Context(), Filter{Image: digest}, 0, 1); err != nil { // as while following
			t.Fatal(err)
		}
	}
	const all = "[0 1 2 3 4 7 8]"
	for f, want := range map[Filter]string{
		{Image: "app:1"}:                    all,
		{Image: digest}:                     all,
		{Image: digest[7:19]}:               all,
		{Image: "app@" + digest}:            all,
		{Image: id}:                         all,
		{Image: hash("4")}:                  "[5 6]",
		{Image: "other@" + digest}:          "[]",
		{Image: digest, Since: event(6).At}: "[7 8]",
		{Image: digest, Container: "bb"}:    "[4 7]",
	} {
		last, err := j.Last(t.Context(), f, 0, 100)
		if err != nil {
			t.Fatal(err)
		}
		after, _, err := j.After(t.Context(), f, 0, 100, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, list := range [][]api.JournalEntry{last, after} {
			var got []uint64
			for _, e := range list {
				got = append(got, e.Number)
			}
			if fmt.Sprint(got) != want {
				t.Errorf("%+v finds %v, want %s", f, got, want)
			}
		}
	}
}
