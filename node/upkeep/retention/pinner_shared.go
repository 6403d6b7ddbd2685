package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// NormalizeName returns the canonical form of an image name that the user entered. A name without a slash, such as
// postgres:17, refers to Docker Hub. A name such as grafana/loki:3 could start with a mistyped author, so it refers to
// Docker Hub only if someone shares that image with peers.
func (pn *Pinner) NormalizeName(target string) string {
	name := pn.deps.Catalog.Normalize(target)
	if pn.deps.Puller.IsThirdParty(name) {
		return name
	}
	if ref, sharers := pn.sharedAs(target); len(sharers) > 0 || (ref.Host != "" && !strings.Contains(name, "/")) {
		return ref.String()
	}
	return name
}

// sharedAs parses name as an image of another registry, and returns the authors who share that image with peers. ref
// is zero if name does not refer to another registry.
func (pn *Pinner) sharedAs(name string) (ref upstream.Ref, sharers []authorlog.Sharer) {
	ref, ok, err := pn.deps.Shares.ParseUpstreamRef(name)
	if err != nil || !ok {
		return upstream.Ref{}, nil
	}
	sharers, _, err = pn.deps.Shares.Of(cmp.Or(string(ref.Digest), ref.String()))
	if err != nil {
		pn.log.Debug("cannot look up an image's sharers", "ref", ref, "err", err)
	}
	return ref, sharers
}

// pinThirdParty pins an image of another registry. It uses the copy that authors share in the peer-to-peer network if
// that matches the registry's image, or if the registry does not deliver it.
func (pn *Pinner) pinThirdParty(
	ctx context.Context, rec pinRecord, req api.PinRequest, report func(api.Progress),
) (pinRecord, error) {
	ref, err := upstream.ParseRef(req.Target)
	if err != nil {
		return rec, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	rec.nameAs(ref)
	got, err := pn.pinUpstream(ctx, ref, rec, req, report)
	isRefused := errors.Is(err, api.ErrRejected) || errors.Is(err, api.ErrUnchecked) // which holds for a shared copy too
	if err == nil || isRefused || ctx.Err() != nil || rec.platforms != nil {
		return got, err
	}
	if ref.Digest != "" && got.Digest == "" { // the repository may lack it, so pulls would refuse the pinned image
		return got, err
	}
	resolved := got.Digest != "" && !req.NoFetch
	// The registry has said which image the tag points to now. Accept a shared copy only of that image, and not of one
	// that the tag pointed to earlier.
	if resolved {
		req.Target = ref.Name() + "@" + got.Digest.String()
		_, sharers := pn.sharedAs(req.Target)
		isNamed := len(sharers) > 0 && sharers[0].Trusted
		if !isNamed && !pn.deps.Puller.UsesStrangers(ref, err) {
			return got, err
		}
	}
	if shared, ok, serr := pn.pinShared(ctx, rec, req, report); ok && (serr == nil || !resolved) {
		return shared, serr
	}
	return got, err
}

// pinUpstream fills in rec for the image that the registry has as ref, and downloads it. Once ref is resolved, the
// result has a digest, even with an error.
func (pn *Pinner) pinUpstream(
	ctx context.Context, ref upstream.Ref, rec pinRecord, req api.PinRequest, report func(api.Progress),
) (pinRecord, error) {
	ctx, report, stop := withStallTimeout(ctx, req.Timeout, report)
	defer stop()
	root, err := pn.resolveUpstream(ctx, ref, req.NoFetch)
	if err != nil {
		return rec, cmp.Or(context.Cause(ctx), err)
	}
	defer pn.deps.Blobs.NewLease().AddImage(root).Release()
	rec.Digest = root
	name, sharers := pn.sharedAs(req.Target)
	if here, ok := pn.findLocalShared(rec, name, sharers); ok && here.Digest == root && rec.platforms == nil {
		return here, pn.deps.Pulls.CheckOwner(ctx, ref, root)
	}
	if rec, err = pn.completePin(ctx, ref, rec, req.NoFetch, report); err != nil {
		return rec, cmp.Or(context.Cause(ctx), err)
	}
	return rec, pn.checkPlatform(ctx, root, req.Platform)
}

// pinShared fills in rec for the copy of another registry's image that authors share with peers. It downloads that
// copy unless req.NoFetch is set. ok is false if nobody shares the image, or if it is not stored and may not be
// downloaded.
func (pn *Pinner) pinShared(
	ctx context.Context, rec pinRecord, req api.PinRequest, report func(api.Progress),
) (_ pinRecord, ok bool, err error) {
	ref, sharers := pn.sharedAs(req.Target)
	if len(sharers) == 0 {
		return rec, false, nil
	}
	if here, ok := pn.findLocalShared(rec, ref, sharers); ok {
		return here, true, pn.deps.Pulls.CheckOwner(ctx, ref, here.Digest)
	}
	if req.NoFetch {
		return rec, false, nil
	}
	rec, err = pn.pinFetched(ctx, rec, api.PinRequest{Target: ref.String(), Timeout: req.Timeout}, report)
	return rec, true, err
}

// findLocalShared finds the stored copy of another registry's image that authors share in the peer-to-peer network. If
// the user trusts some of those authors, the others are ignored. It finds nothing if the authors disagree on the
// image.
func (pn *Pinner) findLocalShared(
	rec pinRecord, ref upstream.Ref, sharers []authorlog.Sharer,
) (here pinRecord, ok bool) {
	var root digest.Digest
	for _, s := range sharers {
		if s.Trusted != sharers[0].Trusted {
			break
		}
		ih, err := metainfo.ParseInfohash(s.Infohash)
		if err != nil || s.Registry+"/"+s.Repo != ref.Name() {
			continue
		}
		hold, held := pn.deps.Inventory.Use(ih, pn.deps.Clock.Now())
		if !held && !s.Trusted {
			continue // ignore untrusted claims about images that are not stored
		}
		if root != "" && root != s.Root().Digest {
			return rec, false
		}
		root = s.Root().Digest
		if held && !ok {
			here, ok = rec, true
			here.Digest, here.Infohash, here.Name, here.Size = s.Image.Digest, s.Infohash, s.Name(), hold.Map.Size
		}
	}
	return here, ok
}
