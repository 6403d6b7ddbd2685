package notices

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
)

// A Slot is the place of a notice among those of its author. A positive one is the index of a revocation.
type Slot int64

const (
	headSlot Slot = 0
	forkSlot Slot = -1
)

// A Version orders the notices for one slot, and copies of a log.
type Version struct {
	Keys int    `json:"keys,omitempty"` // the number of key changes
	Rank uint64 `json:"rank,omitempty"` // the size of a log or head; for evidence, higher if fewer entries stay valid
}

// After reports whether v is newer than w.
func (v Version) After(w Version) bool {
	return cmp.Or(cmp.Compare(v.Keys, w.Keys), cmp.Compare(v.Rank, w.Rank)) > 0
}

// A notice never changes.
type notice struct {
	author  ledger.AuthorID
	slot    Slot
	version Version
	data    []byte
	origin  string
	work    int            // the author's proof of work, in bits
	periods []keyPeriod    // from the first entry on
	revoke  *ledger.Revoke // nil unless the slot is a revocation's
	entry   *ledger.Entry  // likewise
}

// A keyPeriod is the part of a log from one key change to the next.
type keyPeriod struct {
	from     uint64
	voidFrom uint64 // the key change voids the entries [voidFrom, from)
	keys     ledger.KeyState
}

// verify checks a proof from a peer, and returns the notices that it amounts to.
func verify(data []byte) ([]*notice, error) {
	if p, err := ledger.DecodeProved(data); err == nil {
		if _, _, err := p.Verify(); err != nil {
			return nil, err
		}
	}
	return decode(data)
}

// decode is like verify for a proof whose signatures have been checked. A revocation may be the head too.
func decode(data []byte) (all []*notice, err error) {
	p, err := ledger.DecodeProved(data)
	if err != nil {
		return decodeEvidence(data)
	}
	n, e, size, err := describe(p)
	if err != nil {
		return nil, err
	}
	if n.data = data; p.Index+1 == size {
		head := n
		head.slot, head.version.Rank = headSlot, size
		all = append(all, &head)
	}
	if r, ok := e.Statement.(*ledger.Revoke); ok {
		n.slot, n.revoke, n.entry = Slot(e.Index), r, e
		all = append(all, &n)
	}
	return all, nil
}

func decodeEvidence(data []byte) ([]*notice, error) {
	proof, err := evidence.Decode(data)
	if err != nil {
		return nil, err
	}
	fork, err := proof.Verify()
	if err != nil || fork.Superseded {
		return nil, err
	}
	n, _, _, err := describe(proof.Proved)
	if err != nil {
		return nil, err
	}
	n.data, n.slot, n.periods, n.version.Rank = data, forkSlot, nil, math.MaxUint64-fork.Stand()
	if fork.Final {
		n.version.Keys = math.MaxInt32 // no key change resolves it
	}
	return []*notice{&n}, nil
}

// describe returns what p says about its author, its entry, and the size of its checkpoint.
func describe(p *ledger.Proved) (n notice, e *ledger.Entry, size uint64, err error) {
	text, _, _ := strings.Cut(string(p.Checkpoint), "\n\n")
	checkpoint, err := ledger.ParseCheckpointText(text + "\n")
	if err != nil {
		return n, nil, 0, err
	}
	n.author, n.origin = p.Author(), checkpoint.Origin
	leaves := map[uint64][]byte{p.Index: p.Entry}
	for _, event := range append(slices.Clip(p.KeyEvents), ledger.KeyEvent{Entry: p.Inception}) {
		leaves[event.Index] = event.Entry
	}
	for _, index := range slices.Sorted(maps.Keys(leaves)) {
		entry, err := ledger.DecodeEntry(n.author, index, leaves[index])
		if err != nil {
			return n, nil, 0, err
		}
		if index == p.Index {
			e = entry
		}
		n.addPeriod(entry)
	}
	n.version.Keys = len(n.periods) - 1
	return n, e, checkpoint.Size, nil
}

// addPeriod adds the period that e begins, if it sets the keys.
func (n *notice) addPeriod(e *ledger.Entry) {
	period := keyPeriod{from: e.Index, voidFrom: e.Index}
	switch s := e.Statement.(type) {
	case *ledger.Rotate:
		period.keys = s.State()
	case *ledger.Retire:
		period.keys = s.State()
	case *ledger.Recover:
		period.keys, period.voidFrom = s.State(), s.VoidFrom
	default:
		in := e.Inception
		if in == nil {
			return
		}
		period.keys, n.work = ledger.KeyState{Keys: in.Keys, Threshold: in.Threshold}, in.Work.Bits
	}
	n.periods = append(n.periods, period)
}
