package publish

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// The local registry calls the methods in this file while a client waits for its push. So they read only the local log,
// and hash nothing.

// ReleasedAs returns the digest of the image that is released under tag in the repository name, such as "me/app". It
// returns "" if the tag has no valid release.
func (p *Publisher) ReleasedAs(ctx context.Context, name, tag string) (digest.Digest, error) {
	ref, err := p.ownRef(name + ":" + tag)
	if err != nil {
		return "", err
	}
	e, err := p.validRelease(ctx, ref)
	if err != nil || e == nil {
		return "", err
	}
	return e.Release.Image.Digest, nil
}

// CheckRelease returns an error if the image root can never be released in the repository name: its digest is revoked,
// the author has retired, or the repository was transferred. Temporary failures, such as an unreachable keeper, are
// left to [Publisher.Publish].
func (p *Publisher) CheckRelease(_ context.Context, name string, root digest.Digest) error {
	ref, err := p.ownRef(name)
	if err != nil {
		return err
	}
	me := p.deps.Me.ID
	head, err := p.deps.Ledger.Head(me)
	if err != nil {
		return nil //nolint:nilerr // an author of several people may have no log yet
	}
	// Ask whether the digest is revoked. Ledger.Stands takes no releases, so pass it an endorsement of the digest as
	// the log's next entry. Only a revocation of the digest would make that invalid.
	why, err := p.deps.Ledger.Stands(&ledger.Entry{Author: me, Index: head.Size, Statement: &ledger.Endorse{Digest: root}})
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
