package site

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// MaxPermitResponse is the maximum size, in bytes, of a peer's response to a permit. A permit is a node's claim
	// that a registry lets it read a private image.
	MaxPermitResponse = 64
	// PeerPermitTTL is how long this node honours a site member's permit, its claim that a registry lets it read a
	// private image. After that the member must send the permit again.
	PeerPermitTTL = 10 * time.Minute
	// permitResendInterval is the minimum time before the same permit is sent to the same peer again. A permit is a
	// node's claim that a registry lets it read a private image.
	permitResendInterval = time.Minute
	// permitOfferTTL is how long after its check a permit may be sent.
	permitOfferTTL = 30 * time.Second
	// maxPermitsPerPeer limits the permits (claims of access to a private image) that are remembered for each site
	// member.
	maxPermitsPerPeer = 256
)

// permitMessage tells a site member that the registry lets the sender read a blob. Unknown fields are ignored, for
// compatibility between versions.
type permitMessage struct {
	Name   string        `json:"name"`   // the blob's repository, as HOST/REPO
	Digest digest.Digest `json:"digest"` // of a layer, config, manifest or index
	Age    int64         `json:"age"`    // milliseconds since the registry granted access
	// Blob is always true. It tells the receiver that the permit does not cover the blobs that a manifest lists.
	Blob bool `json:"blob,omitempty"`
}

func decodePermitMessage(b []byte) (q permitMessage, ref upstream.Ref, err error) {
	if err := json.Unmarshal(b, &q); err != nil {
		return q, ref, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if err := image.CheckDigest(q.Digest); err != nil || q.Age < 0 || q.Age > int64(MaxLoginValid/time.Millisecond) {
		return q, ref, fmt.Errorf("%w: invalid permit", api.ErrMalformed)
	}
	if ref, err = upstream.ParseRef(q.Name + "@" + q.Digest.String()); err != nil {
		return q, ref, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return q, ref, nil
}

// A Permit is a permit that this node sends to each member before it asks that member for a private blob.
type Permit struct {
	message permitMessage
	origin  access.Origin // what the blob would get from the registry itself
	checked time.Time
	// IsOnlyListed means that the registry has served a manifest that lists the blob, but no byte of it.
	IsOnlyListed bool
	// confirm is set if the permit serves only to find sources. See [Permit.Pending].
	confirm func(context.Context) *Permit
}

// NewPermit returns the permit for blob d of repository name, which the registry gave age ago. origin is what the blob
// would get from the registry itself.
func NewPermit(name string, d digest.Digest, age time.Duration, origin access.Origin) *Permit {
	message := permitMessage{Name: name, Digest: d, Age: age.Milliseconds(), Blob: true}
	return &Permit{message: message, origin: origin, checked: time.Now()}
}

// HasSentOtherPermit reports whether members may send blob d because of a permit that says more than own, which may be nil.
func (s *Site) HasSentOtherPermit(d digest.Digest, own *Permit) bool {
	return s.permits.hasSentOther(d, own)
}

// Pending returns a copy of o that needs confirm, which runs at most once. A confirmation costs some mirrors a copy of
// the layer, so it waits until a member has the bytes.
func (o Permit) Pending(confirm func(context.Context) *Permit) *Permit {
	var once sync.Once
	var result *Permit
	o.confirm = func(ctx context.Context) *Permit {
		once.Do(func() { result = confirm(ctx) })
		return result
	}
	return &o
}

// Confirmed returns the permit under which a member's bytes may be accepted, or nil. o may be nil.
func (o *Permit) Confirmed(ctx context.Context) *Permit {
	if o == nil || o.confirm == nil {
		return o
	}
	return o.confirm(ctx)
}

// sendPermit sends offer, which may be nil, to p and waits for the response. It does nothing if p is not a member, or
// got the same permit recently.
func (s *Site) sendPermit(ctx context.Context, p peer.ID, offer *Permit) {
	if offer == nil || !s.IsMember(p) || time.Since(offer.checked) > permitOfferTTL {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	a := offer.message
	key := a.Name + "@" + a.Digest.String()
	unlock, err := s.permits.sending.Lock(ctx, string(p)+key) // requests for other layers must not overtake the permit
	if err != nil {
		return
	}
	defer unlock()
	if !s.permits.markSent(p, key, offer) {
		return
	}
	a.Age += time.Since(offer.checked).Milliseconds()
	if _, err := s.deps.Net.Request(ctx, p, peers.OpPermit, peers.Encode(a)); err != nil {
		s.permits.unmarkSent(p, key)
		s.log.Debug("cannot send a permit to a site member", "peer", p, "name", a.Name, "err", err)
	}
}

// HandlePermit receives a permit from a node of this node's site. A permit is a node's claim that a registry lets it
// read a private image. The sender may then download the blob that it names from this node.
func (s *Site) HandlePermit(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, ref, err := decodePermitMessage(req)
	if err != nil {
		return nil, err
	}
	left := max(s.cfg.LoginValid, permitResendInterval) - time.Duration(q.Age)*time.Millisecond // a fresh permit is always valid
	if !s.HasSecret() || !s.IsMember(from) || left <= 0 {
		return nil, api.ErrNotFound
	}
	s.permits.add(from, peerPermit{
		repository: ref.Repository(),
		blob:       q.Digest,
		until:      time.Now().Add(min(left, PeerPermitTTL)),
	})
	return peers.Encode(struct{}{}), nil
}
