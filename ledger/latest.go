package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// Latest is a self-contained proof that a release is the latest of its tag and is not revoked, as of a checkpoint. It
// relies on the log's last entry, which holds a Merkle root over the author's tags and revocations.
type Latest struct {
	Last    *Proved  // the log's last entry
	Release KeyEvent // the release and its inclusion proof; zero if Last is the release

	Tag, Repo          StateProof   // the tag's current release and the repository's ownership
	Digest, TagRevoked StateProof   // revocation status of the image digest and of the tag
	Signers            []StateProof // revocation status of each signing key, sorted by fingerprint
}

// StateProof is the value of one key in an author's state, or nil if the key is absent, with its Merkle proof.
type StateProof struct {
	Value []byte
	Proof statemap.Proof
}

// MaxLatest bounds an encoded Latest in bytes.
const MaxLatest = MaxProved + 128<<10

// ProveLatest returns a proof of the latest release of a tag. It returns ErrNotFound if there is no release,
// ErrTransferred if the repository now belongs to another author, and ErrRevoked if the release is revoked.
func (l *Ledger) ProveLatest(ctx context.Context, author AuthorID, repo, tag string) (*Latest, error) {
	var p *Latest
	err := l.withLock(ctx, author, func(s *logState) (err error) {
		if s.head.Size == 0 {
			return ErrUnknownAuthor
		}
		p, err = l.proveLatest(s, repo, tag)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("proving the latest %s/%s:%s: %w", author, repo, tag, err)
	}
	return p, nil
}

func (l *Ledger) proveLatest(s *logState, repo, tag string) (*Latest, error) {
	f := s.authorState
	value := f.get(tagItem(repo, tag))
	if value == nil {
		return nil, ErrNotFound
	}
	at, err := decodeTagValue(value)
	if err != nil {
		return nil, err
	}
	p := &Latest{}
	if p.Last, err = l.prove(s.author, s.head.Size-1); err != nil {
		return nil, err
	}
	released, err := l.entry(s.author, at.index)
	if err != nil {
		return nil, err
	}
	if released.Release == nil {
		return nil, fmt.Errorf("%w: the state says that entry %d is a release", ErrWrongState, at.index)
	}
	if at.index != p.Last.Index {
		proof, err := tlog.ProveRecord(int64(s.head.Size), int64(at.index), l.hashReader(s.author))
		if err != nil {
			return nil, err
		}
		p.Release = KeyEvent{at.index, released.Leaf, proof}
	}
	show := func(key string) StateProof { return StateProof{f.get(key), f.tree.Prove([]byte(key))} }
	p.Tag, p.Repo = show(tagItem(repo, tag)), show(itemRepo+repo)
	p.Digest = show(itemRevokedDigest + string(at.digest))
	p.TagRevoked = show(itemRevokedTag + repo + ":" + tag)
	for _, fingerprint := range released.signers() {
		p.Signers = append(p.Signers, show(itemRevokedKey+fingerprint))
	}
	if _, _, err := p.Verify(); err != nil {
		return nil, err
	}
	return p, nil
}

// Verify checks all signatures and Merkle proofs in p, without access to the log. It returns the release, and the
// checkpoint at which that release is the latest of its tag. The caller must find out whether a newer checkpoint
// exists.
func (p *Latest) Verify() (*Entry, Checkpoint, error) {
	if p.Last == nil {
		return nil, Checkpoint{}, fmt.Errorf("%w: no entry", ErrBadProof)
	}
	v, err := p.Last.verifySigned()
	if err != nil {
		return nil, Checkpoint{}, err
	}
	c, err := p.Last.verifyLogged(v)
	if err != nil {
		return nil, Checkpoint{}, err
	}
	if p.Last.Index != c.Size-1 {
		return nil, Checkpoint{}, fmt.Errorf("%w: entry %d is not the last of %d", ErrBadProof, p.Last.Index, c.Size)
	}
	e, keys, err := p.release(v, c)
	if err != nil {
		return nil, Checkpoint{}, err
	}
	if err := p.verifyState(v.entry.State, e, keys); err != nil {
		return nil, Checkpoint{}, err
	}
	return e, c, nil
}

// release verifies p's release entry and returns it with the author's keys at its index. v and c are the verified
// content and checkpoint of p.Last, the proof of the log's last entry.
func (p *Latest) release(v *verifiedProof, c Checkpoint) (*Entry, KeyState, error) {
	if len(p.Release.Entry) == 0 {
		if v.entry.Release == nil {
			return nil, KeyState{}, fmt.Errorf("%w: the last entry is not a release", ErrBadProof)
		}
		return v.entry, v.keys, nil
	}
	if p.Release.Index >= p.Last.Index {
		return nil, KeyState{}, fmt.Errorf("%w: entry %d does not come before the last", ErrBadProof, p.Release.Index)
	}
	r, keys, err := v.verifyEarlier(p.Release)
	if err != nil {
		return nil, KeyState{}, err
	}
	if r.Release == nil {
		return nil, KeyState{}, fmt.Errorf("%w: entry %d is not a release", ErrBadProof, r.Index)
	}
	if err := CheckInclusion(p.Release.Proof, c, r.Index, r.Leaf); err != nil {
		return nil, KeyState{}, err
	}
	return r, keys, nil
}

// Proved returns the release with only its inclusion proof, omitting the proof that it is the latest.
func (p *Latest) Proved() (*Proved, error) {
	if len(p.Release.Entry) == 0 {
		return p.Last, nil
	}
	v, err := p.Last.verifySigned()
	if err != nil {
		return nil, err
	}
	return p.released(v), nil
}

// released returns p's release entry as a standalone inclusion proof, for the case that the release is not the log's
// last entry. v is the result of verifying p.Last.
func (p *Latest) released(v *verifiedProof) *Proved {
	return &Proved{
		Inception: p.Last.Inception, KeyEvents: p.Last.keyEventsWithEntry(v),
		Entry: p.Release.Entry, Index: p.Release.Index, Checkpoint: p.Last.Checkpoint, Proof: p.Release.Proof,
	}
}

// keyEventsWithEntry returns all entries in p that change the author's keys: p.KeyEvents, plus p.Entry if it changes
// them too.
func (p *Proved) keyEventsWithEntry(v *verifiedProof) []KeyEvent {
	if _, ok := v.entry.Statement.(keyEvent); !ok {
		return p.KeyEvents
	}
	return append(p.KeyEvents[:len(p.KeyEvents):len(p.KeyEvents)], KeyEvent{p.Index, p.Entry, p.Proof})
}

// verifyState checks p's proofs that e is its tag's latest release, and is neither revoked nor in a transferred
// repository. root is the Merkle root of the author's key-value state, and keys holds the author's keys at e's index.
func (p *Latest) verifyState(root statemap.Hash, e *Entry, keys KeyState) error {
	r := e.Release
	tag := tagValue{r.Image.Digest, r.Infohash, e.Index}.encode()
	if !bytes.Equal(p.Tag.Value, tag) {
		return fmt.Errorf("%w: the state does not name entry %d as the latest %s:%s", ErrBadProof, e.Index, r.Repo, r.Tag)
	}
	if err := p.Tag.verify(root, tagItem(r.Repo, r.Tag)); err != nil {
		return err
	}
	if err := p.Repo.verify(root, itemRepo+r.Repo); err != nil {
		return err
	}
	switch o, err := decodeOwnership(p.Repo.Value); {
	case err != nil:
		return err
	case o.status == isTransferred:
		return fmt.Errorf("%w: %s was transferred to %s in entry %d", ErrTransferred, r.Repo, o.other, o.index)
	}
	if err := p.Digest.checkUnrevoked(root, itemRevokedDigest+string(r.Image.Digest), e.Index, false); err != nil {
		return err
	}
	if err := p.TagRevoked.checkUnrevoked(root, itemRevokedTag+r.Repo+":"+r.Tag, e.Index, true); err != nil {
		return err
	}
	return verifySigners(root, e, keys, p.Signers)
}

// verifySigners checks that at least keys.Threshold of the keys that signed e are unrevoked. shown proves each
// signer's revocation status against root, the Merkle root of the author's key-value state.
func verifySigners(root statemap.Hash, e *Entry, keys KeyState, shown []StateProof) error {
	signers := e.signers()
	if len(shown) != len(signers) {
		return fmt.Errorf("%w: the state of %d keys, %d signed", ErrBadProof, len(shown), len(signers))
	}
	good := 0
	for i, fingerprint := range signers {
		err := shown[i].checkUnrevoked(root, itemRevokedKey+fingerprint, e.Index, false)
		switch {
		case err == nil:
			good++
		case !errors.Is(err, ErrRevoked):
			return err
		}
	}
	if good < keys.Threshold {
		return fmt.Errorf("%w: of the keys that signed entry %d, %d are left, %d must be", ErrRevoked, e.Index, good, keys.Threshold)
	}
	return nil
}

func (s StateProof) verify(root statemap.Hash, key string) error {
	err := error(nil)
	if s.Value == nil {
		err = statemap.VerifyAbsent(root, []byte(key), s.Proof)
	} else {
		err = statemap.VerifyMember(root, []byte(key), s.Value, s.Proof)
	}
	if err != nil {
		return fmt.Errorf("%w: state of %s: %w", ErrBadProof, clip(key), err)
	}
	return nil
}

// checkUnrevoked verifies s as the proof for key in the author's key-value state, whose Merkle root is root. It
// returns ErrRevoked if s shows a revocation that applies to the log entry at index. isTag says that key is about a
// tag, whose revocation does not affect later releases.
func (s StateProof) checkUnrevoked(root statemap.Hash, key string, index uint64, isTag bool) error {
	if err := s.verify(root, key); err != nil || s.Value == nil {
		return err
	}
	v, err := decodeRevocation(s.Value)
	if err != nil {
		return err
	}
	if v.covers(index, isTag) {
		return fmt.Errorf("%w: %s, in entry %d", ErrRevoked, clip(key), v.index)
	}
	return nil
}

// Encode returns p as canonical JSON:
//
//	{"last":{…proved…},"release":{"entry":{…},"index":1,"proof":[…]},
//	 "tag":{"value":"{…}","proof":"<base64>"},"repo":{…},"digest":{…},"tagRevoked":{…},"signers":[{…}]}
//
// "release" is omitted if it is the last entry, and "value" is omitted for absent keys.
func (p *Latest) Encode() []byte {
	b := append([]byte(`{"last":`), p.Last.Encode()...)
	if len(p.Release.Entry) > 0 {
		b = append(b, `,"release":{`...)
		b = append(appendLogged(b, p.Release.Entry, p.Release.Index), `,"proof":`...)
		b = append(appendHashes(b, p.Release.Proof), '}')
	}
	for _, m := range p.proofs() {
		b = append(append(append(b, `,"`...), m.name...), `":`...)
		b = m.proof.append(b)
	}
	b = append(b, `,"signers":`...)
	b = appendList(b, p.Signers, func(b []byte, s StateProof) []byte { return s.append(b) })
	return append(b, '}')
}

type namedProof struct {
	name  string
	proof *StateProof
}

func (p *Latest) proofs() []namedProof {
	return []namedProof{{"tag", &p.Tag}, {"repo", &p.Repo}, {"digest", &p.Digest}, {"tagRevoked", &p.TagRevoked}}
}

func (s StateProof) append(b []byte) []byte {
	b = append(b, '{')
	if s.Value != nil {
		b = appendString(append(b, `"value":`...), string(s.Value))
		b = append(b, ',')
	}
	b = append(b, `"proof":`...)
	return append(appendBase64(b, s.Proof.Encode()), '}')
}

// DecodeLatest reads what Encode wrote; it verifies nothing.
func DecodeLatest(b []byte) (*Latest, error) {
	if len(b) > MaxLatest {
		return nil, fmt.Errorf("%w: proof of %d bytes, the limit is %d", ErrTooLarge, len(b), MaxLatest)
	}
	p := &Latest{}
	r := &jsonReader{all: b}
	r.lit(`{"last":`)
	p.Last = r.proved()
	if r.opt(`,"release":{`) {
		p.Release.Entry, p.Release.Index = r.logged()
		r.lit(`,"proof":`)
		p.Release.Proof = r.hashes()
		r.lit("}")
	}
	for _, m := range p.proofs() {
		r.lit(`,"` + m.name + `":`)
		*m.proof = r.stateProof(maxProofValue)
	}
	r.lit(`,"signers":`)
	r.list(MaxKeys, func(int) { p.Signers = append(p.Signers, r.stateProof(maxProofValue)) })
	r.lit("}")
	if err := r.end(); err != nil {
		return nil, fmt.Errorf("%w: proof of a latest release: %w", ErrBadEntry, err)
	}
	return p, nil
}

func (r *jsonReader) stateProof(limit int) StateProof {
	var s StateProof
	r.lit("{")
	if r.opt(`"value":`) {
		s.Value = []byte(r.nonEmpty(limit))
		r.lit(",")
	}
	r.lit(`"proof":`)
	raw := r.base64(statemap.MaxProof)
	if r.err != nil {
		return s
	}
	var err error
	if s.Proof, err = statemap.DecodeProof(raw); err != nil {
		r.fail("%v", err)
	}
	r.lit("}")
	return s
}

// maxProofValue is the maximum size in bytes of a tag, repository or revocation value in a StateProof.
const maxProofValue = 512
