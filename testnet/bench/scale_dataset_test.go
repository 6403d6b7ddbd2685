package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
)

func TestStrangersHaveDistinctProjects(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for s := range stranger(largeNetworkAuthors) {
		seen[s.project()] = true
	}
	if len(seen) != largeNetworkAuthors {
		t.Errorf("%d names for %d authors", len(seen), largeNetworkAuthors)
	}
}

func TestWriteStrangersResumes(t *testing.T) {
	t.Parallel()
	write := func(steps ...int) []ledger.Head {
		l := ledger.New(ledger.NewMem(), strangersNetwork)
		for _, n := range steps {
			if err := writeStrangers(t.Context(), l, n); err != nil {
				t.Fatal(err)
			}
		}
		heads, err := l.Heads("", 10)
		if err != nil || len(heads) != 2 || heads[0].Size != 1+strangerReleases {
			t.Fatalf("heads %v, error %v", heads, err)
		}
		return heads
	}
	if diff := cmp.Diff(write(2), write(1, 2, 2)); diff != "" {
		t.Errorf("(-at once +in steps):\n%s", diff)
	}
}
