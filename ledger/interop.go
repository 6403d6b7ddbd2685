package ledger

import (
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// This file exports what the subpackages need to interoperate with third-party logs and witnesses.

// Sign signs an arbitrary message. The caller must ensure that msg cannot be mistaken for an entry or a checkpoint.
func (k Key) Sign(msg []byte) []byte { return k.sign(msg) }

// Check returns ErrBadKey for non-canonical encodings, and for small-order points, for which one signature is valid
// for every message.
func (k PublicKey) Check() error { return k.check() }

// ParseCheckpointText reads the text of a note as a checkpoint of any log and
// verifies nothing.
func ParseCheckpointText(text string) (Checkpoint, error) { return parseCheckpointText(text) }

// Text returns the signed body of the checkpoint: origin, size, root and extensions, one per line.
func (c Checkpoint) Text() string { return c.text() }

// Leaves returns the entries in the index range [from, to), or ErrNotFound if any is missing.
func (l *Ledger) Leaves(author AuthorID, from, to uint64) ([][]byte, error) {
	return l.store.Leaves(author, from, to)
}

// Hashes returns the Merkle tree hashes at the given tlog storage indexes.
func (l *Ledger) Hashes(author AuthorID, indexes []int64) ([]tlog.Hash, error) {
	return l.store.Hashes(author, indexes)
}

// KeysAt returns the author's keys at the given log size, according to the key changes recorded in p. p must have been
// verified.
func (p *Proved) KeysAt(size uint64) (KeyState, error) {
	in, err := DecodeEntry(p.Author(), 0, p.Inception)
	if err != nil {
		return KeyState{}, fmt.Errorf("reading inception: %w", err)
	}
	keys, from := in.Inception.KeyState(), uint64(0)
	for _, event := range append(slices.Clip(p.KeyEvents), KeyEvent{Index: p.Index, Entry: p.Entry}) {
		if event.Index >= size || event.Index <= from {
			continue
		}
		e, err := DecodeEntry(in.Author, event.Index, event.Entry)
		if err != nil {
			return KeyState{}, fmt.Errorf("reading entry %d: %w", event.Index, err)
		}
		if set := e.keySet(); set != nil {
			keys, from = set.State(), event.Index
		}
	}
	return keys, nil
}

// VerifyOther verifies another checkpoint of the same log, using the keys that p shows for that checkpoint's size. p
// must have been verified.
func (p *Proved) VerifyOther(signed []byte) (Checkpoint, error) {
	n, err := parseNote(signed)
	if err != nil {
		return Checkpoint{}, err
	}
	c, err := parseCheckpointText(n.text)
	if err != nil {
		return Checkpoint{}, err
	}
	in, err := DecodeEntry(p.Author(), 0, p.Inception)
	if err != nil {
		return Checkpoint{}, fmt.Errorf("reading inception: %w", err)
	}
	keys, err := p.KeysAt(c.Size)
	if err != nil {
		return Checkpoint{}, err
	}
	return ParseCheckpoint(signed, Origin(in.Inception.Network, in.Author), keys)
}
