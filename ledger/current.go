package ledger

import (
	"bytes"
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"
)

// Current is a self-contained proof that a release or a [Share] is not revoked as of a checkpoint, and that a release is
// the latest of its tag in its author's log. Unlike [Latest], it covers shares, and the releases made before a
// repository was transferred.
type Current struct {
	log SignedLog // has exactly one entry
}

// ProveCurrent returns a proof for the release or share at index, and that entry. It returns ErrRevoked if the entry is
// revoked or its tag has a newer release, and ErrFrozen if the log is frozen.
func (l *Ledger) ProveCurrent(ctx context.Context, author AuthorID, index uint64) (*Current, *Entry, error) {
	e, err := l.entry(author, index)
	if err != nil {
		return nil, nil, err
	}
	image, err := revocableDigest(e)
	if err != nil {
		return nil, nil, err
	}
	log, err := l.ProveSigned(ctx, author, image, index)
	if err != nil {
		return nil, nil, err
	}
	p := &Current{*log}
	if _, _, _, err := p.Verify(); err != nil {
		return nil, nil, err
	}
	return p, e, nil
}

// revocableDigest returns the digest whose revocation invalidates the release or share e.
func revocableDigest(e *Entry) (digest.Digest, error) {
	switch {
	case e.Release != nil:
		return e.Release.Image.Digest, nil
	case e.Share != nil:
		return e.Share.Root().Digest, nil
	}
	return "", fmt.Errorf("%w: entry %d is neither a release nor a share", ErrBadProof, e.Index)
}

// Verify checks p without access to the log. It returns the entry, its inclusion proof for [Ledger.Verdict], and the
// checkpoint at which it is current. The caller must find out whether a newer checkpoint exists.
func (p *Current) Verify() (*Entry, *Proved, Checkpoint, error) {
	if len(p.log.Entries) != 1 {
		return nil, nil, Checkpoint{}, fmt.Errorf("%w: no entry", ErrBadProof)
	}
	v, c, err := p.log.verifyLast()
	if err != nil {
		return nil, nil, Checkpoint{}, err
	}
	e, keys, err := p.log.entry(0, v, c)
	if err != nil {
		return nil, nil, Checkpoint{}, err
	}
	if err := p.verifyState(v, e, keys); err != nil {
		return nil, nil, Checkpoint{}, err
	}
	proved := p.log.Last
	if e.Index != proved.Index {
		proved = (&Latest{Last: proved, Release: p.log.Entries[0].KeyEvent}).released(v)
	}
	return e, proved, c, nil
}

// verifyState checks that e is current in the state that the log's last entry, verified in v, commits to.
func (p *Current) verifyState(v *verifiedProof, e *Entry, keys KeyState) error {
	image, err := revocableDigest(e)
	if err != nil {
		return err
	}
	root, shown, status := v.entry.State, p.log.Entries[0], Signature{Entry: e}
	if err := p.log.Digest.verify(root, itemRevokedDigest+string(image)); err != nil {
		return err
	}
	if err := shown.verify(root, &status, p.log.Digest, keys); err != nil {
		return err
	}
	switch r := e.Release; {
	case v.log.isVoid(e.Index):
		return fmt.Errorf("%w: %s", ErrRevoked, reasonVoid)
	case status.Revoked != "":
		return fmt.Errorf("%w: %s", ErrRevoked, status.Revoked)
	case r != nil && !bytes.Equal(shown.Tag.Value, tagValue{image, r.Infohash, e.Index}.encode()):
		return fmt.Errorf("%w: %s:%s was released again", ErrRevoked, r.Repo, r.Tag)
	}
	return nil
}

// Encode returns p as canonical JSON, in the form of one element of "logs" in [Signed.Encode].
func (p *Current) Encode() []byte { return p.log.append(nil) }

// DecodeCurrent reads what Encode wrote; it verifies nothing.
func DecodeCurrent(b []byte) (*Current, error) {
	if len(b) > MaxLatest {
		return nil, fmt.Errorf("%w: proof of %d bytes, the limit is %d", ErrTooLarge, len(b), MaxLatest)
	}
	r := &jsonReader{all: b}
	p := &Current{r.signedLog(1)}
	if err := r.end(); err != nil {
		return nil, fmt.Errorf("%w: proof of a current entry: %w", ErrBadEntry, err)
	}
	return p, nil
}
