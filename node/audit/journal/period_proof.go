package journal

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// periodClaim is the part of a range proof that names its period. It is not signed: the verifier works out what the
// entries prove about that period.
type periodClaim struct {
	Since   time.Time      `json:"since,omitzero"`
	Until   time.Time      `json:"until,omitzero"`
	Context []contextEntry `json:"context,omitempty"` // in journal order
}

// contextEntry is an entry of another time that matters for the period, with its own inclusion proof.
type contextEntry struct {
	Number uint64           `json:"number"`
	Entry  []byte           `json:"entry"`
	Path   tlog.RecordProof `json:"path"`
}

// within returns the ciphers of the days that overlap a range of Unix milliseconds.
func (c ciphers) within(since, until int64) ciphers {
	out := maps.Clone(c)
	for d := range c {
		if !dayOverlaps(d, since, until) {
			delete(out, d)
		}
	}
	return out
}

// proves reports whether a raw entry belongs to the proof of f's range. The list of a day that begins at its end does
// not.
func (f Filter) proves(leaf []byte) bool {
	at := timeOfEntry(leaf)
	if at.Equal(f.Until) {
		e, err := DecodeEntry(leaf)
		return err == nil && f.includes(at) && !daylist.Has(&e)
	}
	return !at.IsZero() && f.includes(at)
}

func actionOf(leaf []byte) string { return string(peek(leaf, `,"action":"`)) }

// isMark reports whether a raw entry only says how far events were read or pruned. Such entries are often out of order.
func isMark(leaf []byte) bool {
	action := actionOf(leaf)
	return action == runs.Seen || action == Removed
}

// explains reports whether the context shows that entry n, of which the range has only the hash, is of another time.
func (p *periodClaim) explains(n uint64) bool {
	_, ok := slices.BinarySearchFunc(p.Context, n, func(e contextEntry, n uint64) int {
		return cmp.Compare(e.Number, n)
	})
	return ok
}

// setContext adds the entries that are not among those shown.
func (p *periodClaim) setContext(entries []rawEntry, shown map[uint64][]byte) {
	slices.SortFunc(entries, byNumber)
	for _, e := range entries {
		if shown[e.number] == nil {
			p.Context = append(p.Context, contextEntry{Number: e.number, Entry: e.leaf})
		}
	}
}

// lastNumber returns the number of the last entry that the proof's checkpoint must cover.
func (s *rangeProof) lastNumber() uint64 {
	if n := len(s.Context); n > 0 {
		return max(s.end()-1, s.Context[n-1].Number)
	}
	return s.end() - 1
}

// cachedHashes reads each hash of a tree only once. The paths of neighbouring entries share most of theirs.
type cachedHashes struct {
	tree  tlog.HashReader
	known map[int64]tlog.Hash
}

// ReadHashes implements tlog.HashReader.
func (c cachedHashes) ReadHashes(indexes []int64) (out []tlog.Hash, _ error) {
	for _, index := range indexes {
		if _, ok := c.known[index]; !ok {
			read, err := c.tree.ReadHashes([]int64{index})
			if err != nil {
				return nil, err
			}
			c.known[index] = read[0]
		}
		out = append(out, c.known[index])
	}
	return out, nil
}

func (p *periodClaim) proveContext(v *view, size uint64) (err error) {
	tree := cachedHashes{v, map[int64]tlog.Hash{}}
	for i, e := range p.Context {
		if p.Context[i].Path, err = tlog.ProveRecord(int64(size), int64(e.Number), tree); err != nil {
			return err
		}
	}
	return nil
}

func (p *periodClaim) verifyContext(c ledger.Checkpoint) error {
	for _, e := range p.Context {
		if (Filter{Since: p.Since, Until: p.Until}).proves(e.Entry) { // it would count as shown, but not be listed
			return errors.New("it hides an entry of its period")
		}
		if tlog.CheckRecord(e.Path, int64(c.Size), c.Root, int64(e.Number), tlog.RecordHash(e.Entry)) != nil {
			return errors.New("its entries are not those that the author signed")
		}
	}
	return nil
}

// provedPeriod evaluates the context together with the proof's other readable entries. All must be verified.
func (p *periodClaim) provedPeriod(entries []rawEntry) api.ProvedPeriod {
	out := api.ProvedPeriod{Since: p.Since, Until: p.Until}
	for _, e := range p.Context {
		entries = append(entries, rawEntry{e.Number, record{leaf: e.Entry, hash: tlog.RecordHash(e.Entry)}})
	}
	slices.SortFunc(entries, byNumber)
	entries = slices.CompactFunc(entries, func(a, b rawEntry) bool { return a.number == b.number })
	scan := newPeriodScan(p.Since, p.Until)
	if p.Since.IsZero() && len(entries) > 0 {
		scan.since = timeOfEntry(entries[0].leaf)
	}
	for _, e := range entries {
		scan.add(e.number, e.record)
	}
	out.JournalPeriod = scan.period()
	midnight := p.Since.Truncate(daylist.Day)
	if !slices.ContainsFunc(entries, func(e rawEntry) bool { return !timeOfEntry(e.leaf).Before(midnight) }) {
		doubtRunning(&out.JournalPeriod)
	}
	out.Lacks = append(out.Lacks, p.lacks(entries)...)
	out.Complete = len(out.Lacks)+len(out.Gaps) == 0
	return out
}

// lacks returns the reasons why entries, which are sorted and distinct, may not be all of the period.
func (p *periodClaim) lacks(entries []rawEntry) (why []string) {
	if p.Since.IsZero() {
		return []string{"the proof names no period, so running containers and gaps may be missing"}
	}
	first, last := -1, -1
	for i, e := range entries {
		switch actionOf(e.leaf) {
		case daylist.Begin:
			if first < 0 && timeOfEntry(e.leaf).Equal(p.Since) && isWholeList(entries[i:]) {
				first = i
			}
		case daylist.End:
			if timeOfEntry(e.leaf).Add(time.Nanosecond).Equal(p.Until) && p.Since.Before(p.Until) {
				last = i
			}
		}
	}
	if first < 0 {
		why = append(why, "the proof does not begin with a UTC day's confirmed list, so it may omit containers "+
			"or name some that had ended")
	}
	if last <= first {
		why = append(why, "the proof does not reach the end of a UTC day, so later entries may be missing")
	} else if n := entries[last].number - entries[max(first, 0)].number - uint64(last-first); first >= 0 && n > 0 {
		why = append(why, fmt.Sprintf("entries are missing, because they are withheld or sealed (%d)", n))
	}
	if why != nil {
		return why
	}
	if slices.ContainsFunc(slices.Concat(entries[:first], entries[last+1:]), p.isStray) {
		why = append(why, "entries were recorded out of order, so others may be missing")
	}
	for i := first; i < last; i++ {
		if actionOf(entries[i].leaf) == daylist.Begin && !isWholeList(entries[i:]) {
			return append(why, "a later day of the period has no confirmed list")
		}
	}
	return why
}

// isStray reports whether e, which is before the period's first list or after its end, should be between them.
func (p *periodClaim) isStray(e rawEntry) bool {
	at := timeOfEntry(e.leaf)
	return !isMark(e.leaf) && !at.Before(p.Since) && at.Before(p.Until)
}

// isWholeList reports whether entries begin with a confirmed daily list that is as long as its head says.
func isWholeList(entries []rawEntry) bool {
	head, err := DecodeEntry(entries[0].leaf)
	count, bad := strconv.Atoi(head.ID)
	if cmp.Or(err, bad) != nil || head.Why == daylist.Unconfirmed || count < 0 || count >= len(entries) {
		return false
	}
	return !slices.ContainsFunc(entries[1:1+count], func(e rawEntry) bool {
		return actionOf(e.leaf) != daylist.Running
	})
}
