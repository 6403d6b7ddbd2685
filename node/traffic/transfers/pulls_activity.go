package transfers

import (
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// An Activity sums up what clients have done with one image.
type Activity struct {
	Last      time.Time // of the last request; zero if there was none
	IsRunning bool
	HasFailed bool                   // the newest pull has failed, or its client has left
	Read      map[digest.Digest]bool // the layers and configs that were requested
}

// ActivityOf returns what the client with this user agent has done with the given manifests and indexes of repo. Pulls
// that ended before since do not count.
func (p *PullList) ActivityOf(agent, repo string, documents []digest.Digest, since time.Time) Activity {
	p.mu.Lock()
	defer p.mu.Unlock()
	a, agent := Activity{Read: map[digest.Digest]bool{}}, clientOf(agent, "").agent
	for _, o := range p.list {
		if o.repo != repo || o.Client != agent || (o.State != api.PullRunning && o.last.Before(since)) ||
			!slices.Contains(documents, digest.Digest(o.Digest)) {
			continue
		}
		a.Last, a.IsRunning = later(a.Last, o.last), a.IsRunning || o.State == api.PullRunning
		a.HasFailed = o.State == api.PullFailed
		for d := range o.progress.blobs {
			a.Read[d] = true
		}
	}
	return a
}
