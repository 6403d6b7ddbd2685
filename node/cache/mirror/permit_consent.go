package mirror

import (
	"context"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// consentKey is the database key prefix of consents. A consent records that a registry let a client's login read a
// layer.
//
// After an early start, the node downloads the layers itself, and the client never asks for them. So nobody renews the
// client's token, and a restart of the node loses its login. The node therefore saves the registry's consent, without
// the login, in the bucket store.Upstream:
//
//	consent/HOST/REPO@sha256:…   -> when the registry let a client's login read this layer
//
// For [site.Config.LoginValid], a consent stands in for that login's permit. Only the downloads of mounted layers use
// it, and their bytes get the origin that the login would have given them.
const consentKey = "consent/"

func consentKeyOf(ref upstream.Ref) string {
	return consentKey + ref.Repository() + "@" + ref.Digest.String()
}

// saveConsent saves a consent, the record that the registry has let a client's login read the layer ref. It does
// nothing unless there is a permit, and t says that the layer needs a client's own login.
func (p *Puller) saveConsent(ref upstream.Ref, t site.Terms, permit *site.Permit) error {
	if permit == nil || t.Expected.Scope != access.ClientLogin {
		return nil
	}
	now := []byte(p.deps.Clock.Now().UTC().Format(time.RFC3339Nano))
	err := p.deps.Store.Upstream().Update(func(tx kv.Txn) error { return tx.Set(consentKeyOf(ref), now) })
	return api.SpaceError(err)
}

// consentPermit returns a permit for members, made from the saved record that the registry has let a client's login
// read the layer ref. It returns nil if there is no such consent, or if it has expired.
func (p *Puller) consentPermit(ref upstream.Ref) *site.Permit {
	var saved permit
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		b, err := tx.Get(consentKeyOf(ref))
		if err == nil {
			saved.at, err = decodePermit(b)
		}
		return err
	})
	age := p.permitAge(saved)
	if err != nil || age >= p.deps.Site.LoginValid() {
		return nil
	}
	return site.NewPermit(ref.Name(), ref.Digest, age, consentOrigin(ref))
}

func consentOrigin(ref upstream.Ref) access.Origin {
	return access.Origin{Source: access.FromRegistry, Scope: access.ClientLogin, Repository: ref.Repository()}
}

// findConsent looks up the consent for layer d of repository name, the saved record that the registry has let a
// client's login read it. It returns a request to download the layer with that consent, and the permit for members. The
// permit is nil if there is no valid consent, or if the user's settings, such as the blocklist, no longer allow the
// download.
func (p *Puller) findConsent(who access.Requester, name string, d digest.Digest) (blobRequest, *site.Permit) {
	ref, err := upstream.ParseRef(name + "@" + d.String())
	desc, isListed := p.deps.Pulled.Find(name, d)
	if err != nil || !isListed || who.Role != access.Local || p.deps.Pulled.CheckBlocked(name, d) != nil ||
		p.deps.Registries == nil || p.deps.Registries.IsPrivate(ref) {
		return blobRequest{}, nil
	}
	return blobRequest{puller: p, who: who.WithApproval(), ref: ref, desc: desc, hasConsent: true}, p.consentPermit(ref)
}

// terms returns what package site needs to ask neighbours for q's blob: the origin that the blob will probably get, and
// how to get a permit if it is private.
func (q blobRequest) terms() site.Terms {
	t := q.puller.termsFor(q.who, q.ref, q.desc)
	if q.hasConsent {
		t.Expected = consentOrigin(q.ref)
		t.Authorize = func(context.Context, bool, site.Scope) (*site.Permit, bool) {
			permit := q.puller.consentPermit(q.ref)
			return permit, permit != nil
		}
	}
	return t
}

// MembersWithMounted returns some members that have layer d, which an early start has mounted. It does not ask the
// registry again if [Puller.MembersWith] has saved a consent, the record that a client's login may read the layer. A
// consent does not say whose login it was for, so never use this method to answer a client's request.
func (p *Puller) MembersWithMounted(
	ctx context.Context, who access.Requester, name string, d digest.Digest,
) ([]peer.ID, error) {
	if _, permit := p.findConsent(who, name, d); permit != nil && !p.deps.Site.HasSentOtherPermit(d, permit) {
		return p.deps.Site.HoldersOf(ctx, name, d, permit), nil
	}
	return p.MembersWith(ctx, who, name, d)
}

// CacheMounted downloads layer d, which an early start has mounted, and returns once the node has its own copy. A
// consent, the saved record that a client's login may read the layer, replaces that login. It is deleted once the layer
// is on the disk. Without a consent, this is an ordinary download for who.
func (p *Puller) CacheMounted(ctx context.Context, who access.Requester, name string, d digest.Digest) error {
	q, permit := p.findConsent(who, name, d)
	if permit == nil {
		return p.CacheBlob(ctx, who, name, d)
	}
	_ = p.deps.Layers.Restore(ctx, d) // the download finds the copy from containerd, or makes its own
	task, leave, err := p.layers.Join(consentKeyOf(q.ref)+who.Identity().Key(),
		func() *layerDownload {
			l := &layerDownload{blobRequest: q}
			l.background.Store(transfers.IsBackground(ctx))
			return l
		},
		func(ctx context.Context, task *transfers.Task[*layerDownload]) error { return task.Value.run(ctx) })
	if err != nil {
		return err
	}
	defer leave()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-task.Done:
	}
	if err = task.Err; err == nil {
		// Sync the layer before its consent is deleted. If a crash lost it then, it could not be downloaded again.
		err = p.deps.Blobs.Sync(d)
	}
	if err == nil {
		_ = p.deps.Store.Upstream().Update(func(tx kv.Txn) error { return tx.Delete(consentKeyOf(q.ref)) }) // or it expires
	}
	return err
}

// OpenMounted opens a range of the mounted layer d, which the download of [Puller.CacheMounted] then fetches first. The
// bytes are unverified. It relies on a saved record that some client's login may read the layer, so it must not answer
// a client's request.
func (p *Puller) OpenMounted(
	ctx context.Context, who access.Requester, name string, d digest.Digest, want blobfetch.Urgent,
) (io.ReadCloser, error) {
	if err := p.deps.Pulled.CheckBlocked(name, d); err != nil {
		return nil, err
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	desc, isListed := p.deps.Pulled.Find(name, d)
	if err != nil || !isListed {
		return nil, api.ErrNotFound
	}
	if q, permit := p.findConsent(who, name, d); permit != nil {
		who = q.who
	}
	check := p.readCheck(ctx, who, ref, desc)
	check.Stored = p.ownRead(d).Stored // the mount service gets all of that file
	return p.deps.Transfers.OpenUrgent(ctx, d, desc.Size, want, check), nil
}
