package publish

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// The local registry calls the methods in this file while a client waits for its push. So they read only the local log,
// and hash nothing.

// ReleasedAs returns the digest of the image that was last released under tag in the repository name, such as "me/app",
// or "". isValid is false if there is no such release, or if it is revoked.
func (p *Publisher) ReleasedAs(ctx context.Context, name, tag string) (_ digest.Digest, isValid bool, _ error) {
	ref, err := p.ownRef(name + ":" + tag)
	if err != nil {
		return "", false, err
	}
	all, err := p.deps.Catalog.Releases(ctx, authorlog.Target{Author: p.deps.Me.ID, Ref: ref})
	if err != nil || len(all) == 0 {
		return "", false, err
	}
	return all[0].Digest, all[0].Revoked == "", nil
}

// CheckRelease returns an error if the image root can never be released in the repository name: its digest is revoked,
// the author has retired, or the repository was transferred. Temporary failures, such as an unreachable keeper, are
// left to [Publisher.Publish].
func (p *Publisher) CheckRelease(_ context.Context, name string, root digest.Digest) error {
	ref, err := p.ownRef(name)
	if err != nil {
		return err
	}
	if _, err := p.deps.Ledger.Head(p.deps.Me.ID); err != nil {
		return nil //nolint:nilerr // an author of several people may have no log yet
	}
	why, err := p.deps.Ledger.DigestRevocation(p.deps.Me.ID, root)
	if err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf("%w: %s: %s", ledger.ErrRevoked, root, why)
	}
	return p.checkOwned(ref)
}

// checkOwned returns an error if the author has retired, or has given ref's repository away.
func (p *Publisher) checkOwned(ref image.Ref) error {
	isRetired, err := p.deps.Signer.IsRetired(p.deps.Me.ID)
	if err != nil {
		return err
	}
	if isRetired {
		return ledger.ErrRetired
	}
	o, err := p.deps.Ledger.Ownership(p.deps.Me.ID, ref.Repo)
	if o.Transferred != "" {
		return fmt.Errorf("%w: %s was transferred to %s in entry %d", ledger.ErrTransferred, ref.Repo, o.Transferred, o.Index)
	}
	return err
}
