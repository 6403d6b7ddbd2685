package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger/statemap"
)

// Signed is a self-contained proof of who signed an image in one repository, and of whether each signature was still
// valid at its log's checkpoint. These entries count as signatures:
//
//   - the image's Release, by the repository's author;
//   - an Endorse of that author, repository and digest;
//   - an Attest that [SignatureIn] accepts.
type Signed struct {
	Repository string // the signed image's repository, as AUTHOR-ID/REPO or HOST/REPO
	Digest     digest.Digest
	Logs       []SignedLog // one per author, sorted by author ID
}

// SignedLog proves one author's signatures of an image.
type SignedLog struct {
	Last    *Proved    // the log's last entry, which holds the Merkle root for verifying each StateProof
	Keys    StateProof // proves the author's keys, and which log entries a key recovery invalidated
	Digest  StateProof // revocation status of the image digest
	Entries []SignedEntry
}

// SignedEntry is a log entry that signs an image, with the state proofs that show whether it is revoked.
type SignedEntry struct {
	Tag, Repo, TagRevoked StateProof // for a release: proofs of its tag's value, repo ownership and tag revocation
	Signers               []StateProof
	KeyEvent              // the entry and its inclusion proof; zero if it is the log's last entry
}

// Signature is an entry that was proven to sign an image.
type Signature struct {
	Entry      *Entry
	Image      ImageSignature
	Revoked    string     // why the signature is no longer valid, as a clause; "" if it is valid
	Latest     bool       // the entry is the latest release of its tag
	Checkpoint Checkpoint // the checkpoint at which Revoked and Latest were proven
	Note       []byte     // Checkpoint with the author's and the witnesses' signatures
}

// Limits on the size and the number of signatures of a Signed proof.
const (
	MaxSigned           = 8 << 20 // maximum size in bytes of an encoded proof of an image's signatures
	MaxSignedSignatures = 256
)

// Verify checks p without any store and returns its signatures, the release first. The caller must check separately
// for revocations after the proof's checkpoints.
func (p *Signed) Verify() ([]Signature, error) {
	if len(p.Logs) == 0 {
		return nil, fmt.Errorf("%w: nobody signed", ErrBadProof)
	}
	found := make([][]Signature, len(p.Logs))
	for i := range p.Logs {
		log := &p.Logs[i]
		if log.Last == nil || (i > 0 && log.Last.Author() <= p.Logs[i-1].Last.Author()) {
			return nil, fmt.Errorf("%w: the logs are not in their order", ErrBadProof)
		}
		var err error
		if found[i], err = log.verify(p.Repository, p.Digest); err != nil {
			return nil, err
		}
	}
	all := slices.Concat(found...)
	isRelease := func(s Signature) bool { return s.Entry.Release != nil }
	if i := slices.IndexFunc(all, isRelease); i >= 0 {
		release := all[i]
		if all = slices.Delete(all, i, i+1); slices.ContainsFunc(all, isRelease) {
			return nil, fmt.Errorf("%w: two releases", ErrBadProof)
		}
		all = slices.Insert(all, 0, release)
	}
	return all, nil
}

func (l *SignedLog) verify(repository string, d digest.Digest) ([]Signature, error) {
	v, c, err := l.verifyLast()
	if err != nil {
		return nil, err
	}
	root := v.entry.State
	if err := l.Digest.verify(root, itemRevokedDigest+string(d)); err != nil {
		return nil, err
	}
	var all []Signature
	for i := range l.Entries {
		e, keys, err := l.entry(i, v, c)
		if err != nil {
			return nil, err
		}
		if i > 0 && e.Index <= all[i-1].Entry.Index {
			return nil, fmt.Errorf("%w: the entries are not in their order", ErrBadProof)
		}
		s := Signature{Entry: e, Checkpoint: c, Note: l.Last.Checkpoint}
		if s.Image, err = SignatureOf(e); err != nil || s.Image.Repository != repository || s.Image.Digest != d {
			return nil, fmt.Errorf("%w: entry %d of %s does not sign this image", ErrBadProof, e.Index, e.Author)
		}
		if v.log.isVoid(e.Index) {
			s.Revoked = reasonVoid
		}
		if err := l.Entries[i].verify(root, &s, l.Digest, keys); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// verifyLast verifies that l.Last is the last entry under its checkpoint, and that it omits no key change.
func (l *SignedLog) verifyLast() (*verifiedProof, Checkpoint, error) {
	v, err := l.Last.verifySigned()
	if err != nil {
		return nil, Checkpoint{}, err
	}
	c, err := l.Last.verifyLogged(v)
	if err != nil {
		return nil, Checkpoint{}, err
	}
	if l.Last.Index != c.Size-1 {
		return nil, Checkpoint{}, fmt.Errorf("%w: entry %d is not the last of %d", ErrBadProof, l.Last.Index, c.Size)
	}
	return v, c, l.verifyKeys(v.entry.State, v)
}

// verifyKeys checks that the proof v omits none of the author's key changes, because an omitted one could have
// invalidated entries. It compares them with the list in l.Keys, which it first verifies against root, the Merkle root
// of the author's state.
func (l *SignedLog) verifyKeys(root statemap.Hash, v *verifiedProof) error {
	if l.Keys.Value == nil {
		return fmt.Errorf("%w: no keys in the state", ErrBadProof)
	}
	if err := l.Keys.verify(root, itemKeys); err != nil {
		return err
	}
	keys, err := decodeKeyLog(l.Keys.Value)
	if err != nil {
		return err
	}
	if !slices.Equal(keys.events, v.log.events) || !slices.Equal(keys.void, v.log.void) {
		return fmt.Errorf("%w: it lacks a change of the author's keys", ErrBadProof)
	}
	return nil
}

// entry verifies the signatures and inclusion proof of l.Entries[i], and returns it with the author's keys at its
// index. v and c are the verified content and checkpoint of l.Last, the proof of the log's last entry.
func (l *SignedLog) entry(i int, v *verifiedProof, c Checkpoint) (*Entry, KeyState, error) {
	at := l.Entries[i].KeyEvent
	if len(at.Entry) == 0 {
		return v.entry, v.keys, nil
	}
	if at.Index >= l.Last.Index {
		return nil, KeyState{}, fmt.Errorf("%w: entry %d does not come before the last", ErrBadProof, at.Index)
	}
	e, keys, err := v.verifyEarlier(at)
	if err != nil {
		return nil, KeyState{}, err
	}
	return e, keys, CheckInclusion(at.Proof, c, at.Index, at.Entry)
}

// verify checks p's proofs against root, the Merkle root of the author's key-value state, and sets s.Revoked and
// s.Latest accordingly. revoked is the already verified revocation status of the image digest. keys holds the author's
// keys at the index of s.Entry.
func (p *SignedEntry) verify(root statemap.Hash, s *Signature, revoked StateProof, keys KeyState) error {
	revoke := func(err error) error {
		if !errors.Is(err, ErrRevoked) {
			return err
		}
		if s.Revoked == "" {
			s.Revoked = strings.TrimPrefix(err.Error(), ErrRevoked.Error()+": ")
		}
		return nil
	}
	e := s.Entry
	if err := revoke(revoked.revocationError(e.Index, false, "the image")); err != nil {
		return err
	}
	if r := e.Release; r != nil {
		if err := p.verifyRelease(root, s, revoke); err != nil {
			return err
		}
	} else if p.Tag.isPresent() || p.Repo.isPresent() || p.TagRevoked.isPresent() {
		return fmt.Errorf("%w: the state of a tag, but no release", ErrBadProof)
	}
	if err := revoke(verifySigners(root, e, keys, p.Signers)); err != nil {
		return err
	}
	s.Latest = s.Latest && s.Revoked == ""
	return nil
}

func (p *SignedEntry) verifyRelease(root statemap.Hash, s *Signature, revoke func(error) error) error {
	e, r := s.Entry, s.Entry.Release
	for _, shown := range []struct {
		proof StateProof
		key   string
	}{{p.Tag, tagItem(r.Repo, r.Tag)}, {p.Repo, itemRepo + r.Repo}, {p.TagRevoked, itemRevokedTag + r.Repo + ":" + r.Tag}} {
		if err := shown.proof.verify(root, shown.key); err != nil {
			return err
		}
	}
	var o ownership // stays zero if the release was voided
	if p.Repo.Value != nil {
		var err error
		if o, err = decodeOwnership(p.Repo.Value); err != nil {
			return err
		}
	}
	if o.status == isTransferred && e.Index > o.index {
		s.Revoked = fmt.Sprintf("the repository %s was transferred to %s in entry %d", r.Repo, o.other, o.index)
	}
	if err := revoke(p.TagRevoked.revocationError(e.Index, true, r.Repo+":"+r.Tag)); err != nil {
		return err
	}
	latest := tagValue{r.Image.Digest, r.Infohash, e.Index}.encode()
	s.Latest = o.status != isTransferred && bytes.Equal(p.Tag.Value, latest)
	return nil
}

// SignatureOf returns the image signature that e represents. e must be a Release, an Endorse or a signature
// attestation.
func SignatureOf(e *Entry) (ImageSignature, error) {
	switch s := e.Statement.(type) {
	case *Release:
		return ImageSignature{Repository: string(e.Author) + "/" + s.Repo, Digest: s.Image.Digest}, nil
	case *Endorse:
		return ImageSignature{Repository: string(s.Author) + "/" + s.Repo, Digest: s.Digest}, nil
	case *Attest:
		return SignatureIn(s)
	}
	return ImageSignature{}, errNoSignature
}

// isPresent reports whether s is not the zero value.
func (s StateProof) isPresent() bool { return s.Value != nil || !s.Proof.IsZero() }

// revocationError returns ErrRevoked if s, which must already be verified, holds a revocation that applies to the log
// entry at index. isTag says that s is about a tag, whose revocation does not affect later releases. what names the
// revoked item in the error message.
func (s StateProof) revocationError(index uint64, isTag bool, what string) error {
	if s.Value == nil {
		return nil
	}
	v, err := decodeRevocation(s.Value)
	if err == nil && v.covers(index, isTag) {
		err = fmt.Errorf("%w: entry %d revokes %s", ErrRevoked, v.index, what)
	}
	return err
}
