package transfers

import (
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
)

// LeaseTimeout is how long an unfinished pull keeps its lease without a request. Clients do not say when they are done,
// and skip the layers that they have.
const LeaseTimeout = samePullWindow

// LeasedImages returns the roots of the images that clients are pulling. A pull runs during its requests and downloads.
// Between them, it runs until the client has read a whole platform, or has been silent for timeout.
func (p *PullList) LeasedImages(timeout time.Duration) (roots []digest.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	for _, o := range p.list {
		if o.Digest == "" || o.restored {
			continue
		}
		mayContinue := o.Client != SelfClient && now.Sub(o.last).Abs() < timeout
		if o.Active > 0 || o.progress.requests > 0 || (mayContinue && !p.isFinished(o)) {
			roots = append(roots, digest.Digest(o.Digest))
		}
	}
	return roots
}

// isFinished reports whether o's client has read blobs, and all of each manifest that it began. The caller holds mu.
func (p *PullList) isFinished(o *TrackedPull) bool {
	if p.listingOf == nil || len(o.progress.blobs) == 0 || len(o.progress.incomplete) > 0 {
		return false
	}
	read, finished := map[uint32]bool{}, map[uint32]bool{}
	for d := range o.progress.blobs {
		read[checksum(d)] = true
	}
	root, _ := p.listingOf(digest.Digest(o.Digest))
	for _, d := range append([]digest.Digest{digest.Digest(o.Digest)}, root.manifests...) {
		if l, _ := p.listingOf(d); !slices.ContainsFunc(l.parts, func(part uint32) bool { return !read[part] }) {
			for _, part := range l.parts {
				finished[part] = true
			}
		}
	}
	return len(finished) == len(read)
}

// Identify returns the user agent of o's client, and the root of the image that it pulls.
func (p *PullList) Identify(o *TrackedPull) (agent string, root digest.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return o.Client, digest.Digest(o.Digest)
}
