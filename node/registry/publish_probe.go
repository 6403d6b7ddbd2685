package registry

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/kv"
)

// Many clients begin a push with a HEAD request, the probe, and skip the push if that finds their manifest. In a
// repository that publishes on push, a probe must therefore not find what was only pushed, or it could never be
// published. But containerd begins a pull with HEAD too, and that must find it.

// probingClients are the user agents that accept every media type in their probes. Their pulls use GET.
var probingClients = []string{"go-containerregistry", "regclient"}

// isPushProbe reports whether the HEAD request req precedes a push. A client that pushes knows its manifest's media
// type, and accepts only that. One that pulls must accept images and indexes alike.
func isPushProbe(req *http.Request) bool {
	accepted := strings.Join(req.Header.Values("Accept"), ",")
	isProbingClient := slices.ContainsFunc(probingClients, func(name string) bool {
		return strings.Contains(req.UserAgent(), name)
	})
	return strings.Count(accepted, "application/") == 1 || isProbingClient
}

// findForClient is findManifest, except for HEAD requests to a repository that publishes on push.
func (r *Registry) findForClient(x *requestState, ref reference) (manifestInfo, opener, error) {
	if x.req.Method != http.MethodHead || x.repo.owner != ownMine {
		return r.findManifest(x, ref)
	}
	publishes, err := r.publishesOnPush(x.repo)
	switch {
	case err != nil:
		return manifestInfo{}, nil, err
	case publishes && r.awaits(x.repo):
		return r.findIfReleased(x, ref)
	case publishes && ref.tag != "" && isPushProbe(x.req):
		return r.findIfQueued(x, ref)
	}
	return r.findManifest(x, ref)
}

// findIfReleased answers HEAD where pushes wait. A probe finds a tag or referrer only if its release is valid and
// available. Every failure becomes 404, because clients give up their push after any other status.
func (r *Registry) findIfReleased(x *requestState, ref reference) (manifestInfo, opener, error) {
	req := x.req
	ctx, cancel := context.WithTimeout(req.Context(), maxSilence)
	defer cancel()
	x.req = req.WithContext(ctx)
	defer func() { x.req = req }()
	m, open, err := r.findManifest(x, ref)
	isPushed := err == nil && !m.Time.IsZero()
	mayBeProbe := isPushProbe(req)
	if ref.tag == "" {
		mayBeProbe = m.Subject != "" // oras probes for a referrer just as it resolves one
	}
	released := m
	if isPushed && mayBeProbe && !isBuildCache(m, open) {
		released, err = r.pull(x, ref)
	}
	if err != nil || released.digest != m.digest {
		return manifestInfo{}, nil, noManifest(ref.String())
	}
	return m, open, nil
}

// findIfQueued answers a probe for a tag where pushes are queued. It finds a pushed tag only if that is published or
// will be. It reads only local records.
func (r *Registry) findIfQueued(x *requestState, ref reference) (manifestInfo, opener, error) {
	m, open, err := r.findManifest(x, ref)
	if err != nil || m.Time.IsZero() || image.IsBesideTag(ref.tag) { // signatures are published with their image
		return m, open, err
	}
	ctx, name := x.req.Context(), x.repo.name
	queued, err := r.repositories.queuedAs(name, ref.tag) // first, because it leaves the queue after its release
	if err != nil {
		return m, nil, err
	}
	if queued == m.digest && r.Releases.CheckRelease(ctx, name, m.digest) == nil {
		return m, open, nil
	}
	released, err := r.Releases.ReleasedAs(ctx, name, ref.tag)
	if err == nil && released != m.digest && !isBuildCache(m, open) {
		err = noManifest(ref.String())
	}
	return m, open, err
}

// queuedAs returns the digest that waits to be published under a tag, or "".
func (s *repoStore) queuedAs(name, tag string) (digest.Digest, error) {
	var p pendingRecord
	err := s.bucket.View(func(tx kv.Txn) error {
		_, err := load(tx, pendingKey(name, tag), &p)
		return err
	})
	return p.Digest, err
}

// seeksPlatform reports whether to look for the unknown digest d in the repository's released indexes. A job lacks
// those, and a gateway may have evicted them. The search costs a request for each index, which pushes must not pay for
// their probes. oras and cosign ask for their subject with the same request as for their own manifest. So the keeper is
// first asked whether it has d at all, and in a job only before the first upload.
func (r *Registry) seeksPlatform(x *requestState, d digest.Digest) (bool, error) {
	if x.req.Method != http.MethodHead {
		return true, nil
	}
	if isPushProbe(x.req) && !isCosign(x.req) {
		return false, nil
	}
	uploads, err := r.repositories.listAfter(linkKey(x.repo.name, ""))("", 1)
	isJobPushing := len(uploads) > 0 && !x.repo.isGateway
	if err != nil || isJobPushing {
		return false, err
	}
	return r.Releases.KeeperHas(x.req.Context(), d), nil
}

func isBuildCache(m manifestInfo, open opener) bool {
	b, _ := readDocument(m, open) // parsing fails too
	doc, err := image.Parse(m.MediaType, b)
	return err == nil && image.IsBuildCache(doc)
}
