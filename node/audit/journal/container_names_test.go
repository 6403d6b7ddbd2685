package journal

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// A query by any of a container's names returns its full history, including discovery events.
func TestOneHistoryUnderAllNames(t *testing.T) {
	t.Parallel()
	j := open(t, testConfig(t))
	say := func(action, id, name string, change func(*runs.Event)) {
		t.Helper()
		e := event(0)
		e.Action, e.ID, e.Name = action, fmt.Sprintf("%064s", id), name
		if change != nil {
			change(&e)
		}
		if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
			t.Fatal(err)
		}
	}
	was := func(name string) func(*runs.Event) { return func(e *runs.Event) { e.Why = runs.WasCalled + name } }
	say(runs.Create, "a", "shop", nil)                 // 0
	say(runs.Create, "b", "other", nil)                // 1
	say(runs.Rename, "a", "shop-old", was("shop"))     // 2
	say(runs.Create, "c", "shop-new", nil)             // 3
	say(runs.Rename, "c", "shop", was("shop-new"))     // 4
	say(runs.Die, "a", "shop-old", nil)                // 5
	say(runs.Found, "c", "shop", func(e *runs.Event) { // 6
		e.Kind, e.Why = runs.Watch, "exited"
	})
	say(runs.Gap, "c", "shop", func(e *runs.Event) { e.Kind = runs.Watch }) // of no container
	for name, want := range map[string]string{
		"shop": "[0 2 3 4 5 6]", "/shop": "[0 2 3 4 5 6]", "shop-old": "[0 2 5]", "shop-new": "[3 4 6]", "other": "[1]", "sho": "[]",
	} {
		f := Filter{Container: name}
		last, err := j.Last(t.Context(), f, 0, 100)
		if err != nil {
			t.Fatal(err)
		}
		after, _, err := j.After(t.Context(), f, 0, 100, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, list := range [][]api.JournalEntry{last, after} {
			got := []uint64{}
			for _, e := range list {
				got = append(got, e.Number)
			}
			if fmt.Sprint(got) != want {
				t.Errorf("%s has entries %v, want %s", name, got, want)
			}
		}
	}
}
