package mirror

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// MaxPermitResponse is the maximum size, in bytes, of a peer's response to a permit. A permit is a node's claim
	// that a registry lets it read a private image.
	MaxPermitResponse = 64
	// maxPermitDocument is the size, in bytes, of the largest manifest that is sent to peers along with a permit. A
	// permit is a node's claim that a registry lets it read a private image.
	maxPermitDocument = 45_000
	// peerPermitTTL is how long this node honours a site member's permit, its claim that a registry lets it read a
	// private image. After that the member must send the permit again.
	peerPermitTTL = 10 * time.Minute
	// permitResendInterval is the minimum time before the same permit is sent to the same peer again. A permit is a
	// node's claim that a registry lets it read a private image.
	permitResendInterval = time.Minute
	// permitOfferTTL is how long after its check a permit may be sent.
	permitOfferTTL = 30 * time.Second
	// maxPermitsPerPeer limits the permits (claims of access to a private image) that are remembered for each site
	// member.
	maxPermitsPerPeer = 256
)

// permitMessage tells a site member that the registry lets the sender read an image. Unknown fields are ignored, for
// compatibility between versions.
type permitMessage struct {
	Name     string        `json:"name"`               // the image's repository, as HOST/REPO
	Digest   digest.Digest `json:"digest"`             // digest of the manifest or index
	Document []byte        `json:"document,omitempty"` // the manifest or index, if it is small enough
	Age      int64         `json:"age"`                // milliseconds since the registry granted access
	Blob     bool          `json:"blob,omitempty"`     // Digest is a single layer or config instead
}

// A peerPermit is a site member's claim that a registry lets it read a manifest or index. The member may then download
// that image's blobs from this node, if this node got them from the same registry.
type peerPermit struct {
	host  string
	root  digest.Digest
	blobs map[digest.Digest]bool
	until time.Time
}

func decodePermitMessage(b []byte) (q permitMessage, ref upstream.Ref, named []digest.Digest, err error) {
	if err := json.Unmarshal(b, &q); err != nil {
		return q, ref, nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if err := image.CheckDigest(q.Digest); err != nil || q.Age < 0 || q.Age > int64(MaxLoginValid/time.Millisecond) {
		return q, ref, nil, fmt.Errorf("%w: invalid permit", errdefs.ErrMalformed)
	}
	if ref, err = upstream.ParseRef(q.Name + "@" + q.Digest.String()); err != nil {
		return q, ref, nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if len(q.Document) > 0 {
		if q.Digest.Algorithm().FromBytes(q.Document) != q.Digest {
			return q, ref, nil, fmt.Errorf("%w: the permit's manifest does not match its digest", errdefs.ErrMalformed)
		}
		named, err = blobsIn(q.Document)
	}
	return q, ref, named, err
}

// blobsIn returns the digests that the manifest or index b references.
func blobsIn(b []byte) (all []digest.Digest, err error) {
	doc, err := image.Parse("", b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if doc.Config != nil {
		all = append(all, doc.Config.Digest)
	}
	for _, d := range slices.Concat(doc.Manifests, doc.Layers) {
		all = append(all, d.Digest)
	}
	return all, nil
}

// A permitOffer is a permit that this node sends to each member before it asks that member for a private blob.
type permitOffer struct {
	message permitMessage
	checked time.Time
}

// sendPermit sends offer, which may be nil, to p and waits for the response. It does nothing if p is not a member, or
// got the same permit recently.
func (s *Site) sendPermit(ctx context.Context, p peer.ID, offer *permitOffer) {
	if offer == nil || !s.IsMember(p) || time.Since(offer.checked) > permitOfferTTL {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	a := offer.message
	key := a.Name + "@" + a.Digest.String()
	unlock, err := s.private.sending.Lock(ctx, string(p)+key) // requests for other layers must not overtake the permit
	if err != nil {
		return
	}
	defer unlock()
	if !s.private.markSent(p, key) {
		return
	}
	a.Age += time.Since(offer.checked).Milliseconds()
	if _, err := s.deps.Net.Request(ctx, p, peers.OpPermit, peers.Encode(a)); err != nil {
		s.private.unmarkSent(p, key)
		s.log.Debug("cannot send a permit to a site member", "peer", p, "name", a.Name, "err", err)
	}
}

// HandlePermit receives a permit from a node of this node's site. A site is a group of nodes that share a secret. A
// permit is a node's claim that a registry lets it read a private image. The sender may then download that image's
// blobs from this node.
func (s *Site) HandlePermit(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, ref, named, err := decodePermitMessage(req)
	if err != nil {
		return nil, err
	}
	left := max(s.cfg.LoginValid, permitResendInterval) - time.Duration(q.Age)*time.Millisecond // a fresh permit is always valid
	if !s.HasSecret() || !s.IsMember(from) || left <= 0 {
		return nil, errdefs.ErrNotFound
	}
	if len(q.Document) == 0 && !q.Blob {
		if b, err := s.deps.Seeder.ReadBlob(q.Digest, image.MaxManifest); err == nil {
			named, _ = blobsIn(b) // an invalid manifest lists no blobs
		}
	}
	a := peerPermit{host: hostOf(ref), root: q.Digest, blobs: map[digest.Digest]bool{q.Digest: true}, until: time.Now().Add(min(left, peerPermitTTL))}
	for _, d := range named {
		a.blobs[d] = true
	}
	s.private.addPermit(from, a)
	return peers.Encode(struct{}{}), nil
}

// addPermit records a, peer p's claim that a registry lets it read a private image. It replaces p's older claim for
// the same manifest and registry.
func (b *privateBlobs) addPermit(p peer.ID, a peerPermit) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	b.lazyInit()
	all := slices.DeleteFunc(b.peerPermits[p], func(old peerPermit) bool {
		return old.root == a.root && old.host == a.host || now.After(old.until)
	})
	if len(all) >= maxPermitsPerPeer {
		all = all[1:]
	}
	b.peerPermits[p] = append(all, a)
}

// removePeer forgets the permits sent to and received from peer p, which has disconnected. A permit is a node's claim
// that a registry lets it read a private image.
func (b *privateBlobs) removePeer(p peer.ID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.peerPermits, p)
	delete(b.sentPermits, p)
}

// markSent rate-limits the sending of permits (claims of access to a private image). It reports whether the permit
// identified by key should be sent to peer p now, and if so records it as sent.
func (b *privateBlobs) markSent(p peer.ID, key string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lazyInit()
	now := time.Now()
	if at, ok := b.sentPermits[p][key]; ok && now.Sub(at) < permitResendInterval {
		return false
	}
	if len(b.sentPermits[p]) == 0 || len(b.sentPermits[p]) >= maxPermitsPerPeer {
		b.sentPermits[p] = map[string]time.Time{}
	}
	b.sentPermits[p][key] = now
	return true
}

func (b *privateBlobs) unmarkSent(p peer.ID, key string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.sentPermits[p], key)
}

// hasPermit reports whether site member p has a valid permit for blob d, that is, a recent claim that a registry lets
// p read it. That registry must be one from which this node got d, or downloadHost, from which it is downloading d
// now.
func (s *Site) hasPermit(p peer.ID, d digest.Digest, downloadHost string) bool {
	if !s.HasSecret() || !s.IsMember(p) {
		return false
	}
	b := &s.private
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	return slices.ContainsFunc(b.peerPermits[p], func(a peerPermit) bool {
		return a.blobs[d] && now.Before(a.until) && (a.host == downloadHost || slices.Contains(b.hosts[d], a.host))
	})
}
