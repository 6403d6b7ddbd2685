package journal

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/reputation/runs"
)

// renameIndex are those of containers that were renamed, as entries say. They are read when somebody asks
// for a container by its name, which has one history under all its names.
type renameIndex struct {
	mu     sync.Mutex
	next   uint64 // entry to read
	byName map[string][]renamed
}

// renamed is a container that had a name, or has it, and what else it was called. "": nobody knows.
type renamed struct{ id, other string }

// renameNeedle is in the JSON of every such entry.
var renameNeedle = []byte(`"action":"` + runs.Rename + `"`)

// renamedContainers gives the containers that got a name, or lost it, by being renamed.
func (j *Journal) renamedContainers(ctx context.Context, name string) ([]renamed, error) {
	n := &j.names
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byName == nil {
		n.byName = map[string][]renamed{}
	}
	err := j.view().walk(ctx, n.next, math.MinInt64, math.MaxInt64, func(at uint64, r record) error {
		n.next = at + 1
		if bytes.Contains(r.leaf, renameNeedle) && r.isIntact() {
			n.add(r.leaf)
		}
		return nil
	})
	return slices.Clone(n.byName[name]), err
}

func (n *renameIndex) add(leaf []byte) {
	e, err := DecodeEntry(leaf)
	if err != nil || e.Kind != runs.Container || e.Action != runs.Rename {
		return
	}
	was, known := strings.CutPrefix(e.Why, runs.WasCalled)
	if n.byName[e.Name] = append(n.byName[e.Name], renamed{e.ID, was}); known {
		n.byName[was] = append(n.byName[was], renamed{e.ID, e.Name})
	}
}
