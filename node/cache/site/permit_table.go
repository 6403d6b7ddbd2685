package site

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// maxPermittedBlobs limits the blobs for which this node remembers the permits that it has sent.
const maxPermittedBlobs = 10_000

// A peerPermit is a member's word that a repository lets it read a blob.
type peerPermit struct {
	repository string
	blob       digest.Digest
	until      time.Time
}

// A permitTable holds the permits that this node has received and sent.
type permitTable struct {
	sending transfers.KeyedMutex // by peer and permit

	mu       sync.Mutex
	received map[peer.ID][]peerPermit
	sent     map[peer.ID]map[string]time.Time              // when each permit last went to each peer
	byBlob   *lru.LRU[digest.Digest, map[string]time.Time] // until when members honour each repository's permit
}

func newPermitTable() *permitTable {
	return &permitTable{
		received: map[peer.ID][]peerPermit{},
		sent:     map[peer.ID]map[string]time.Time{},
		byBlob:   lru.New[digest.Digest, map[string]time.Time](maxPermittedBlobs),
	}
}

// add records p's permit, in place of an older one for the same blob and repository.
func (t *permitTable) add(p peer.ID, a peerPermit) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := slices.DeleteFunc(t.received[p], func(old peerPermit) bool {
		return (old.blob == a.blob && old.repository == a.repository) || time.Now().After(old.until)
	})
	t.received[p] = append(all[max(0, len(all)+1-maxPermitsPerPeer):], a)
}

// of returns p's valid permits for blob d.
func (t *permitTable) of(p peer.ID, d digest.Digest) (valid []peerPermit) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range t.received[p] {
		if a.blob == d && time.Now().Before(a.until) {
			valid = append(valid, a)
		}
	}
	return valid
}

// removePeer forgets the permits of p, which has disconnected.
func (t *permitTable) removePeer(p peer.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.received, p)
	delete(t.sent, p)
}

// markSent reports whether offer, identified by key, should be sent to p now, and if so records it as sent.
func (t *permitTable) markSent(p peer.ID, key string, offer *Permit) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if at, ok := t.sent[p][key]; ok && now.Sub(at) < permitResendInterval {
		return false
	}
	if len(t.sent[p]) == 0 || len(t.sent[p]) >= maxPermitsPerPeer {
		t.sent[p] = map[string]time.Time{}
	}
	t.sent[p][key] = now

	repositories, ok := t.byBlob.Get(offer.message.Digest)
	if !ok {
		repositories = map[string]time.Time{}
		t.byBlob.Set(offer.message.Digest, repositories)
	}
	maps.DeleteFunc(repositories, func(_ string, until time.Time) bool { return now.After(until) })
	repositories[offer.origin.Repository] = now.Add(permitOfferTTL + PeerPermitTTL)
	return true
}

func (t *permitTable) unmarkSent(p peer.ID, key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.sent[p], key)
}

// hasSentOther reports whether members may send blob d because of a permit that says more than own, which may be nil.
func (t *permitTable) hasSentOther(d digest.Digest, own *Permit) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	repositories, _ := t.byBlob.Get(d)
	for repository, until := range repositories {
		if time.Now().Before(until) && (own == nil || repository != own.origin.Repository) {
			return true
		}
	}
	return false
}

// hasEverSent reports whether this node remembers sending any permit for blob d.
func (t *permitTable) hasEverSent(d digest.Digest) bool {
	_, ok := t.byBlob.Get(d)
	return ok
}
