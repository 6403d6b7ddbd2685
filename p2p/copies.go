package p2p

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/multiformats/go-multihash"
	"github.com/multiformats/go-multistream"
)

// Copies of a data directory that run at the same time cannot connect to each other, as
// they have one peer id. Who is connected to both can tell them of each other. In direct
// requests:
//
//	copies    a challenge   → which instances answered it on the peer's other connections
//	instance  a challenge   → the instance that answers, signed with the key of the peer
//
// A node asks each peer that it meets, and each that asks it for its instance: that one
// is about to tell somebody else. Nobody can make a copy up, as only the key answers a
// challenge, and nobody takes a connection of before a restart for one, as nothing
// answers there.

const (
	opCopies   = "copies"
	opInstance = "instance"

	// copiesTimeout bounds a question about copies, instanceTimeout what who is asked
	// waits for each connection.
	copiesTimeout   = 5 * time.Second
	instanceTimeout = 2 * time.Second
	// copyPollInterval is how often peers are asked about a copy that was seen, copyTTL how
	// long it counts when nobody can tell any more.
	copyPollInterval = 20 * time.Second
	copyTTL          = 10 * time.Minute
	// maxCopyQueries bounds the peers that are asked at once.
	maxCopyQueries = 16
)

// Copy is another node that runs with this node's key: one of the two has a copy of the
// other's data directory.
type Copy struct {
	Addr   string    // its multiaddr, as By sees it
	By     peer.ID   // who is connected to both; of a near one the id of its run
	Near   bool      // found on the local network, by this node itself
	Speaks bool      // as whom this node does, and not below its rank: see SetClaim
	Above  bool      // and above it
	Seen   time.Time // the last time
}

// copyTracker are those known to this run of the node.
type copyTracker struct {
	instance instanceID
	claims   atomic.Pointer[func() Claim]
	toQuery  chan peer.ID // to be asked

	mu      sync.Mutex
	pending map[challenge]*copyQuery // what is asked now
	seen    map[instanceID]Copy
	lan     map[peer.ID]peer.AddrInfo // on the local network, by the ids of their runs
}

// alias is the peer id of this run.
func (c *copyTracker) alias() peer.ID {
	id, err := multihash.Sum(c.instance[:], multihash.SHA2_256, -1)
	if err != nil {
		return "" // sha2-256 is always there
	}
	return peer.ID(id)
}

func newCopyTracker() *copyTracker {
	return &copyTracker{
		instance: newInstanceID(), toQuery: make(chan peer.ID, 64),
		pending: map[challenge]*copyQuery{}, seen: map[instanceID]Copy{},
		lan: map[peer.ID]peer.AddrInfo{},
	}
}

// Claim is as whom a node speaks, which no copy of it may do at the same time, and its
// rank among copies: of two the one above may go on. Rank 0 does not speak.
type Claim struct {
	Who  string
	Rank uint32
}

// SetClaim says what this node claims. Only copies can compare it.
func (h *Host) SetClaim(f func() Claim) { h.copies.claims.Store(&f) }

func (h *Host) claim() (c claim, rank uint32, err error) {
	f := h.copies.claims.Load()
	if f == nil {
		return c, 0, nil
	}
	said := (*f)()
	c, err = sealClaim(h.cfg.Key, said.Who)
	return c, said.Rank, err
}

// Copies are the other nodes that run with this node's key, as far as is known.
func (h *Host) Copies() []Copy {
	c := h.copies
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.seen, func(_ instanceID, s Copy) bool { return time.Since(s.Seen) > copyTTL })
	return slices.SortedFunc(maps.Values(c.seen), func(a, b Copy) int { return a.Seen.Compare(b.Seen) })
}

// SeekCopies asks the connected peers for other nodes with this node's key, and waits for
// their answers or the end of the context.
func (h *Host) SeekCopies(ctx context.Context) []Copy {
	var wg sync.WaitGroup
	for _, id := range h.copyObservers() {
		wg.Go(func() { h.runCopyQuery(ctx, h.copies.begin(id)) })
	}
	wg.Go(func() { h.pollLANCopies(ctx) })
	wg.Wait()
	return h.Copies()
}

// copyObservers are some members, first those who told of a copy.
func (h *Host) copyObservers() []peer.ID {
	var ids []peer.ID
	for _, c := range h.Copies() {
		if !c.Near {
			ids = append(ids, c.By)
		}
	}
	for _, id := range h.base.Network().Peers() {
		if h.isMember(id) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids[:min(len(ids), maxCopyQueries)]
}

// enqueue has a peer asked soon.
func (c *copyTracker) enqueue(id peer.ID) {
	select {
	case c.toQuery <- id:
	default: // asked with the others, before anything is signed
	}
}

// watchCopies asks the peers that are met, and again while there is a copy.
func (h *Host) watchCopies(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	slots := make(chan struct{}, maxCopyQueries)
	tick := time.NewTicker(copyPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
			if len(h.Copies()) > 0 {
				h.SeekCopies(ctx)
			}
		case id := <-h.copies.toQuery:
			slots <- struct{}{}
			wg.Go(func() {
				defer func() { <-slots }()
				h.runCopyQuery(ctx, h.copies.begin(id))
			})
		}
	}
}

func (h *Host) runCopyQuery(ctx context.Context, q *copyQuery) {
	ctx, cancel := context.WithTimeout(ctx, copiesTimeout)
	defer cancel()
	saw := h.copies.seenBy(q.to)
	h.queryCopies(network.WithNoDial(ctx, "copies"), q)
	if saw && !h.copies.seenBy(q.to) {
		h.reconnect(ctx, q.to)
	}
}

// reconnect parts from a peer that was connected to a copy too, and comes back: of two
// with one id it heard the gossip of one, which need not be this node.
func (h *Host) reconnect(ctx context.Context, id peer.ID) {
	conns := h.base.Network().ConnsToPeer(id)
	if !slices.ContainsFunc(conns, func(c network.Conn) bool { return c.Stat().Direction == network.DirOutbound }) {
		return // it may not be possible to dial it
	}
	info := peer.AddrInfo{ID: id, Addrs: h.base.Peerstore().Addrs(id)}
	if err := errors.Join(h.Disconnect(id), h.connect(ctx, info)); err != nil {
		h.log.Debug("peer that knew a copy of this node not connected anew", "peer", id, "err", err)
	}
}

// queryCopies asks one peer.
func (h *Host) queryCopies(ctx context.Context, q *copyQuery) {
	defer h.copies.end(q)
	b, err := h.Request(ctx, q.to, opCopies, q.challenge[:])
	var told []observation
	if err == nil {
		told, err = decodeObservations(b)
	}
	if err != nil { // as of an older program, which does not know the question
		h.log.Debug("copies of this node not asked for", "peer", q.to, "err", err)
		return
	}
	h.verifyCopies(Copy{By: q.to}, q.challenge, told)
}

// verifyCopies keeps those of whom a peer told that answered a challenge with this node's key.
func (h *Host) verifyCopies(as Copy, said challenge, told []observation) {
	mine, rank, err := h.claim()
	if err != nil {
		h.log.Warn("cannot detect copies of this node", "err", err)
		return
	}
	found := map[instanceID]Copy{}
	for _, s := range told {
		ok, err := h.cfg.Key.GetPublic().Verify(s.signed(h.cfg.Network, said), s.signature)
		if err != nil || !ok || s.instance == h.copies.instance {
			continue
		}
		as.Addr, as.Seen = s.addr, time.Now()
		as.Speaks = s.claim == mine && s.rank > 0 && s.rank >= rank
		as.Above = as.Speaks && s.rank > rank
		found[s.instance] = as
	}
	for _, c := range h.copies.update(as.By, found) {
		h.log.Warn("another node runs with this node's key: one of them has a copy of the other's data directory", "addr", c.Addr, "seen_by", c.By)
	}
}

// seenBy reports whether a peer told of a copy.
func (c *copyTracker) seenBy(id peer.ID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.seen {
		if s.By == id {
			return true
		}
	}
	return false
}

// update has what a peer sees now in the place of what it saw, and gives what is new.
func (c *copyTracker) update(by peer.ID, found map[instanceID]Copy) (fresh []Copy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for number, s := range found {
		if _, known := c.seen[number]; !known {
			fresh = append(fresh, s)
		}
	}
	maps.DeleteFunc(c.seen, func(_ instanceID, s Copy) bool { return s.By == by })
	maps.Copy(c.seen, found)
	return fresh
}

// handleInstance says which run of the node this is.
func (h *Host) handleInstance(ctx context.Context, from network.Conn, req []byte) ([]byte, error) {
	if len(req) != challengeSize {
		return nil, fmt.Errorf("%w: a challenge of %d bytes", ErrBadRequest, len(req))
	}
	h.reverseQuery(ctx, from.RemotePeer(), challenge(req))
	a := instanceResponse{instance: h.copies.instance}
	var err error
	if a.claim, a.rank, err = h.claim(); err != nil {
		return nil, err
	}
	if a.signature, err = h.cfg.Key.Sign(a.signed(h.cfg.Network, challenge(req))); err != nil {
		return nil, err
	}
	return a.encode(), nil
}

// handleCopies hands the challenge to who is at the other connections of the peer.
func (h *Host) handleCopies(ctx context.Context, from network.Conn, req []byte) ([]byte, error) {
	if len(req) != challengeSize {
		return nil, fmt.Errorf("%w: a challenge of %d bytes", ErrBadRequest, len(req))
	}
	others := slices.DeleteFunc(slices.Clone(h.base.Network().ConnsToPeer(from.RemotePeer())), func(c network.Conn) bool {
		return c.ID() == from.ID() || c.IsClosed()
	})
	slices.SortFunc(others, func(a, b network.Conn) int { return b.Stat().Opened.Compare(a.Stat().Opened) })
	others = others[:min(len(others), maxObservations)]
	ctx, cancel := context.WithTimeout(ctx, instanceTimeout)
	defer cancel()
	answers := make([]*observation, len(others))
	var wg sync.WaitGroup
	for i, c := range others {
		wg.Go(func() { answers[i] = h.queryInstance(ctx, c, req) })
	}
	wg.Wait()
	var all []observation
	for _, s := range answers {
		if s != nil {
			all = append(all, *s)
		}
	}
	return encodeObservations(all), nil
}

// queryInstance asks who is at the other end of a connection. Nil: nobody answers.
func (h *Host) queryInstance(ctx context.Context, c network.Conn, said []byte) *observation {
	b, err := h.requestOnConn(ctx, c, opInstance, said)
	if err != nil {
		return nil
	}
	a, err := readInstance(b)
	addr := c.RemoteMultiaddr().String()
	if err != nil || len(addr) > maxObservationAddr {
		return nil
	}
	return &observation{addr, a}
}

// requestOnConn is Request over one connection and no other.
func (h *Host) requestOnConn(ctx context.Context, c network.Conn, op string, req []byte) ([]byte, error) {
	stream, err := c.NewStream(allowRelay(ctx, "request"))
	if err != nil {
		return nil, err
	}
	defer stream.Reset()
	stop := context.AfterFunc(ctx, func() { stream.Reset() })
	defer stop()
	if d, ok := ctx.Deadline(); ok {
		stream.SetDeadline(d)
	}
	if err := errors.Join(stream.SetProtocol(h.syncProto), multistream.SelectProtoOrFail(h.syncProto, stream)); err != nil {
		return nil, err
	}
	code, res, err := roundTrip(stream, op, req, h.responseLimit(op))
	if err == nil && code != codeOK {
		err = &RemoteError{Peer: c.RemotePeer(), Code: code, Text: printable(string(res), maxErrorText)}
	}
	return res, err
}
