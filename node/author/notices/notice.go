package notices

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
)

// A Slot is the place of a notice among those of its author. See the package comment.
type Slot int64

const (
	headSlot Slot = 0
	forkSlot Slot = -1
)

// hashSlot returns the slot that depends on e's content, and so differs between the histories of a log.
func hashSlot(e *ledger.Entry) Slot {
	sum := sha256.Sum256(e.Leaf)
	return forkSlot - 1 - Slot(binary.BigEndian.Uint64(sum[:])>>2)
}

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
	entry   *ledger.Entry  // the restriction; nil for a head and for evidence
	hash    Slot           // the hashSlot of entry
	revoke  *ledger.Revoke // nil unless entry is a revocation
}

// inHashSlot returns a copy of the restriction n for its hashSlot.
func (n notice) inHashSlot() *notice {
	n.slot = n.hash
	return &n
}

// keysID identifies the key changes in n's history.
func (n *notice) keysID() periodID { return n.periods[len(n.periods)-1].id }

// A periodID is a hash of the entries that have set the keys of a history so far.
type periodID [sha256.Size]byte

// A keyPeriod is the part of a log from one key change to the next.
type keyPeriod struct {
	from     uint64
	voidFrom uint64 // the key change voids the entries [voidFrom, from)
	keys     ledger.KeyState
	event    *ledger.Entry // at from
	id       periodID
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

// decode is like verify for a proof whose signatures have been checked. A restriction may be the head too.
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
	if e.IsRestriction() {
		n.entry, n.hash = e, hashSlot(e)
		n.slot = n.hash
		if r, ok := e.Statement.(*ledger.Revoke); ok {
			n.slot, n.revoke = Slot(e.Index), r
		}
		all = append(all, &n)
	}
	return all, nil
}

// decodeEvidence returns the notice of a fork, and then those of the restrictions that its sides prove.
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
	all := []*notice{&n}
	for _, side := range []*ledger.Proved{proof.Proved, proof.Other} {
		if side != nil {
			proven, _ := decode(side.Encode()) // it has been verified
			all = append(all, withoutHeads(proven)...)
		}
	}
	return all, nil
}

func withoutHeads(all []*notice) []*notice {
	return slices.DeleteFunc(all, func(n *notice) bool { return n.slot == headSlot })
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
	period := keyPeriod{from: e.Index, voidFrom: e.Index, event: e}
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
	if len(n.periods) > 0 {
		period.id = n.keysID()
	}
	period.id = sha256.Sum256(slices.Concat(period.id[:], e.Leaf))
	n.periods = append(n.periods, period)
}
