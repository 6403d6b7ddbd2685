package ledger

import (
	"bytes"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// MaxProved is the maximum size of an encoded Proved in bytes. A typical one has a few thousand bytes, plus about
// 1,900 per key change.
const MaxProved = 1104 << 10

const maxProof = 64 // maximum hashes in an inclusion proof; the largest log needs 40

// Proved is an entry with everything needed to verify, without the log, that its author logged it.
type Proved struct {
	Inception  []byte      // the log's encoded first entry, which identifies the author
	KeyEvents  []KeyEvent  // all key changes that Checkpoint covers, in order, except Entry itself
	Entry      []byte      // the encoded entry being proved; equal to Inception when Index is 0
	Index      uint64      // index of Entry in the log
	Checkpoint []byte      // the log's size and Merkle root, as a note signed by the author
	Proof      []tlog.Hash // inclusion proof of Entry under Checkpoint
}

// KeyEvent is a Rotate, Recover or Retire with the proof that it is in a log.
type KeyEvent struct {
	Index uint64
	Entry []byte
	Proof []tlog.Hash
}

const maxKeyEvents = 320 // maximum key changes per proof; the size limit maxKeyLog is hit first

// Encode returns the JSON described in the package comment.
func (p *Proved) Encode() []byte {
	b := make([]byte, 0, 256+len(p.Inception)+len(p.Entry)+len(p.Checkpoint)*9/8+len(p.Proof)*48)
	b = append(b, `{"inception":`...)
	b = append(b, p.Inception...)
	if len(p.KeyEvents) > 0 {
		b = append(b, `,"keyEvents":`...)
		b = appendList(b, p.KeyEvents, func(b []byte, e KeyEvent) []byte {
			b = append(appendLogged(append(b, '{'), e.Entry, e.Index), `,"proof":`...)
			return append(appendHashes(b, e.Proof), '}')
		})
	}
	b = appendLogged(append(b, ','), p.Entry, p.Index)
	b = append(b, `,"checkpoint":`...)
	b = appendString(b, string(p.Checkpoint))
	b = append(b, `,"proof":`...)
	return append(appendHashes(b, p.Proof), '}')
}

func appendLogged(b, leaf []byte, index uint64) []byte {
	b = append(b, `"entry":`...)
	b = append(b, leaf...)
	return appendNumber(b, "index", index)
}

func appendHashes(b []byte, hashes []tlog.Hash) []byte {
	return appendList(b, hashes, func(b []byte, h tlog.Hash) []byte { return appendBase64(b, h[:]) })
}

// DecodeProved reads what Encode wrote; it verifies nothing.
func DecodeProved(b []byte) (*Proved, error) {
	if len(b) > MaxProved {
		return nil, fmt.Errorf("%w: proved entry of %d bytes, the limit is %d", ErrTooLarge, len(b), MaxProved)
	}
	r := &jsonReader{all: b}
	p := r.proved()
	if err := r.end(); err != nil {
		return nil, fmt.Errorf("%w: proved entry: %w", ErrBadEntry, err)
	}
	return p, nil
}

func (r *jsonReader) proved() *Proved {
	p := &Proved{}
	r.lit(`{"inception":`)
	p.Inception = r.leaf()
	if r.opt(`,"keyEvents":`) {
		r.list(maxKeyEvents, func(int) {
			var e KeyEvent
			r.lit("{")
			e.Entry, e.Index = r.logged()
			r.lit(`,"proof":`)
			e.Proof = r.hashes()
			r.lit("}")
			p.KeyEvents = append(p.KeyEvents, e)
		})
	}
	r.lit(",")
	p.Entry, p.Index = r.logged()
	r.lit(`,"checkpoint":`)
	p.Checkpoint = []byte(r.str(MaxNote))
	r.lit(`,"proof":`)
	p.Proof = r.hashes()
	r.lit("}")
	return p
}

func (r *jsonReader) logged() (leaf []byte, index uint64) {
	r.lit(`"entry":`)
	leaf = r.leaf()
	r.lit(`,"index":`)
	return leaf, r.num(maxLogSize)
}

func (r *jsonReader) hashes() []tlog.Hash {
	var out []tlog.Hash
	if !r.opt("[]") {
		r.list(maxProof, func(int) { out = append(out, r.hash()) })
	}
	return out
}

// leaf reads a DSSE envelope and returns a copy of its exact bytes.
func (r *jsonReader) leaf() []byte {
	start := r.pos
	r.envelope()
	leaf := bytes.Clone(r.all[start:r.pos])
	if len(leaf) > MaxLeaf {
		r.fail("entry of %d bytes, the limit is %d", len(leaf), MaxLeaf)
	}
	return leaf
}

func (r *jsonReader) hash() tlog.Hash {
	raw := r.base64(tlog.HashSize)
	if len(raw) != tlog.HashSize {
		r.fail("want a hash of %d bytes", tlog.HashSize)
		return tlog.Hash{}
	}
	return tlog.Hash(raw)
}

// Author returns the author ID derived from p.Inception.
func (p *Proved) Author() AuthorID { return AuthorIDOf(p.Inception) }

// Verify checks p without access to the log. Each change of the author's keys must be signed by the successor keys
// that the log announced in advance. The entry and the checkpoint must be signed by the author's keys at their
// position in the log, and all inclusion proofs must hold.
//
// Verify cannot detect that p omits a change of keys. [Ledger.Check] does, if the local log contains that change.
func (p *Proved) Verify() (*Entry, Checkpoint, error) {
	v, err := p.verifySigned()
	if err != nil {
		return nil, Checkpoint{}, err
	}
	c, err := p.verifyLogged(v)
	if err != nil {
		return nil, Checkpoint{}, err
	}
	return v.entry, c, nil
}

// VoidReason returns an explanation if p shows a recovery that has voided its entry, and otherwise "". p must have been
// verified.
func (p *Proved) VoidReason() string {
	if v, err := p.verifySigned(); err == nil && v.log.isVoid(p.Index) {
		return reasonVoid
	}
	return ""
}

// FollowKeys verifies inception, the first entry of a log, and events, the later entries that change the author's
// keys, in order and without gaps. It returns the decoded first entry and the resulting keys. It does not check
// inclusion proofs; use CheckInclusion for that.
func FollowKeys(inception []byte, events []KeyEvent) (*Entry, KeyState, error) {
	p := &Proved{Inception: inception, Entry: inception, KeyEvents: events}
	v, err := p.verifySigned()
	if err != nil {
		return nil, KeyState{}, err
	}
	return v.inception, v.log.KeyState, nil
}

// verifiedProof is the decoded content of a Proved whose entry signatures have been verified.
type verifiedProof struct {
	inception, entry *Entry
	keys             KeyState   // the author's keys before the entry
	log              keyLog     // the author's newest keys in the proof, and the changes that led to them
	keyStates        []KeyState // the author's initial keys, followed by the keys after each change
	retired          uint64     // index of the Retire entry, or 0
}

// verifyEarlier decodes at.Entry, an earlier entry of the log that v is about, and verifies its signatures. Despite
// the argument's type, the entry need not change any keys. It also returns the author's keys at that entry's index.
func (v *verifiedProof) verifyEarlier(at KeyEvent) (*Entry, KeyState, error) {
	e, err := DecodeEntry(v.inception.Author, at.Index, at.Entry)
	if err != nil {
		return nil, KeyState{}, fmt.Errorf("reading entry %d: %w", at.Index, err)
	}
	era, _ := slices.BinarySearch(v.log.events, at.Index)
	if era == 0 {
		return nil, KeyState{}, fmt.Errorf("%w: entry 0 only names the keys", ErrBadProof)
	}
	keys := v.keyStates[era-1]
	return e, keys, e.VerifySignatures(keys)
}

func (p *Proved) verifySigned() (*verifiedProof, error) {
	author := p.Author()
	in, err := DecodeEntry(author, 0, p.Inception)
	if err != nil {
		return nil, fmt.Errorf("reading inception: %w", err)
	}
	v := &verifiedProof{inception: in, log: inceptionState(in.Inception).keys}
	v.keys = v.log.KeyState
	v.keyStates = []KeyState{v.keys}
	if err := in.VerifySignatures(v.keys); err != nil {
		return nil, err
	}
	if p.Index == 0 {
		if !bytes.Equal(p.Entry, p.Inception) {
			return nil, fmt.Errorf("%w: entry 0 is not the inception", ErrBadProof)
		}
		v.entry = in
	}
	for _, event := range p.KeyEvents {
		if event.Index >= p.Index && v.entry == nil {
			if err := v.readEntry(p); err != nil {
				return nil, err
			}
		}
		if err := v.readEvent(author, event); err != nil {
			return nil, err
		}
	}
	if v.entry == nil {
		if err := v.readEntry(p); err != nil {
			return nil, err
		}
	}
	return v, nil
}

func (v *verifiedProof) readEntry(p *Proved) error {
	e, err := DecodeEntry(p.Author(), p.Index, p.Entry)
	if err != nil {
		return fmt.Errorf("reading entry %d: %w", p.Index, err)
	}
	v.entry, v.keys = e, v.log.KeyState
	if err := e.VerifySignatures(v.keys); err != nil {
		return err
	}
	return v.applyKeyEvent(e)
}

func (v *verifiedProof) readEvent(author AuthorID, event KeyEvent) error {
	e, err := DecodeEntry(author, event.Index, event.Entry)
	if err != nil {
		return fmt.Errorf("reading key event %d: %w", event.Index, err)
	}
	if last := v.log.events[len(v.log.events)-1]; event.Index <= last || e.keySet() == nil {
		return fmt.Errorf("%w: entry %d is not a key event, or is not in its place", ErrBadProof, event.Index)
	}
	if err := e.VerifySignatures(v.log.KeyState); err != nil {
		return err
	}
	return v.applyKeyEvent(e)
}

// applyKeyEvent updates v's keys if the verified entry e changes the author's keys. It rejects any entry after a
// Retire, which closes the log.
func (v *verifiedProof) applyKeyEvent(e *Entry) error {
	if v.retired > 0 {
		return fmt.Errorf("%w: entry %d comes after its end", ErrRetired, e.Index)
	}
	k, ok := e.Statement.(keyEvent)
	if !ok {
		return nil
	}
	var err error
	if v.log, err = v.log.after(e.Index, k); err != nil {
		return err
	}
	v.keyStates = append(v.keyStates, v.log.KeyState)
	if _, ok := k.(*Retire); ok {
		v.retired = e.Index
	}
	return nil
}

func (p *Proved) verifyLogged(v *verifiedProof) (Checkpoint, error) {
	origin := Origin(v.inception.Inception.Network, v.inception.Author)
	c, err := ParseCheckpoint(p.Checkpoint, origin, v.log.KeyState)
	if err != nil {
		return Checkpoint{}, err
	}
	if v.retired > 0 && c.Size != v.retired+1 {
		return Checkpoint{}, fmt.Errorf("%w: in entry %d, the checkpoint is over %d", ErrRetired, v.retired, c.Size)
	}
	for _, event := range p.KeyEvents {
		if err := CheckInclusion(event.Proof, c, event.Index, event.Entry); err != nil {
			return Checkpoint{}, err
		}
	}
	if err := CheckInclusion(p.Proof, c, p.Index, p.Entry); err != nil {
		return Checkpoint{}, err
	}
	return c, nil
}

// withoutEvent returns a copy of events, a list of an author's key changes, without the one at the given log index.
func withoutEvent(events []KeyEvent, index uint64) []KeyEvent {
	return slices.DeleteFunc(slices.Clone(events), func(e KeyEvent) bool { return e.Index == index })
}

// proveKeyEvents takes events, the log entries that change an author's keys, and returns those among the log's first
// size entries. Each gets its inclusion proof in the Merkle tree of that size.
func (l *Ledger) proveKeyEvents(events []KeyEvent, size uint64, r tlog.HashReader) ([]KeyEvent, error) {
	var out []KeyEvent
	for _, e := range events {
		if e.Index >= size {
			break
		}
		proof, err := tlog.ProveRecord(int64(size), int64(e.Index), r)
		if err != nil {
			return nil, err
		}
		out = append(out, KeyEvent{e.Index, e.Entry, proof})
	}
	return out, nil
}

// batchReader returns a HashReader over the stored log followed by the uncommitted batch b.
func (l *Ledger) batchReader(s *logState, b *batch) tlog.HashReader {
	base := tlog.StoredHashCount(int64(s.head.Size))
	return tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		out := make([]tlog.Hash, len(indexes))
		for i, index := range indexes {
			if index >= base && index < base+int64(len(b.hashes)) {
				out[i] = b.hashes[index-base]
				continue
			}
			stored, err := l.store.Hashes(s.author, []int64{index})
			if err != nil {
				return nil, err
			}
			out[i] = stored[0]
		}
		return out, nil
	})
}
