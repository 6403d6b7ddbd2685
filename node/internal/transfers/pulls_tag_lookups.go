package transfers

import (
	"time"

	"github.com/opencontainers/go-digest"
)

// maxTagLookups bounds the looks remembered.
const maxTagLookups = 256

// tagLookup is that a client asked what a tag is. Docker and containerd do that first, and then pull by the
// digest that they were told.
type tagLookup struct {
	at     time.Time
	client clientID
	repo   string
	name   string // with the tag
	digest digest.Digest
}

// RecordTagLookup notes what a client was told of a tag.
func (p *PullList) RecordTagLookup(req PullRequest, repo string, got digest.Digest) {
	if targetDigest(req.Target) != "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tagLookups = append(p.tagLookups, tagLookup{p.now(), clientOf(req.Client, req.From), repo, req.Target, got})
	p.tagLookups = p.tagLookups[max(0, len(p.tagLookups)-maxTagLookups):]
}

// lookedUpTag is the tag by which a client came to a digest, or the target as it is. The caller holds mu.
func (p *PullList) lookedUpTag(who clientID, repo, target string, now time.Time) string {
	d := targetDigest(target)
	for i := len(p.tagLookups) - 1; i >= 0 && d != ""; i-- {
		if l := p.tagLookups[i]; l.digest == d && l.client == who && l.repo == repo && now.Sub(l.at) <= samePullWindow {
			return l.name
		}
	}
	return target
}
