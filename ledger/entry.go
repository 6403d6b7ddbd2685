package ledger

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// Types of entries that this version understands. The Type of any other entry
// is its in-toto predicate type.
const (
	TypeInception = "inception"
	TypeRelease   = "release"
	TypeRotate    = "rotate"
	TypeRecover   = "recover"
	TypeRetire    = "retire"
	TypeRevoke    = "revoke"
	TypeEndorse   = "endorse"
	TypeAttest    = "attest"
	TypeTransfer  = "transfer"
	TypeAccept    = "accept"
	TypeVouch     = "vouch"
)

// Entry is a decoded leaf of an author's log.
type Entry struct {
	Author    AuthorID
	Index     uint64
	Leaf      []byte // the exact bytes that are logged
	Type      string
	State     statemap.Hash // claimed Merkle root of the author's key-value state after this entry
	Inception *Inception    // the author's network and initial keys; set for entry 0 only
	Release   *Release      // set if Statement is a release
	Share     *Share        // set if Statement shares an upstream registry's image
	Statement Statement     // the decoded content; nil for entry 0 and for unknown types

	envelope envelope
}

// DecodeEntry parses a leaf and checks its format, its limits, and that it was written for this author and index. It
// does not verify signatures.
func DecodeEntry(author AuthorID, index uint64, leaf []byte) (*Entry, error) {
	if index > maxLogSize {
		return nil, fmt.Errorf("%w: index %d", ErrTooLarge, index)
	}
	env, err := decodeEnvelope(leaf)
	if err != nil {
		return nil, err
	}
	e := &Entry{Author: author, Index: index, Leaf: leaf, envelope: env}
	r := &jsonReader{all: env.payload, text: string(env.payload)}
	head := r.statementHead()
	if r.err == nil && (index == 0) != (head.predicateType == typeInception) {
		return nil, fmt.Errorf("%w: the inception must be entry 0 and nothing else, this is entry %d", ErrBadEntry, index)
	}
	if index == 0 {
		err = e.readInception(r, head)
	} else {
		err = e.readPredicate(r, head)
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

func (e *Entry) readInception(r *jsonReader, head statementHead) error {
	in, state := r.inception()
	r.lit("}")
	if err := r.end(); err != nil {
		return fmt.Errorf("%w: inception: %w", ErrBadEntry, err)
	}
	if err := in.check(); err != nil {
		return err
	}
	if !bytes.Equal(head.subject, in.subject()) {
		return fmt.Errorf("%w: the subject of the inception is not its keys", ErrBadEntry)
	}
	if state != in.state() {
		return fmt.Errorf("%w: inception", ErrWrongState)
	}
	if AuthorIDOf(e.Leaf) != e.Author {
		return fmt.Errorf("%w: the author id is not the hash of this inception", ErrWrongAuthor)
	}
	e.Type, e.Inception, e.State = TypeInception, in, state
	return nil
}

func (e *Entry) readPredicate(r *jsonReader, head statementHead) error {
	r.lit(`{"author":`)
	author := r.str(authorIDLen)
	r.lit(`,"seq":`)
	seq := r.num(maxLogSize)
	r.lit(`,"state":`)
	e.State = r.stateHash()
	if e.Type, e.Statement = head.statement(); e.Statement != nil {
		e.Statement.readFields(r)
		r.lit("}")
	} else if r.opt(",") {
		r.members(maxDepth, map[string]bool{"author": true, "seq": true, "state": true})
	} else {
		r.lit("}")
	}
	r.lit("}")
	if err := r.end(); err != nil {
		return fmt.Errorf("%w: %w", ErrBadEntry, err)
	}
	if author != string(e.Author) {
		return fmt.Errorf("%w: it was written for another log", ErrWrongAuthor)
	}
	if seq != e.Index {
		return fmt.Errorf("%w: it was written as entry %d but is at index %d", ErrBadEntry, seq, e.Index)
	}
	if e.Statement == nil {
		return checkField(isText(e.Type, maxPredicateType) && strings.Contains(e.Type, "://"), "the predicate type is not a URI")
	}
	if err := e.Statement.Check(); err != nil {
		return err
	}
	if e.Release, _ = e.Statement.(*Release); e.Release != nil {
		e.Release.Seq = seq
	}
	if a, ok := e.Statement.(*Attest); ok && a.PredicateType == SharePredicate {
		e.Share, _ = ShareIn(a) // a malformed share is treated as a generic attestation
	}
	return checkField(bytes.Equal(head.subject, e.Statement.subject(e.Author)), "the subject is not what the %s is about", e.Type)
}

// VerifySignatures checks that enough distinct keys of the author, and no others, signed e. keys holds the author's
// keys just before e. For the log's first entry, it holds the keys that the entry itself declares.
func (e *Entry) VerifySignatures(keys KeyState) error {
	return e.verifySignatures(keys, PublicKey.verify)
}

func (e *Entry) verifySignatures(keys KeyState, by verifier) error {
	var err error
	if k, ok := e.Statement.(keyEvent); ok {
		err = e.envelope.verifyKeyEvent(keys, k.keySet(), by)
	} else {
		err = e.envelope.verify(keys, by)
	}
	if err != nil {
		return fmt.Errorf("verifying entry %d of %s: %w", e.Index, e.Author, err)
	}
	return nil
}

// signers returns the fingerprints of the keys that signed e.
func (e *Entry) signers() []string {
	out := make([]string, len(e.envelope.signatures))
	for i, s := range e.envelope.signatures {
		out[i] = s.keyID
	}
	return out
}

// keySet returns the author's keys that e establishes, or nil if e neither starts the log nor changes the keys.
func (e *Entry) keySet() *KeySet {
	if e.Inception != nil {
		return e.Inception.keySet()
	}
	if k, ok := e.Statement.(keyEvent); ok {
		return k.keySet()
	}
	return nil
}
