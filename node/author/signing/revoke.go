package signing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
)

// Revoke revokes a tag, a digest or a key. A revoked tag can be released again. Revoking a digest is permanent, and
// also works for images that were only endorsed or attested. The founder of a private network can also revoke a former
// member's release.
func (signer *Signer) Revoke(ctx context.Context, req api.RevokeRequest) (api.Revoked, error) {
	if req.DryRun {
		return signer.previewRevocation(ctx, req)
	}
	res, err := signer.revoke(ctx, req)
	if err != nil || req.Key != "" {
		return res, err
	}
	if err := signer.addEffects(ctx, &res, req); err != nil {
		signer.log.Warn("cannot list the other tags of a revoked image", "err", err)
	}
	return res, nil
}

func (signer *Signer) revoke(ctx context.Context, req api.RevokeRequest) (api.Revoked, error) {
	w, err := signer.withdrawalFor(ctx, req)
	if err != nil {
		return api.Revoked{}, err
	}
	if w == nil {
		return signer.revokeOwn(ctx, req)
	}
	res, err := signer.withdraw(ctx, *w, req.Way)
	if _, attested := (imageFinder{Signer: signer}).attestedDigest(req.Target); attested && err == nil && !req.Propose {
		req.LastValid = 0 // it referred to the former member's log
		_, err = signer.revokeOwn(ctx, req)
	}
	return res, err
}

func (signer *Signer) revokeOwn(ctx context.Context, req api.RevokeRequest) (api.Revoked, error) {
	st, err := signer.revocation(req)
	if err != nil {
		return api.Revoked{}, err
	}
	said, err := signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		released, err := signer.lastReleased(ctx, st)
		if err != nil {
			return 0, false, err
		}
		if released <= st.LastValid {
			return 0, false, fmt.Errorf("%w: nothing about %s comes after entry %d", api.ErrBadRequest, st, st.LastValid)
		}
		earlier, isRevoked, err := signer.isRevoked(st, released)
		if err == nil && !isRevoked {
			err = signer.checkLastValid(ctx, st, earlier)
		}
		return earlier, isRevoked, err
	})
	return api.Revoked{What: st.String(), Author: said.Author, Entry: said.Entry, Existed: said.Existed, Proposal: said.Proposal}, err
}

// checkLastValid refuses st if it would revoke a release that it means to spare. A log's state joins all revocations of
// a tag into one range, which includes the releases between them. earlier is the tag's last revocation, or 0.
func (signer *Signer) checkLastValid(ctx context.Context, st *ledger.Revoke, earlier uint64) error {
	if st.Tag == "" || earlier == 0 || st.LastValid <= earlier {
		return nil
	}
	return signer.deps.Ledger.EntriesOf(ctx, signer.deps.Me.ID, earlier, func(e *ledger.Entry) error {
		if r := e.Release; r == nil || e.Index > st.LastValid || r.Repo != st.Repo || r.Tag != st.Tag {
			return nil
		}
		return fmt.Errorf("%w: entry %d has revoked %s before, so another revocation would also end entry %d; "+
			"revoke the bad images by digest, or leave out --last-valid", api.ErrBadRequest, earlier, st, e.Index)
	})
}

// revocation builds the unsigned revocation for req.
func (signer *Signer) revocation(req api.RevokeRequest) (*ledger.Revoke, error) {
	st := &ledger.Revoke{Reason: req.Reason, LastValid: req.LastValid}
	if req.Key != "" {
		if req.Target != "" {
			return nil, fmt.Errorf("%w: revoke an image or a key, not both", api.ErrBadRequest)
		}
		var err error
		if st.Key, err = signer.ownKey(req.Key); err == nil {
			err = signer.checkKeyRevocable(st.Key)
		}
		return st, err
	}
	if d, ok := image.MeantDigest(req.Target); ok {
		st.Digest = d
		return st, nil
	}
	if d, ok := (imageFinder{Signer: signer}).attestedDigest(req.Target); ok {
		st.Digest = d
		return st, nil
	}
	t, err := signer.deps.Catalog.ParseTarget(req.Target)
	switch {
	case err != nil:
		return nil, err
	case t.Magnet != nil:
		return nil, fmt.Errorf("%w: revoke a tag or a digest, not a magnet link", api.ErrBadRequest)
	case t.Author != signer.deps.Me.ID:
		return nil, fmt.Errorf("%w: %s", api.ErrNotYours, req.Target)
	case t.Ref.Digest != "" && t.Ref.Tag != "":
		return nil, fmt.Errorf("%w: revoke a tag or a digest, not both: %s", api.ErrBadRequest, req.Target)
	case t.Ref.Digest != "":
		st.Digest = t.Ref.Digest
	default:
		st.Repo, st.Tag = t.Ref.Repo, t.Ref.Tag
	}
	return st, nil
}

// attestedDigest returns the digest in HOST/REPO@DIGEST or AUTHOR/REPO@DIGEST. ok is true only if this author has
// signed, attested or shared that image.
func (i imageFinder) attestedDigest(name string) (d digest.Digest, ok bool) {
	_, text, pinned := strings.Cut(name, "@")
	if d, ok = image.MeantDigest(text); !pinned || !ok {
		return "", false
	}
	said, err := statementsAbout(i.Signer, d)
	return d, err == nil && len(said) > 0
}

// ownKey expands a fingerprint prefix, which must match exactly one current or former key of this author.
func (signer *Signer) ownKey(prefix string) (string, error) {
	if len(prefix) < 8 {
		return "", fmt.Errorf("%w: at least 8 digits of the key's fingerprint are needed", api.ErrBadRequest)
	}
	found := ""
	sets, err := signer.deps.Ledger.KeySets(signer.deps.Me.ID)
	if err != nil {
		return "", err
	}
	for _, set := range sets {
		for _, k := range set.Keys {
			f := k.Fingerprint()
			if strings.HasPrefix(f, prefix) && found != "" && found != f {
				return "", fmt.Errorf("%w: several keys begin with %s", api.ErrBadRequest, prefix)
			}
			if strings.HasPrefix(f, prefix) {
				found = f
			}
		}
	}
	if found == "" {
		return "", fmt.Errorf("%w: no key of yours begins with %s", api.ErrNotFound, prefix)
	}
	return found, nil
}

// checkKeyRevocable returns an error if revoking the key would leave fewer keys than the signing threshold.
func (signer *Signer) checkKeyRevocable(fingerprint string) error {
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err != nil {
		return err
	}
	inUse := slices.ContainsFunc(keys.Keys, func(k ledger.PublicKey) bool { return k.Fingerprint() == fingerprint })
	if inUse && len(keys.Keys) <= keys.Threshold {
		return fmt.Errorf("%w: too few keys would be left; rotate or recover instead", api.ErrBadRequest)
	}
	return nil
}

// lastReleased returns the index of this author's last log entry that releases, signs or shares the tag or digest that
// st revokes, or ErrNotFound. If st revokes a key, it returns the log's size.
func (signer *Signer) lastReleased(ctx context.Context, st *ledger.Revoke) (uint64, error) {
	never := fmt.Errorf("%w: you have not released %s", api.ErrNotFound, st)
	if st.Key != "" {
		head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
		return head.Size, err // a key can be revoked without voiding any entry
	}
	if st.Digest == "" {
		rec, err := signer.deps.Catalog.Resolve(ctx, signer.deps.Me.ID, st.Repo, st.Tag)
		if api.IsNotFound(err) {
			return 0, never
		}
		return rec.Index, err
	}
	places, err := signer.deps.Store.ReleasesOfDigest(st.Digest)
	if err != nil {
		return 0, err
	}
	last := uint64(0)
	for _, at := range places {
		if at.Author == signer.deps.Me.ID {
			last = max(last, at.Index)
		}
	}
	said, err := statementsAbout(signer, st.Digest)
	if err != nil {
		return 0, err
	}
	for _, at := range said {
		last = max(last, at.Index)
	}
	if last == 0 {
		return 0, never
	}
	return last, nil
}

// statementsAbout returns the positions of this author's signatures, attestations and shares of d.
func statementsAbout(x *Signer, d digest.Digest) ([]store.EntryAt, error) {
	said, err := x.deps.Store.About(string(d), x.deps.Me.ID)
	shared, serr := x.deps.Store.Shares(string(d), x.deps.Me.ID, 1)
	return append(said, shared...), errors.Join(err, serr)
}

// isRevoked reports whether this node's log already has a revocation that makes st redundant, and returns its index.
// For a tag, the revocation must come after released, the index of the tag's last release.
func (signer *Signer) isRevoked(st *ledger.Revoke, released uint64) (entry uint64, is bool, err error) {
	key := "revoked/digest/" + string(st.Digest) // key format of the log state in package ledger
	switch {
	case st.Key != "":
		key = stateRevokedKey + st.Key
	case st.Digest == "":
		key = "revoked/tag/" + st.Repo + ":" + st.Tag
	}
	value, err := signer.deps.Store.Ledgers().State(signer.deps.Me.ID, key)
	if errors.Is(err, ledger.ErrNotFound) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	var v struct{ Index, LastValid uint64 }
	if err := json.Unmarshal(value, &v); err != nil {
		return 0, false, fmt.Errorf("reading the state of the log: %w", err)
	}
	return v.Index, v.LastValid <= st.LastValid && (st.Tag == "" || v.Index > released), nil
}
