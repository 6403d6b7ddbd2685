package registry

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
)

// cosign reads the manifest under its tag, adds or replaces a layer, and pushes the result. Other machines may do that
// at the same time. So the tag's record names the manifest that was read, as the ancestor for a three-way merge.

// maxTagReads limits the remembered reads. A push without one only adds layers.
const maxTagReads = 4096

// editWindow is how long a client may take between its read and its push.
const editWindow = time.Minute

// A tagRead is the oldest manifest that a tagClient may still be editing, with the time of its latest read.
type tagRead struct {
	digest digest.Digest
	at     time.Time
}

// A tagClient is a client that reads one of cosign's tags.
type tagClient struct{ host, agent, name, tag string }

func tagClientOf(x *requestState, tag string) tagClient {
	host, _, _ := net.SplitHostPort(x.req.RemoteAddr) // "" for a unix socket
	return tagClient{host, clip(x.req.UserAgent()), x.repo.name, tag}
}

// subjectOf returns the digest after which a referrers tag or one of cosign's is named.
func subjectOf(tag string) digest.Digest {
	name, _, _ := strings.Cut(tag, ".")
	return digest.Digest(strings.Replace(name, "-", ":", 1))
}

// signedBy returns the digest of the subject, if tag is one of cosign's.
func signedBy(tag string) (subject string, ok bool) {
	d := subjectOf(tag)
	return d.String(), strings.Contains(tag, ".") && image.IsBesideTag(tag) && d.Validate() == nil
}

// recordRead remembers that the client gets the manifest d for tag, or none if d is "". HEAD does not count, because
// clients send it after their edit. Two processes of one machine look alike, so a recent earlier read stays.
func (r *Registry) recordRead(x *requestState, tag string, d digest.Digest) {
	if _, ok := signedBy(tag); !ok || x.repo.owner != ownMine || x.req.Method != http.MethodGet {
		return
	}
	if earlier, ok := r.tagReads.Get(tagClientOf(x, tag)); ok && time.Since(earlier.at) < editWindow {
		d = earlier.digest
	}
	r.tagReads.Set(tagClientOf(x, tag), tagRead{d, time.Now()})
}

// ancestorAfter returns the ancestor of the tag t once p has moved it.
func (t tagRecord) ancestorAfter(p push) digest.Digest {
	isRetry := p.digest == t.Digest && !t.isPublished()
	if isRetry || p.read == t.Digest { // unpublished edits add up
		return t.Ancestor
	}
	return p.read
}

func (t tagRecord) isPublished() bool { return t.Ancestor != "" && t.Ancestor == t.Digest }

// markPublished records that a release has the changes of the manifest d, unless tag has moved on.
func (s *repoStore) markPublished(name, tag string, d digest.Digest) error {
	return s.writes.update(func(tx kv.Txn) error {
		var t tagRecord
		if _, err := load(tx, tagKey(name, tag), &t); err != nil || t.Digest != d {
			return err
		}
		t.Ancestor = d
		return save(tx, tagKey(name, tag), t)
	})
}

// newerRelease returns the release of one of cosign's tags, if it has superseded what was pushed here and is available.
func (r *Registry) newerRelease(x *requestState, ref reference) (_ manifestInfo, ok bool) {
	if _, ok := signedBy(ref.tag); !ok || x.repo.owner != ownMine {
		return manifestInfo{}, false
	}
	var t tagRecord
	err := r.repositories.bucket.View(func(tx kv.Txn) error {
		_, err := load(tx, tagKey(x.repo.name, ref.tag), &t)
		return err
	})
	if err != nil || !t.isPublished() {
		return manifestInfo{}, false
	}
	m, err := r.pull(x, ref)
	return m, err == nil && m.digest != t.Digest
}

func isCosign(req *http.Request) bool { return strings.HasPrefix(req.UserAgent(), "cosign/") }

// isCopyProbe reports whether cosign copy asks if a referrers tag is free, to push the image itself there. In other
// registries with the referrers API, it is free or holds that image.
func isCopyProbe(x *requestState, tag string) bool {
	return x.req.Method == http.MethodHead && isCosign(x.req) && image.IsBesideTag(tag) && !strings.Contains(tag, ".")
}

// copyProbeTimeout limits the wait for a released image's manifest. Without it, cosign just uploads the image.
const copyProbeTimeout = 2 * time.Second

// answerCopyProbe returns the image that ref's tag is named after, if it is released here, so that cosign skips it.
func (r *Registry) answerCopyProbe(x *requestState, ref reference) (manifestInfo, opener, error) {
	req := x.req
	ctx, cancel := context.WithTimeout(req.Context(), copyProbeTimeout)
	defer cancel()
	x.req = req.WithContext(ctx)
	defer func() { x.req = req }()
	subject := reference{digest: subjectOf(ref.tag)}
	if isHere, _ := r.isReleasedHere(x, x.repo.name+"@"+subject.digest.String(), subject); isHere {
		if m, err := r.pull(x, subject); err == nil {
			return m, func() (io.ReadCloser, error) { return r.openPulled(x, m.digest) }, nil
		}
	}
	return manifestInfo{}, nil, r.unknownManifest(x.repo, ref)
}
