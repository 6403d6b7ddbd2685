package mirror

import (
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// An old mark is an origin by which an earlier version has opened a blob to outsiders, perhaps wrongly (see package
// access). To recheck it, the node asks the mark's repository for the blob, without a login and without passed-on
// mirrors. That takes a HEAD request for a document, and at most one byte of any other blob, so Docker Hub counts no
// pull. A sample would show no more, because the blob was open before.
//
// A broken registry may refuse everything, which looks like a private image. So after a refusal, the node asks for a
// control: a blob of the same kind that has passed its recheck. If that fails too, the mark stays. A cache may have only
// private images, though. Without a control, the refusal therefore closes the blob, but is doubted and repeated later.

const (
	// recheckTimeout limits the request of a recheck.
	recheckTimeout = 10 * time.Second
	// recheckOutage is how long a recheck's timeout or rate limit counts as an outage of its registry.
	recheckOutage = time.Minute
)

// RecheckBlobs rechecks the old marks of stored blobs at once, for a caller that is about to vouch for their origins.
// It leaves out the registries that are in an outage.
func (p *Puller) RecheckBlobs(ctx context.Context, blobs []digest.Digest) {
	for _, d := range blobs {
		for _, o := range p.origins.Of(d) {
			if o.IsOldMark() {
				_ = p.recheck(ctx, d, o) // the mark stays
			}
		}
	}
}

// recheck confirms or refuses an old mark of blob d. After an error, the mark stays. Concurrent callers share one
// request, which continues if ctx ends.
func (p *Puller) recheck(ctx context.Context, d digest.Digest, mark access.Origin) error {
	ref, err := upstream.ParseRef(mark.Repository + "@" + d.String())
	switch {
	case err != nil:
		return err
	case p.deps.Registries == nil:
		return api.ErrOffline
	case p.isInKnownOutage(mark.Host()):
		return api.ErrRegistryUnreachable
	}
	return p.awaitProof(ctx, "recheck "+ref.String(), func(ctx context.Context) error {
		if !p.origins.Current(d, mark).IsOldMark() {
			return nil
		}
		return p.settle(ctx, ref, mark)
	})
}

// settle asks for the blob ref.Digest, and confirms or refuses its mark. After an error, nothing has changed.
func (p *Puller) settle(ctx context.Context, ref upstream.Ref, mark access.Origin) error {
	key := controlKey{mark.Host(), accessKind(p.describe(ref.Digest))}
	err := p.askAnonymously(ctx, ref, key.kind)
	control, hasControl := p.controls.Get(key)
	switch {
	case err == nil:
		p.addOrigin(ref.Digest, mark.WithoutCheck())
		p.controls.Set(key, ref)
	case !p.isRefusal(ctx, ref, err):
		return err
	case !hasControl:
		p.refuse(ref.Digest, mark, false)
		p.doubt(ref, mark)
		return nil
	default:
		if err := p.askAnonymously(ctx, control, key.kind); err != nil {
			return err
		}
		p.refuse(ref.Digest, mark, true)
	}
	p.doubts.Delete(ref)
	return nil
}

// A controlKey is a registry, with the kind of blob that it is asked for.
type controlKey struct {
	host string
	kind access.Kind
}

// isInKnownOutage reports whether a registry is failing for pulls, or has just left a recheck unanswered.
func (p *Puller) isInKnownOutage(host string) bool {
	return p.failedRechecks.Active(host, time.Now()) || p.deps.Tags.IsFailing(upstream.Ref{Host: host})
}

// askAnonymously returns nil if ref's registry itself offers the blob ref.Digest without a login.
//
// A 404 may hide a private repository, or mean that a public one has deleted the image. In that case, the cache may be
// the only copy for other machines. So the repository's list of tags then decides.
func (p *Puller) askAnonymously(ctx context.Context, ref upstream.Ref, kind access.Kind) error {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), recheckTimeout)
	defer cancel()
	anonymous := access.As(access.Guest).Identity()
	_, _, err := p.deps.Client.Check(ctx, anonymous, ref, kind)
	if errors.Is(err, api.ErrRegistryNotFound) {
		_, _, err = p.deps.Registries.As(anonymous, nil).Tags(ctx, ref, url.Values{"n": {"1"}})
	}
	if err == nil || response.HostOf(err).IsStorage { // a redirect to storage is the registry's consent
		return nil
	}
	if isTimeout(err) || errors.Is(err, api.ErrRegistryRateLimited) { // other failures cost a pull no time
		p.failedRechecks.Set(access.HostOf(ref), time.Now().Add(recheckOutage))
	}
	return api.UpstreamError(err)
}

func isTimeout(err error) bool {
	late, ok := errors.AsType[net.Error](err)
	return ok && late.Timeout()
}

// describe returns a descriptor of blob d, which has a media type only if d is a stored document. Its size is 0 if d is
// not stored.
func (p *Puller) describe(d digest.Digest) image.Descriptor {
	size, _ := p.deps.Layers.Stat(d)
	if size <= image.MaxManifest {
		b, readErr := p.deps.Content.ReadBlob(d, image.MaxManifest)
		if doc, err := describeDocument(d, b); errors.Join(readErr, err) == nil {
			return doc
		}
	}
	return image.Descriptor{Digest: d, Size: size}
}

// isRefusal reports whether err, the result of a recheck, is a refusal by ref's registry, and not by a proxy. The
// resolver cannot judge a rejected token, because the tags that it believes to be public may rest on old marks too.
func (p *Puller) isRefusal(ctx context.Context, ref upstream.Ref, err error) bool {
	return access.IsRefusal(err) && (response.Of(err).RejectsToken() || p.deps.Tags.IsDecision(ctx, ref, err))
}

// refuse closes blob d, whose old mark the registry has refused.
//
// A layer has the origin of the first repository from which it was pulled, so a public image may depend on a private
// one's mark. An image that waits for its own recheck therefore inherits the mark. Any other image must prove the
// layer, because anybody can list a private layer in a new public manifest.
func (p *Puller) refuse(d digest.Digest, mark access.Origin, isFinal bool) {
	blob := p.describe(d)
	var others []pulledManifest
	if p.origins.Current(d, mark).IsOldMark() { // not when a doubted refusal is repeated
		p.log.Info("a registry refuses a blob that was marked as public; other machines no longer get it",
			"repository", mark.Repository, "digest", d)
	}
	if !pulled.IsDocument(blob) {
		others = p.otherManifestsWith(d, mark)
	}
	for _, m := range others {
		isOldImage := slices.ContainsFunc(p.origins.Of(m.Digest), func(o access.Origin) bool {
			return o.IsOldMark() && o.Repository == m.ref.Repository()
		})
		if isOldImage {
			inherited := mark
			inherited.Repository = m.ref.Repository()
			p.addOrigin(d, inherited)
		}
	}
	if err := p.origins.Refuse(d, mark, isFinal); err != nil {
		p.log.Warn("cannot save that a cached image is private; it will be checked again after a restart", "err", err)
	}
	for _, m := range others {
		if slices.ContainsFunc(p.origins.Of(m.Digest), access.Origin.IsChecked) {
			p.ProveInBackground("shared "+access.WithDigest(m.ref, d).String(), func(ctx context.Context) error {
				return p.proveOnce(ctx, access.As(access.Guest), m.ref, blob)
			})
		}
	}
}

// A pulledManifest is a manifest that was pulled from ref's repository.
type pulledManifest struct {
	image.Descriptor
	ref upstream.Ref
}

// otherManifestsWith returns the manifests of other repositories, whose layer or config d outsiders get thanks to mark.
func (p *Puller) otherManifestsWith(d digest.Digest, mark access.Origin) (all []pulledManifest) {
	names, _ := p.deps.Pulled.NamesWith(d) // an outsider's pull proves the layer too
	for _, name := range names {
		ref, err := upstream.ParseRef(name)
		isOther := err == nil && ref.Repository() != mark.Repository
		if isOther && access.Decide(access.As(access.Served), ref.Repository(), mark) == access.Allow {
			for _, m := range p.deps.Pulled.ManifestsWith(name, d) {
				all = append(all, pulledManifest{m, ref})
			}
		}
	}
	return all
}
