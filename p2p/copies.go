package p2p

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/multiformats/go-multistream"
)

// Copy detection. Nodes that run from copies of one data directory share a peer ID and cannot connect to each other,
// but a peer connected to both can report each to the other. There are two direct requests:
//
//	copies    challenge → the instance responses from the requester's other connections
//	instance  challenge → the responder's instance ID, signed with its peer key
//
// A node sends "copies" to every new peer, and to every peer that requests its instance, because that peer is about to
// report it to a copy. A copy cannot be forged, since the response needs the key. A stale connection from before a
// restart does not respond, so it is not mistaken for a copy. A slow copy looks the same, so a request that may have
// run into a timeout is repeated.

const (
	opCopies   = "copies"
	opInstance = "instance"

	// copiesTimeout limits a "copies" request, which asks a peer for other nodes that run with this node's key.
	// instanceTimeout limits the "instance" requests with which that peer makes each such node identify itself.
	copiesTimeout   = 5 * time.Second
	instanceTimeout = 2 * time.Second
	// maxCopyAttempts limits how often one query sends its "copies" request.
	maxCopyAttempts = 2
	// copyPollInterval is how often peers are asked again while another node is known to run with this node's key.
	// copyTTL is how long such a node is remembered after it was last reported.
	copyPollInterval = 20 * time.Second
	copyTTL          = 10 * time.Minute
	// maxCopyQueries limits the concurrent requests that ask peers for other nodes running with this node's key.
	maxCopyQueries = 16
)

// Copy is another node that runs with this node's key: one of the two has a copy of the
// other's data directory.
type Copy struct {
	Addr   string    // multiaddr of the duplicate node, as seen by the peer that reported it
	By     peer.ID   // the peer that reported the duplicate node; if Near, the duplicate's per-process ID
	Near   bool      // this node found the duplicate node itself, on the LAN or at a bootstrap address
	Speaks bool      // the duplicate node signs as the same identity, with equal or higher priority (see Claim)
	Above  bool      // the duplicate node signs as the same identity, with higher priority (see Claim)
	Seen   time.Time // time of the last report
}

// Claim decides which node may sign when several run from copies of one data directory, since they must not sign at
// the same time. It holds the identity that a node signs as, and the node's rank. The node with the higher rank may
// keep signing. Rank 0 means that the node does not sign.
type Claim struct {
	Who  string
	Rank uint32
}

// SetClaim sets the function that returns this node's Claim. Claim.Who is sent as an HMAC, so only nodes with the same
// key can compare it.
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

// Copies returns the other nodes known to run with this node's key.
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

// copyObservers returns the peers to ask whether another node runs with this node's key. Peers that already reported
// such a node come first.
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

// watchCopies asks each new peer whether another node runs with this node's key, as happens when a data directory is
// copied. It keeps asking while such a node is known.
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
	saw := h.copies.seenBy(q.to)
	err := h.copies.refresh(ctx, q.to, func(ctx context.Context) error { return h.requestCopies(ctx, q) })
	h.copies.end(q)
	if err != nil {
		h.log.Debug("cannot query a peer for copies of this node", "peer", q.to, "err", err)
	}
	if saw && !h.copies.seenBy(q.to) {
		h.reconnect(ctx, q.to)
	}
}

// reconnect redials a peer that was also connected to another node running with this node's key. The peer accepts
// gossip from only one connection per peer ID, which may have been that other node's.
func (h *Host) reconnect(ctx context.Context, id peer.ID) {
	conns := h.base.Network().ConnsToPeer(id)
	if !slices.ContainsFunc(conns, func(c network.Conn) bool { return c.Stat().Direction == network.DirOutbound }) {
		return // an inbound peer may not be dialable
	}
	ctx, cancel := context.WithTimeout(ctx, copiesTimeout)
	defer cancel()
	info := peer.AddrInfo{ID: id, Addrs: h.base.Peerstore().Addrs(id)}
	if err := errors.Join(h.Disconnect(id), h.connect(ctx, info)); err != nil {
		h.log.Debug("cannot reconnect to a peer that knew a copy of this node", "peer", id, "err", err)
	}
}

// requestCopies asks the peer in q for other nodes that run with this node's key, and records those whose signatures
// are valid.
func (h *Host) requestCopies(ctx context.Context, q *copyQuery) error {
	b, err := h.Request(network.WithNoDial(ctx, "copies"), q.to, opCopies, q.challenge[:])
	if err != nil {
		return err
	}
	observations, err := decodeObservations(b)
	if err != nil {
		return err
	}
	return h.verifyCopies(Copy{By: q.to}, q.challenge, observations)
}

// verifyCopies records the other nodes that have proved that they hold this node's key. observations are their
// responses, each of which must have a valid signature over the nonce in the parameter said. Each new record starts as
// a copy of the parameter as, which names the reporting peer.
func (h *Host) verifyCopies(as Copy, said challenge, observations []observation) error {
	mine, rank, err := h.claim()
	if err != nil {
		h.log.Warn("cannot detect copies of this node", "err", err)
		return err
	}
	for _, s := range observations {
		ok, err := h.cfg.Key.GetPublic().Verify(s.signed(h.cfg.Network, said), s.signature)
		if err != nil || !ok || s.instance == h.copies.instance {
			continue
		}
		as.Addr, as.Seen = s.addr, time.Now()
		as.Speaks = s.claim == mine && s.rank > 0 && s.rank >= rank
		as.Above = as.Speaks && s.rank > rank
		if h.copies.add(s.instance, as) {
			h.log.Warn("another node runs with this node's key: one of them has a copy of the other's data directory",
				"addr", as.Addr, "seen_by", as.By)
			if h.cfg.CopyFound != nil {
				h.cfg.CopyFound()
			}
		}
	}
	return nil
}

// handleInstance responds with the random ID that this process picked at startup, signed together with the nonce in
// req. The ID distinguishes nodes that run with the same key.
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

// handleCopies helps the requester detect other nodes that run with its key. It forwards the nonce in req over the
// other connections that have the requester's peer ID, and returns the signed responses.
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

// queryInstance asks the node at the other end of c for its random per-process ID, signed together with a nonce (the
// parameter said). It returns the response and the node's address, or nil if there is no valid response.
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
