package p2p

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Judgement is the result of validating a gossip message.
type Judgement int

const (
	Accept Judgement = iota // deliver and forward
	Ignore                  // drop without penalty
	Reject                  // drop and penalize the sender
)

// gossipHandlers are the application's callbacks for a topic.
type gossipHandlers struct {
	validate func(ctx context.Context, from peer.ID, data []byte) Judgement
	receive  func(ctx context.Context, from peer.ID, data []byte)
}

// gossip holds the network's two pubsub topics: one for entries of author logs, and one for proofs of an author's
// misbehaviour. Proofs have their own topic so that a flood of entries cannot delay them.
type gossip struct {
	gossipTopic // the topic of ledger entries
	evidence    gossipTopic
	stop        context.CancelFunc
	score       atomic.Pointer[func(peer.ID) float64]
	// graylisted is the number of peers whose messages were being ignored at the last score inspection.
	graylisted atomic.Int64
}

// inspectInterval is how often peer scores are sampled for statistics.
const inspectInterval = time.Second

func (g *gossip) inspect(scores map[peer.ID]float64) {
	n := int64(0)
	for _, s := range scores {
		if s < graylistThreshold {
			n++
		}
	}
	g.graylisted.Store(n)
}

// gossipTopic is a joined pubsub topic with its subscription and handlers.
type gossipTopic struct {
	self     peer.ID
	max      int // maximum message size in bytes
	topic    *pubsub.Topic
	messages *pubsub.Subscription
	handlers atomic.Pointer[gossipHandlers]
	stats    gossipCounters
}

const (
	gossipQueue          = 1024 // queue length in messages; the default of 32 drops some under load
	maxGossipValidations = 256  // most gossip messages that are validated at once
	validateTimeout      = 10 * time.Second
	rpcOverhead          = 64 << 10 // extra bytes allowed in a pubsub RPC for topic names and control messages
)

// newGossip starts gossipsub on h and joins the network's topics, whose names start with prefix. site is the number of
// peers that may share an IP address without a score penalty.
func newGossip(h host.Host, prefix string, site int) (_ *gossip, err error) {
	entries, evidence := prefix+"/ledger/1", prefix+"/evidence/1"
	ctx, stop := context.WithCancel(context.Background())
	g := &gossip{stop: stop}
	defer func() {
		if err != nil {
			stop()
		}
	}()
	ps, err := pubsub.NewGossipSub(ctx, lengthGuardHost{h},
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign),
		pubsub.WithNoAuthor(),
		pubsub.WithMessageIdFn(messageID),
		pubsub.WithFloodPublish(true), // own messages go to all peers: they are few
		pubsub.WithGossipSubParams(gossipParams()),
		pubsub.WithMaxMessageSize(max(MaxGossip, MaxEvidence)+rpcOverhead),
		pubsub.WithPeerOutboundQueueSize(gossipQueue),
		pubsub.WithValidateQueueSize(gossipQueue),
		pubsub.WithSubscriptionFilter(pubsub.WrapLimitSubscriptionFilter(
			pubsub.NewAllowlistSubscriptionFilter(entries, evidence), 16)),
		pubsub.WithPeerScore(scoreParams(g.appScore, site, entries, evidence), scoreThresholds()),
		pubsub.WithPeerScoreInspect(g.inspect, inspectInterval),
		pubsub.WithLogger(slog.New(slog.DiscardHandler)),
	)
	if err != nil {
		return nil, err
	}
	if err := g.gossipTopic.open(ps, h.ID(), entries, MaxGossip); err != nil {
		return nil, err
	}
	if err := g.evidence.open(ps, h.ID(), evidence, MaxEvidence); err != nil {
		return nil, err
	}
	return g, nil
}

func (c *gossipTopic) open(ps *pubsub.PubSub, self peer.ID, topic string, max int) (err error) {
	c.self, c.max = self, max
	if err := ps.RegisterTopicValidator(topic, c.check,
		pubsub.WithValidatorTimeout(validateTimeout), pubsub.WithValidatorConcurrency(maxGossipValidations)); err != nil {
		return fmt.Errorf("registering validator: %w", err)
	}
	if c.topic, err = ps.Join(topic); err != nil {
		return fmt.Errorf("joining topic: %w", err)
	}
	if c.messages, err = c.topic.Subscribe(pubsub.WithBufferSize(gossipQueue)); err != nil {
		return fmt.Errorf("subscribing: %w", err)
	}
	return nil
}

func (g *gossip) close() error {
	g.messages.Cancel()
	g.evidence.messages.Cancel()
	g.stop()
	return nil
}

// gossipParams halves the heartbeat interval and doubles the history lengths to match. A node forwards no messages
// before its first heartbeat, so a new network needs an early one.
func gossipParams() pubsub.GossipSubParams {
	p := pubsub.DefaultGossipSubParams()
	p.HeartbeatInterval /= 2
	p.HistoryLength *= 2
	p.HistoryGossip *= 2
	return p
}

// messageID returns a gossip message's deduplication ID, a hash of its topic and content. It cannot use the sender,
// because messages carry none. It includes the topic, because content that was rejected in one topic may be valid in
// another.
func messageID(m *pb.Message) string {
	sum := sha256.Sum256(append([]byte(m.GetTopic()+"\x00"), m.GetData()...))
	return string(sum[:])
}

// SetGossip sets the callbacks that validate messages and receive the accepted ones. Until then, messages are ignored.
// Up to 256 validate calls run concurrently and must honour their context; receive calls are serial. from is the
// forwarding peer, not the author. Neither callback sees this node's own messages.
func (h *Host) SetGossip(
	validate func(ctx context.Context, from peer.ID, data []byte) Judgement,
	receive func(ctx context.Context, from peer.ID, data []byte),
) {
	h.gossip.handlers.Store(&gossipHandlers{validate, receive})
}

// SetEvidence sets the callbacks that validate and receive gossiped proofs of an author's misbehaviour. They work as
// in [Host.SetGossip], but receive may be nil.
func (h *Host) SetEvidence(
	validate func(ctx context.Context, from peer.ID, data []byte) Judgement,
	receive func(ctx context.Context, from peer.ID, data []byte),
) {
	h.gossip.evidence.handlers.Store(&gossipHandlers{validate, receive})
}

// SetScore sets the application's peer score function, which returns -1 (ignore the peer) to 1. It is called twice a
// second for every peer, so it must be fast.
func (h *Host) SetScore(score func(peer.ID) float64) { h.gossip.score.Store(&score) }

// Publish sends a message to the peers; at most MaxGossip bytes. It does not
// wait for anybody to get it, and having no peers is no error: gossip is a
// hint, and those who missed it catch up by asking.
func (h *Host) Publish(ctx context.Context, data []byte) error {
	return h.gossip.publish(ctx, data)
}

// PublishEvidence gossips proof of an author's misbehaviour, of at most MaxEvidence bytes. Like [Host.Publish], it
// does not wait for delivery.
func (h *Host) PublishEvidence(ctx context.Context, data []byte) error {
	return h.gossip.evidence.publish(ctx, data)
}

func (c *gossipTopic) publish(ctx context.Context, data []byte) error {
	if len(data) > c.max {
		return fmt.Errorf("publishing %d bytes: %w: limit is %d", len(data), ErrTooLarge, c.max)
	}
	err := c.topic.Publish(ctx, data)
	if err != nil && !errors.As(err, new(pubsub.ValidationError)) {
		return fmt.Errorf("publishing: %w", err)
	}
	c.stats.published.Add(1)
	return nil
}

func (c *gossipTopic) check(ctx context.Context, from peer.ID, m *pubsub.Message) pubsub.ValidationResult {
	if from == c.self {
		return pubsub.ValidationAccept
	}
	switch c.validate(ctx, from, m.GetData()) {
	case Accept:
		c.stats.accepted.Add(1)
		return pubsub.ValidationAccept
	case Reject:
		c.stats.rejected.Add(1)
		return pubsub.ValidationReject
	default:
		c.stats.ignored.Add(1)
		return pubsub.ValidationIgnore
	}
}

func (c *gossipTopic) validate(ctx context.Context, from peer.ID, data []byte) Judgement {
	if len(data) > c.max {
		return Reject
	}
	h := c.handlers.Load()
	if h == nil || h.validate == nil {
		return Ignore
	}
	return h.validate(ctx, from, data)
}

// deliver hands accepted messages to the application.
func (c *gossipTopic) deliver(ctx context.Context) error {
	for {
		m, err := c.messages.Next(ctx)
		if err != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return fmt.Errorf("receiving gossip: %w", err)
		}
		if h := c.handlers.Load(); m.ReceivedFrom != c.self && h != nil && h.receive != nil {
			h.receive(ctx, m.ReceivedFrom, m.GetData())
		}
	}
}

// appScore returns the application's score of a peer, clamped to [-1, 1].
func (g *gossip) appScore(id peer.ID) float64 {
	f := g.score.Load()
	if f == nil {
		return 0
	}
	s := (*f)(id)
	if math.IsNaN(s) {
		return 0
	}
	return max(-1, min(1, s))
}
