package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	c2sp "github.com/dockchains/dockchain/ledger/note"
)

// ErrUnsigned means that a proposed log entry, or its checkpoint, still needs signatures by more of the author's keys.
var ErrUnsigned = errors.New("not enough of the author's keys have signed")

// Proposal is a pending entry that several key holders sign in turn. They first sign the entry, until it has enough
// signatures, and then the checkpoint that covers it. A proposal is self-contained, so signers do not need the log. It
// has no effect until it is appended. The encoding is
//
//	{"last":{…proved…},"edge":["<base64 of 32 bytes>"],"entry":{…leaf…},"checkpoint":"public/l/…\n"}
//
// where last proves the log's last entry, and edge lists the roots of the tree's largest complete subtrees, left to
// right. A proposed inception has neither. checkpoint is omitted until someone signs it.
type Proposal struct {
	Last       *Proved
	Edge       []tlog.Hash
	Entry      []byte // the encoded log entry, signed by at least one key
	Checkpoint []byte // the signed checkpoint that covers Entry; nil until a key signs it
}

// MaxProposal bounds an encoded proposal in bytes.
const MaxProposal = MaxProved + 96<<10

// Propose returns a proposal to append st to the author's log, signed by keys.
func (l *Ledger) Propose(ctx context.Context, author AuthorID, st Statement, keys ...Key) (*Proposal, error) {
	if err := st.Check(); err != nil {
		return nil, fmt.Errorf("proposing %s: %w", st.Type(), err)
	}
	var p *Proposal
	err := l.withLock(ctx, author, func(s *logState) (err error) {
		p, err = l.propose(s, st, keys)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("proposing %s: %w", st.Type(), err)
	}
	return p, nil
}

func (l *Ledger) propose(s *logState, st Statement, keys []Key) (*Proposal, error) {
	if s.head.Size == 0 {
		return nil, fmt.Errorf("%w: %s", ErrUnknownAuthor, s.author)
	}
	if s.frozen {
		return nil, ErrFrozen
	}
	f, index := s.authorState.branch(), s.head.Size
	if err := f.checkAllowed(index, st); err != nil {
		return nil, err
	}
	past := func(to uint64, fn func(*Entry) error) error { return l.entries(s.author, 0, to, fn) }
	if err := f.apply(index, st, past); err != nil {
		return nil, err
	}
	leaf, err := Encode(Place{s.author, index, f.tree.Root()}, st, keys...)
	if err != nil {
		return nil, err
	}
	p := &Proposal{Edge: slices.Clone(s.frontier.nodes), Entry: leaf}
	if p.Last, err = l.prove(s.author, index-1); err != nil {
		return nil, err
	}
	return p, p.signCheckpoint(keys)
}

// ProposeInception makes a proposal of the first entry of a log, signed by keys.
func ProposeInception(in Inception, keys ...Key) (*Proposal, error) {
	leaf, err := EncodeInception(in, keys...)
	if err != nil {
		return nil, fmt.Errorf("proposing inception: %w", err)
	}
	p := &Proposal{Entry: leaf}
	return p, p.signCheckpoint(keys)
}

// Proposed describes a proposal's entry and the signatures collected so far.
type Proposed struct {
	Entry   *Entry
	Network string
	Signed  []string // fingerprints of the keys that signed the entry
	Must    int      // number of signatures required
	Keys    []string // fingerprints of the keys allowed to sign
	// Committed and MustChange apply to an entry that changes the author's keys. Committed counts its signatures by
	// the successor keys that the log announced in advance. MustChange is the number of such signatures required.
	Committed, MustChange int
	Confirmed             []string // fingerprints of the keys that signed the checkpoint
}

// IsSigned reports whether the entry has enough signatures.
func (p *Proposed) IsSigned() bool {
	return len(p.Signed) >= p.Must && p.Committed >= p.MustChange
}

// IsComplete reports whether both the entry and the checkpoint have enough signatures.
func (p *Proposed) IsComplete() bool { return p.IsSigned() && len(p.Confirmed) >= p.Must }

// parsedProposal is a decoded and verified Proposal.
type parsedProposal struct {
	Proposed
	envelope envelope
	keys     KeyState // keys allowed to sign
	next     Checkpoint
	note     note // parsed Proposal.Checkpoint; unsigned if that is nil
}

// Verify checks all signatures, and that the proposed entry directly follows the log's last entry, p.Last. It cannot
// check the Merkle root that the entry gives for the author's key-value state, because that needs the full log.
func (p *Proposal) Verify() (Proposed, error) {
	s, err := p.open()
	if err != nil {
		return Proposed{}, fmt.Errorf("reading proposal: %w", err)
	}
	return s.Proposed, nil
}

func (p *Proposal) open() (*parsedProposal, error) {
	env, err := decodeEnvelope(p.Entry)
	if err != nil {
		return nil, err
	}
	s := &parsedProposal{envelope: env}
	at, before := frontier{nodes: slices.Clone(p.Edge)}, KeyState{}
	author := AuthorIDOf(p.Entry)
	if p.Last != nil {
		if before, at.size, err = p.openLast(s); err != nil {
			return nil, err
		}
		author = p.Last.Author()
	} else if len(p.Edge) > 0 {
		return nil, fmt.Errorf("%w: an inception cannot have earlier entries", ErrBadEntry)
	}
	if s.Entry, err = DecodeEntry(author, at.size, p.Entry); err != nil {
		return nil, err
	}
	if s.Entry.Inception != nil {
		s.Network = s.Entry.Inception.Network
	}
	s.keys = before
	if set := s.Entry.keySet(); set != nil {
		s.keys = set.State()
		if s.Entry.Inception == nil {
			s.MustChange = max(before.NextThreshold, 1)
		}
	}
	if err := s.count(before); err != nil {
		return nil, err
	}
	at.push(tlog.RecordHash(p.Entry))
	s.next = Checkpoint{Origin: Origin(s.Network, author), Size: at.size, Root: at.root()}
	return s, s.openCheckpoint(p.Checkpoint)
}

// openLast verifies the end of the log that p continues: its last entry, p.Last, and the right edge of its Merkle
// tree, p.Edge. It sets s.Network, and returns the author's current keys and the log's size.
func (p *Proposal) openLast(s *parsedProposal) (KeyState, uint64, error) {
	v, err := p.Last.verifySigned()
	if err != nil {
		return KeyState{}, 0, err
	}
	c, err := p.Last.verifyLogged(v)
	if err != nil {
		return KeyState{}, 0, err
	}
	if v.retired > 0 {
		return KeyState{}, 0, ErrRetired
	}
	at := frontier{size: c.Size, nodes: p.Edge}
	if p.Last.Index != c.Size-1 || len(p.Edge) != len(frontierIndexes(c.Size)) || at.root() != c.Root {
		return KeyState{}, 0, fmt.Errorf("%w: the proposal does not continue its log", ErrBadProof)
	}
	s.Network = v.inception.Inception.Network
	return v.log.KeyState, c.Size, nil
}

// count verifies the signatures on the proposed log entry and records the signers in s. The before argument holds the
// author's keys before that entry, to count the signers that were announced as successor keys.
func (s *parsedProposal) count(before KeyState) error {
	s.Must = s.keys.Threshold
	for _, k := range s.keys.Keys {
		s.Keys = append(s.Keys, k.Fingerprint())
	}
	msg := pae(s.envelope.payload)
	for _, sig := range s.envelope.signatures {
		key, ok := s.keys.byFingerprint(sig.keyID)
		if !ok || !key.verify(msg, sig.sig) {
			return fmt.Errorf("%w: the proposal, by key %s", ErrBadSignature, sig.keyID)
		}
		s.Signed = append(s.Signed, sig.keyID)
		if slices.Contains(before.Next, sig.keyID) {
			s.Committed++
		}
	}
	if s.MustChange == 0 {
		s.Committed = 0
	}
	return nil
}

// openCheckpoint verifies the proposal's checkpoint, if any, and records its signers in s.Confirmed.
func (s *parsedProposal) openCheckpoint(signed []byte) error {
	s.note = note{text: s.next.text()}
	if len(signed) == 0 {
		return nil
	}
	n, err := parseNote(signed)
	if err != nil {
		return err
	}
	if n.text != s.note.text || !s.IsSigned() {
		return fmt.Errorf("%w: it is not over the log with this entry", ErrBadCheckpoint)
	}
	for _, sig := range n.sigs {
		key, ok := s.byNoteKey(sig)
		fingerprint := key.Fingerprint()
		if !ok || slices.Contains(s.Confirmed, fingerprint) || !key.verify([]byte(n.text), sig.Raw) {
			return fmt.Errorf("%w: the checkpoint of the proposal", ErrBadSignature)
		}
		s.Confirmed = append(s.Confirmed, fingerprint)
	}
	s.note = n
	return nil
}

func (s *parsedProposal) byNoteKey(sig c2sp.Sig) (PublicKey, bool) {
	for _, k := range s.keys.Keys {
		if sig.Name == s.next.Origin && noteKeyID(sig.Name, k) == sig.ID {
			return k, true
		}
	}
	return PublicKey{}, false
}

// Sign signs the entry with keys until it has enough signatures, and then signs the checkpoint. It reports whether it
// added any signature, and returns ErrBadSignature for a key that may not sign.
func (p *Proposal) Sign(keys ...Key) (bool, error) {
	changed := false
	for _, k := range keys {
		s, err := p.open()
		if err != nil {
			return changed, fmt.Errorf("signing proposal: %w", err)
		}
		fingerprint := k.Public().Fingerprint()
		if !s.keys.Has(k.Public()) {
			return changed, fmt.Errorf("signing proposal: %w: the key %s may not sign it", ErrBadSignature, fingerprint)
		}
		if s.IsSigned() || slices.Contains(s.Signed, fingerprint) {
			continue
		}
		if p.Entry, err = s.envelope.add(k); err != nil {
			return changed, fmt.Errorf("signing proposal: %w", err)
		}
		changed = true
	}
	had := len(p.Checkpoint)
	if err := p.signCheckpoint(keys); err != nil {
		return changed, fmt.Errorf("signing proposal: %w", err)
	}
	return changed || len(p.Checkpoint) > had, nil
}

// add returns the encoded envelope with an additional signature by k.
func (e envelope) add(k Key) ([]byte, error) {
	one, err := signEnvelope(e.payload, k)
	if err != nil {
		return nil, err
	}
	more, err := decodeEnvelope(one)
	if err != nil {
		return nil, err
	}
	e.signatures = append(slices.Clone(e.signatures), more.signatures...)
	e.sort()
	leaf := e.encode()
	if len(leaf) > MaxLeaf {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLarge, len(leaf), MaxLeaf)
	}
	return leaf, nil
}

// signCheckpoint signs the checkpoint with keys. It does nothing until the entry is fully signed, because the Merkle
// root also covers the entry's signatures.
func (p *Proposal) signCheckpoint(keys []Key) error {
	s, err := p.open()
	if err != nil || !s.IsSigned() {
		return err
	}
	for _, k := range keys {
		if !s.keys.Has(k.Public()) || slices.Contains(s.Confirmed, k.Public().Fingerprint()) || len(s.Confirmed) >= s.Must {
			continue
		}
		one, err := parseNote(signNote(s.note.text, s.next.Origin, k))
		if err != nil {
			return err
		}
		s.note.sigs = append(s.note.sigs, one.sigs...)
		s.Confirmed = append(s.Confirmed, k.Public().Fingerprint())
		p.Checkpoint = s.note.encode()
	}
	return nil
}

// AppendProposal durably appends a fully signed proposal, which may start a new log, and returns the entry with its
// proof. It returns ErrConflict if the log has grown since the proposal was made.
func (l *Ledger) AppendProposal(ctx context.Context, p *Proposal) (*Proved, error) {
	s, err := p.open()
	if err != nil {
		return nil, fmt.Errorf("appending proposal: %w", err)
	}
	if !s.IsComplete() {
		return nil, fmt.Errorf("appending proposal: %w: the entry has %d of %d signatures, the checkpoint %d",
			ErrUnsigned, len(s.Signed), s.Must, len(s.Confirmed))
	}
	author, index := s.Entry.Author, s.Entry.Index
	if head, err := l.store.Head(author); err == nil && head.Size != index {
		return nil, fmt.Errorf("appending proposal: %w: it is for entry %d, the next is %d", ErrConflict, index, head.Size)
	}
	if _, err := l.Extend(ctx, author, index, [][]byte{p.Entry}, p.Checkpoint); err != nil {
		return nil, fmt.Errorf("appending proposal: %w", err)
	}
	return l.Prove(ctx, author, index)
}

// Encode returns p in the JSON format described at [Proposal].
func (p *Proposal) Encode() []byte {
	b := []byte("{")
	if p.Last != nil {
		b = append(append(append(b, `"last":`...), p.Last.Encode()...), `,"edge":`...)
		b = append(appendHashes(b, p.Edge), ',')
	}
	b = append(append(b, `"entry":`...), p.Entry...)
	if len(p.Checkpoint) > 0 {
		b = appendMember(b, "checkpoint", string(p.Checkpoint))
	}
	return append(b, '}')
}

// DecodeProposal reads what Encode wrote; it verifies nothing.
func DecodeProposal(b []byte) (*Proposal, error) {
	if len(b) > MaxProposal {
		return nil, fmt.Errorf("%w: proposal of %d bytes, the limit is %d", ErrTooLarge, len(b), MaxProposal)
	}
	p := &Proposal{}
	r := &jsonReader{all: b}
	r.lit("{")
	if r.opt(`"last":`) {
		p.Last = r.proved()
		r.lit(`,"edge":`)
		p.Edge = r.hashes()
		r.lit(",")
	}
	r.lit(`"entry":`)
	p.Entry = r.leaf()
	if r.opt(`,"checkpoint":`) {
		p.Checkpoint = []byte(r.nonEmpty(MaxNote))
	}
	r.lit("}")
	if err := r.end(); err != nil {
		return nil, fmt.Errorf("%w: proposal: %w", ErrBadEntry, err)
	}
	return p, nil
}
