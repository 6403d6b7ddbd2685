package transfers

import (
	"slices"
	"time"

	"github.com/opencontainers/go-digest"
)

// maxTagLookups limits how many recent tag lookups a PullList remembers.
const maxTagLookups = 256

// A tagLookup records that a client resolved a tag. Docker and containerd resolve the tag first, then pull by digest.
type tagLookup struct {
	at     time.Time
	client clientID
	repo   string
	name   string // the requested name, including its tag or digest
	digest digest.Digest
}

// RecordTagLookup records that a client's HEAD request for a tag or digest resolved to got.
func (p *PullList) RecordTagLookup(req PullRequest, repo string, got digest.Digest) {
	p.recordServed(req.Target, got, storesImages(req.Client))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tagLookups = append(p.tagLookups, tagLookup{p.now(), clientOf(req.Client, req.From), repo, req.Target, got})
	p.tagLookups = p.tagLookups[max(0, len(p.tagLookups)-maxTagLookups):]
}

// lookedUpTag returns the name to display for a pull of target by digest. If client who recently resolved a tag of
// repo to that digest, it returns the name with that tag, and otherwise target. The caller holds mu.
func (p *PullList) lookedUpTag(who clientID, repo, target string, now time.Time) string {
	d := targetDigest(target)
	for i := len(p.tagLookups) - 1; i >= 0 && d != ""; i-- {
		if l := p.tagLookups[i]; l.digest == d && targetDigest(l.name) == "" && l.matches(who, repo, now) {
			return l.name
		}
	}
	return target
}

func (l tagLookup) matches(who clientID, repo string, now time.Time) bool {
	return l.client == who && l.repo == repo && now.Sub(l.at) <= samePullWindow
}

// beginFromLookup starts tracking a pull when a client requests blob d without having downloaded a manifest. A client
// that has the manifests cached only sends a HEAD request for the tag first. It returns nil if the client sent no such
// request recently.
func (p *PullList) beginFromLookup(who clientID, repo string, d digest.Digest) *TrackedPull {
	p.mu.Lock()
	defer p.mu.Unlock()
	if o := p.pickByBlob(p.clientPulls(who, repo), d); o != nil {
		return o // begun by a concurrent read
	}
	now := p.now().UTC()
	for _, l := range slices.Backward(p.tagLookups) {
		if l.matches(who, repo, now) && (p.imageHasBlob == nil || p.imageHasBlob(l.digest, d)) {
			o := p.add(PullRequest{Target: l.name, Client: who.agent, From: who.machine}, repo, now)
			o.Digest = l.digest.String()
			return o
		}
	}
	return nil
}
