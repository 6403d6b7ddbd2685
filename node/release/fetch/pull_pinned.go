package fetch

import (
	"context"
	"errors"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A pin keeps HOST/REPO:TAG available while HOST is down. If an author has claimed HOST, gossip can move the tag to a
// release that the node never downloads. So a pull falls back to the pinned release while nobody sends the new one.

// A movedPin is a pinned tag whose current release is not stored here.
type movedPin struct {
	target          authorlog.Target // the tag, under the repository's current owner
	current, pinned *Candidate
}

// PinnedInOutage returns the earlier, pinned release that a pull of target gets if nobody sends the current one, or "".
// It reads only the stored logs.
func (f *Fetcher) PinnedInOutage(ctx context.Context, target string) digest.Digest {
	t, err := f.deps.Catalog.ParseTarget(target)
	if err != nil {
		return ""
	}
	pin, ok := f.findMovedPin(ctx, t)
	if !ok {
		return ""
	}
	return pin.pinned.Release.Image.Digest
}

// findMovedPin returns the newest valid release that is pinned as the tag t, if the tag has moved on. A tag whose
// current release is revoked or blocked has none.
func (f *Fetcher) findMovedPin(ctx context.Context, t authorlog.Target) (_ movedPin, ok bool) {
	if !t.IsByTag() || !f.hasDomain(t.Author) {
		return movedPin{}, false
	}
	moved, err := f.deps.Catalog.FollowMoves(t)
	if err != nil {
		return movedPin{}, false
	}
	var roots []digest.Digest
	for _, author := range slices.Compact([]ledger.AuthorID{t.Author, moved.Author}) {
		roots = append(roots, f.deps.PinnedAs(string(author)+"/"+t.Ref.Repo+":"+t.Ref.Tag)...)
	}
	if len(roots) == 0 {
		return movedPin{}, false
	}
	pin := movedPin{target: moved}
	pin.current, _, _ = f.findLocal(ctx, moved) // the ordinary pull reports errors
	if pin.current == nil || f.isStored(pin.current) {
		return movedPin{}, false
	}
	for _, root := range roots {
		moved.Ref.Digest = root
		c, _, _ := f.findLocal(ctx, moved)
		// A release under another tag may stand in for a revoked one, but only in a pull by digest.
		isUsable := c != nil && c.Release.Tag == t.Ref.Tag && f.isStored(c)
		if isUsable && (pin.pinned == nil || c.proved.Index > pin.pinned.proved.Index) {
			pin.pinned = c
		}
	}
	return pin, pin.pinned != nil
}

// hasDomain reports whether a verified domain names the releases of author.
func (f *Fetcher) hasDomain(author ledger.AuthorID) bool {
	return slices.ContainsFunc(f.deps.Catalog.Claims().NamesOf(author), func(name api.Name) bool {
		return nameproof.KindOf(name.Name) == nameproof.Domain && !name.Registry
	})
}

// isStored reports whether all or some platforms of c are stored.
func (f *Fetcher) isStored(c *Candidate) bool {
	ih, err := infohashOf(c.Release)
	if err != nil {
		return false
	}
	_, ok := f.deps.Inventory.Get(ih)
	return ok
}

// pullOrFallBack pulls t, or its pinned release if the tag has moved to one that nobody sends.
func (f *Fetcher) pullOrFallBack(
	ctx context.Context, req transfers.PullRequest, t authorlog.Target, o *transfers.TrackedPull,
) (got transfers.Pulled, err error) {
	if pin, ok := f.findMovedPin(ctx, t); ok && f.lacksSource(ctx, pin.target, pin.current) {
		// A revocation or another release may have arrived during the wait.
		after, ok := f.findMovedPin(ctx, t)
		if ok && after.current.Release.Infohash == pin.current.Release.Infohash {
			t.Ref.Digest = after.pinned.Release.Image.Digest
			got.MovedTo = after.current.Release.Image.Digest.String()
		}
	}
	got.Root, err = f.pullLatest(ctx, req, t, o)
	return got, err
}

var errNoSource = errors.New("no peer or server sends the release")

// lacksSource reports whether no peer, host or keeper sends the torrent map of c in time. It asks even if the map and
// the manifests are stored, because those do not show that the layers would arrive.
func (f *Fetcher) lacksSource(ctx context.Context, t authorlog.Target, c *Candidate) bool {
	want := c.Release.Torrents
	ih, err := infohashOf(c.Release)
	if err != nil || want.Size > peers.MaxDirectBlob {
		return false // the ordinary pull refuses such a release
	}
	timeout := f.deps.Transfers.PullConfig.Soon
	if f.deps.Catalog.Outdated(c.Author) == "" { // no outage is known
		timeout *= 2
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errNoSource)
	defer cancel()
	const onlyCached = true
	err = f.download(ctx, t, c, ih, onlyCached, transfers.Reporter(nil), func(ctx context.Context, dl *download) error {
		dl.mayOverflow = true
		return dl.fetchSmallUnless(ctx, want.Digest, want.Size, func() bool { return false })
	})
	isTimeout := err != nil && errors.Is(context.Cause(ctx), errNoSource)
	return isTimeout || errors.Is(err, api.ErrOffline) || errors.Is(err, api.ErrPaused)
}
