package signing

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Endorse signs an approval of an image. For another author's release it appends an endorsement. For any other image,
// or with an OpenPGP signature, it appends a signature over the repository and digest.
func (signer *Signer) Endorse(ctx context.Context, req api.EndorseRequest, in Sources) (api.Said, error) {
	find := imageFinder{signer, in}
	img, err := find.find(ctx, req.Target)
	if err != nil {
		return api.Said{}, err
	}
	if req.Digest != "" && req.Digest != img.digest.String() {
		return api.Said{}, fmt.Errorf("%w: %s means %s now, and not %.100s", api.ErrUndecided, req.Target, img.digest, req.Digest)
	}
	if err := find.checkSignable(img); err != nil {
		return api.Said{}, err
	}
	if !req.Ask && req.OpenPGP == "" && img.publisher != "" && img.publisher != signer.deps.Me.ID {
		return find.endorse(ctx, img, req)
	}
	s := ledger.ImageSignature{Repository: img.repository(), Digest: img.digest, Role: req.Role, Comment: req.Comment}
	if req.OpenPGP != "" {
		if s.OpenPGP, err = detachedSignature(req.OpenPGP); err != nil {
			return api.Said{}, err
		}
	}
	st, err := s.Attest()
	if err != nil {
		return api.Said{}, WrapBadEntry(err)
	}
	if req.Ask {
		return api.Said{Type: st.Type(), What: authorlog.DescribeStatement(st), Author: string(signer.deps.Me.ID), Image: img.String(), Text: string(s.Text())}, nil
	}
	out, err := signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		return signer.findStatement(string(s.Digest), func(other ledger.Statement) bool { return isSameSignature(other, s) })
	})
	out.Image = img.String()
	return out, err
}

func (i imageFinder) endorse(ctx context.Context, img signTarget, req api.EndorseRequest) (api.Said, error) {
	st := &ledger.Endorse{Author: img.publisher, Repo: img.name, Digest: img.digest, Role: req.Role, Comment: req.Comment}
	out, err := i.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		return i.findStatement(string(img.digest), func(s ledger.Statement) bool {
			e, ok := s.(*ledger.Endorse)
			return ok && *e == *st
		})
	})
	out.Image = img.String()
	return out, err
}

// checkSignable returns an error if img's publisher or this author has revoked it.
func (i imageFinder) checkSignable(img signTarget) error {
	if img.publisher != "" {
		if err := i.deps.Validator.CheckNotRevoked(img.publisher, img.digest); err != nil {
			return err
		}
	}
	entry, _, err := i.isRevoked(&ledger.Revoke{Digest: img.digest}, 0)
	if err == nil && entry > 0 {
		err = fmt.Errorf("%w: you revoked %s in entry %d, and that is permanent", ledger.ErrRevoked, img.digest, entry)
	}
	return err
}

// detachedSignature decodes base64 text that must hold exactly one OpenPGP signature.
func detachedSignature(text string) ([]byte, error) {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("%w: the OpenPGP signature is not in base64", api.ErrBadRequest)
	}
	found, err := openpgp.ReadSignatures(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("%w: %d OpenPGP signatures at once; add them one by one", api.ErrBadRequest, len(found))
	}
	return found[0].Bytes(), nil
}

// isSameSignature reports whether st is an image signature with the same content and signer as s.
func isSameSignature(st ledger.Statement, s ledger.ImageSignature) bool {
	a, ok := st.(*ledger.Attest)
	if !ok {
		return false
	}
	other, err := ledger.SignatureIn(a)
	if err != nil || other.Repository != s.Repository || other.Role != s.Role || other.Comment != s.Comment {
		return false
	}
	return bytes.Equal(other.OpenPGP, s.OpenPGP) || (signerOf(other) != "" && signerOf(other) == signerOf(s))
}

func signerOf(s ledger.ImageSignature) string {
	found, err := openpgp.ReadSignatures(s.OpenPGP)
	if err != nil || len(found) != 1 {
		return ""
	}
	return found[0].Signer()
}

// findStatement returns the index of this author's newest valid entry about subject for which same returns true.
func (signer *Signer) findStatement(subject string, same func(ledger.Statement) bool) (entry uint64, is bool, err error) {
	places, err := signer.deps.Store.About(subject, signer.deps.Me.ID)
	if err != nil {
		return 0, false, err
	}
	for _, at := range places {
		e, why, err := signer.deps.Catalog.EntryAt(at)
		if err != nil {
			return 0, false, err
		}
		if same(e.Statement) && why == "" {
			entry, is = at.Index, true
		}
	}
	return entry, is, nil
}
