package journal

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Values of Fault.What.
const (
	Changed = "changed"
	Missing = "missing"
)

// maxFaults is the maximum number of faults that Verify returns.
const maxFaults = 100

// verifier collects faults while Verify scans a journal.
type verifier struct {
	v       *view
	faults  []api.JournalFault
	removed uint64 // entries below this number were pruned, according to the journal's own "removed" events
}

// Verify compares all entries with the stored Merkle tree. It returns the number of entries, including pruned ones,
// and the changed and missing ranges. It cannot detect a consistently rewritten tree; only witnesses can.
func (j *Journal) Verify(ctx context.Context) (size uint64, faults []api.JournalFault, err error) {
	c := &verifier{v: j.view()}
	next := c.v.removed
	for i := range c.v.segments {
		s := &c.v.segments[i]
		c.add(next, s.first, Missing)
		for k := range s.count() {
			if err := ctx.Err(); err != nil {
				return 0, nil, err
			}
			if err := c.block(s, k); err != nil {
				return 0, nil, fmt.Errorf("reading the journal: %w", err)
			}
		}
		next = s.next()
	}
	if before := c.v.removed; before > c.removed { // removed without an entry that records the pruning
		c.faults = slices.Insert(c.faults, 0, api.JournalFault{From: c.removed, To: before, What: Missing})
	}
	return c.v.size, c.faults[:min(len(c.faults), maxFaults)], nil
}

func (c *verifier) add(from, to uint64, what string) {
	if from >= to {
		return
	}
	if last := len(c.faults) - 1; last >= 0 && c.faults[last].To == from && c.faults[last].What == what {
		c.faults[last].To = to
		return
	}
	if len(c.faults) <= maxFaults {
		c.faults = append(c.faults, api.JournalFault{From: from, To: to, What: what})
	}
}

// block verifies the entries in block k of s against their stored hashes.
func (c *verifier) block(s *segment, k int) error {
	first := s.first + uint64(k)*blockSize
	want := s.tail
	if k < len(s.blocks) {
		want = nil
	}
	next, faults := first, len(c.faults)
	var leaves []tlog.Hash
	err := c.v.readBlock(s, k, func(n uint64, r record) error {
		next = n + 1
		hash := tlog.RecordHash(r.leaf)
		leaves = append(leaves, hash)
		e, err := DecodeEntry(r.leaf)
		if err != nil || hash != r.hash || (want != nil && int(n-first) < len(want) && want[n-first] != hash) {
			c.add(n, n+1, Changed)
		}
		if err == nil && e.Kind == runs.Watch && e.Action == Removed {
			if before, err := strconv.ParseUint(e.ID, 10, 63); err == nil {
				c.removed = max(c.removed, before)
			}
		}
		return nil
	})
	if err != nil && !isGone(err) {
		return err
	}
	to := min(first+blockSize, s.next())
	c.add(next, to, Missing)
	if want == nil && faults == len(c.faults) && len(leaves) == blockSize && foldHashes(leaves) != s.blocks[k].hash {
		c.add(first, to, Changed)
	}
	return nil
}
