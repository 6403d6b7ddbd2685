package registry

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Many clients begin a push with a HEAD request, the probe, and skip the push if that finds their manifest. In a
// repository that publishes on push, an image that was only pushed could then never be published. But containerd begins
// a pull with HEAD too, and scripts use it to avoid overwriting a tag.
//
// Where pushes wait for their release, an unpublished push has failed, so a probe does not find it. Where pushes are
// queued, it is an ordinary tag. A probe finds that tag, but containerd's is not told its digest.

// probingClients are the user agents that accept every media type in their probes. Their pulls use GET.
var probingClients = []string{"go-containerregistry", "regclient"}

// acceptsOneType reports whether req accepts a single media type. A client that pushes knows its manifest's media type,
// and accepts only that. One that pulls must accept images and indexes alike.
func acceptsOneType(req *http.Request) bool {
	return strings.Count(strings.Join(req.Header.Values("Accept"), ","), "application/") == 1
}

// isContainerdProbe reports whether req accepts one manifest type and */*, as containerd's HEAD before a push does.
func isContainerdProbe(req *http.Request) bool {
	return acceptsOneType(req) && strings.Contains(strings.Join(req.Header.Values("Accept"), ","), "*/*")
}

// isPushProbe reports whether the HEAD request req may precede a push.
func isPushProbe(req *http.Request) bool {
	isProbingClient := slices.ContainsFunc(probingClients, func(name string) bool {
		return strings.Contains(req.UserAgent(), name)
	})
	return acceptsOneType(req) || isProbingClient
}

// findForClient is findManifest, except for HEAD requests to this author's repositories. hidesDigest says that the
// response must not name the manifest's digest.
func (r *Registry) findForClient(x *requestState, ref reference) (m manifestInfo, open opener, hidesDigest bool, err error) {
	if x.req.Method != http.MethodHead || x.repo.owner != ownMine {
		m, open, err = r.findManifest(x, ref)
		return m, open, false, err
	}
	publishes, err := r.publishesOnPush(x.repo)
	if err != nil {
		return manifestInfo{}, nil, false, err
	}
	if publishes && r.awaits(x.repo) {
		m, open, err = r.findIfReleased(x, ref)
		return m, open, false, err
	}
	m, open, err = r.findManifest(x, ref)
	// Clients give up a push after any status but 404, and only containerd's pulls can be told from probes.
	isPull := usesContainerd(x.req) && !acceptsOneType(x.req)
	if errors.Is(err, api.ErrRejected) && !isPull {
		err = noManifest(ref.String())
	}
	if err == nil && publishes && ref.tag != "" && isContainerdProbe(x.req) {
		hidesDigest, err = r.isOnlyPushed(x, ref.tag, m, open)
	}
	return m, open, hidesDigest, err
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

// isOnlyPushed reports whether the manifest m was pushed as tag, and is neither a valid release nor queued to become
// one. It reads only local records.
func (r *Registry) isOnlyPushed(x *requestState, tag string, m manifestInfo, open opener) (bool, error) {
	if m.Time.IsZero() || image.IsBesideTag(tag) { // signatures are published with their image
		return false, nil
	}
	ctx, name := x.req.Context(), x.repo.name
	queued, err := r.repositories.queuedAs(name, tag) // first, because it leaves the queue after its release
	if err != nil {
		return false, err
	}
	released, isValid, err := r.Releases.ReleasedAs(ctx, name, tag)
	switch {
	case err != nil, released == m.digest && isValid:
		return false, err
	case queued == m.digest:
		return r.Releases.CheckRelease(ctx, name, m.digest) != nil, nil
	}
	return !isBuildCache(m, open), nil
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
