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

// renameIndex indexes the journal's container renames, so that a query by name finds a container's events under all of
// its names. It is updated on demand.
type renameIndex struct {
	mu     sync.Mutex
	next   uint64 // number of the first journal entry that is not indexed yet
	byName map[string][]renamed
}

// renamed describes one container rename, as found under the old or the new name. id is the container's ID. other is
// the other of the two names, or "" if that is unknown.
type renamed struct{ id, other string }

// renameNeedle is a substring of every rename entry. It avoids decoding other entries.
var renameNeedle = []byte(`"action":"` + runs.Rename + `"`)

// renamedContainers returns the containers that were renamed to or from name.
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
