package mirror

import (
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/relay"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A memoryStore is the buffer of a memoryDownload as package blobfetch sees it. Its Demand adds whether the client
// downloads the blob in several parts at once. The request itself does not show that: containerd asks for each part
// with an open-ended range, and hangs up at the part's end. Its first request therefore looks like one for the whole
// blob.
type memoryStore struct {
	*relay.Relay
	request blobRequest
}

// Demand sets IsSplit while the same pull is also downloading a part of the blob that begins after its first byte.
func (s memoryStore) Demand() blobfetch.Demand {
	d := s.Relay.Demand()
	d.IsSplit = s.request.puller.laterParts.has(s.request)
	return d
}

// A partCounter counts, for each pull and blob, the memoryDownloads that begin after the first byte. Its zero value is
// ready for concurrent use.
type partCounter struct {
	mu      sync.Mutex
	running map[partKey]int
}

type partKey struct {
	pull *transfers.TrackedPull
	blob digest.Digest
}

func (c *partCounter) add(q blobRequest, delta int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == nil {
		c.running = map[partKey]int{}
	}
	key := partKey{q.pull, q.desc.Digest}
	c.running[key] += delta
	if c.running[key] == 0 {
		delete(c.running, key)
	}
}

func (c *partCounter) has(q blobRequest) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running[partKey{q.pull, q.desc.Digest}] > 0
}
