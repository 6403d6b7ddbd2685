package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	// dialTimeout is how long a keeper may be silent before it counts as absent.
	dialTimeout = 10 * time.Second
	// firstDials limits the attempts within that time. The pause between them doubles from redialDelay.
	firstDials, redialDelay = 4, 400 * time.Millisecond
	// reconnectTimeout is how long a session waits for a keeper that has answered before, such as one that restarts.
	reconnectTimeout = time.Minute
	// holePunchTimeout is how long it waits for a direct connection once a relay budget is used up.
	holePunchTimeout = 20 * time.Second
	// maxAttempts limits how often one request is sent without progress.
	maxAttempts = 8
)

// A Limiter applies a node's pause and rate limits. A session uses it only for the bytes of blobs.
type Limiter interface {
	Paused() bool
	// Meter returns a limited view of c. Until release is called, a pause closes c.
	Meter(peer string, c net.Conn) (_ net.Conn, release func())
}

// Network reaches keepers.
type Network interface {
	Limiter
	ID() peer.ID
	// ConnectAt connects to the node at a multiaddr, whose peer ID is optional.
	ConnectAt(ctx context.Context, address string) (peer.ID, error)
	OpenStream(context.Context, peer.ID) (net.Conn, error)
}

// A Signer describes the machine that opens a session.
type Signer struct {
	Author ledger.AuthorID
	Key    ledger.Key
	Ledger *ledger.Ledger
	// NobodyElse is the user's word that no third node has more of the log. It confirms a restored keeper's copy.
	NobodyElse bool
	// IsSole means that only this machine signs. That confirms too, unless the keeper has entries that it lacks.
	IsSole bool
	// OnConnect is called before the keeper may ask for the log.
	OnConnect func(ctx context.Context, keeper peer.ID) error
}

// A Session is a signer's connection to its keeper. Its methods must not be called concurrently.
type Session struct {
	Peer         peer.ID
	Address      string                 // with the peer ID
	Head         Head                   // of the keeper's log, at the last connection or lease
	IsPaused     bool                   // at the last connection
	LogBytes     int64                  // of the keeper's log, at the last connection; 0 if unknown
	Excerpt      *ledger.Excerpt        // the keeper's log, while the signer has no copy; otherwise nil
	BitTorrent   []string               // the keeper's addresses for ordinary clients
	Displaced    []string               // the releases that the keeper no longer keeps because of this session's release
	Lacked       map[digest.Digest]bool // the offered blobs that the keeper did not have
	Sent, Reused int64                  // bytes of uploads: those on the link, and those that the keeper had

	linkRate    float64 // in bytes per second
	measuredFor int64   // the size of the layer for which that was measured
	advances    int     // how often a repeated upload had less left to send than ever before

	net      Network
	signer   Signer
	conn     *conn                         // nil after an error
	hasTurn  bool                          // unless the lease has expired
	uploaded []func(context.Context) error // repeats the uploads on a new stream
}

// Open connects to the keeper at address, and proves the signer's key.
func Open(ctx context.Context, network Network, address string, signer Signer) (*Session, error) {
	s := &Session{Address: address, Lacked: map[digest.Digest]bool{}, net: network, signer: signer}
	if err := s.dialFirst(ctx); err != nil {
		return nil, s.explain(ctx, err)
	}
	err := s.greet(ctx)
	if errors.Is(err, api.ErrKeeperAbsent) {
		return s, s.Retry(ctx, func(context.Context) error { return nil })
	}
	return s, s.explain(ctx, err)
}

// Close ends the session, and its lease. s may be nil.
func (s *Session) Close() {
	if s != nil && s.conn != nil {
		_ = s.conn.Close() // nothing is in flight that still matters
		s.conn, s.hasTurn = nil, false
	}
}

func (s *Session) explain(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("asking %s: %w", HostOf(s.Address), cmp.Or(context.Cause(ctx), err))
}

// absentError returns the error for a connection that failed because of cause.
func absentError(cause error) error {
	if budget, ok := errors.AsType[*sentinel.RelayBudgetError](cause); ok {
		return fmt.Errorf("%w: %w", api.ErrKeeperAbsent, api.WithRelayAdvice(budget))
	}
	return fmt.Errorf("%w: %v", api.ErrKeeperAbsent, cause)
}

func (s *Session) dialFirst(ctx context.Context) error {
	deadline := time.Now().Add(dialTimeout)
	var earlier error
	for attempt, pause := 1, redialDelay; ; attempt, pause = attempt+1, 2*pause {
		err := s.dial(ctx, time.Until(deadline))
		if err != nil && time.Until(deadline) <= 0 {
			return cmp.Or(earlier, err) // this attempt was cut short
		}
		earlier = err
		if !errors.Is(err, api.ErrKeeperAbsent) || attempt == firstDials || time.Until(deadline) <= pause {
			return err
		}
		retry.Sleep(ctx, pause)
	}
}

func (s *Session) dial(ctx context.Context, timeout time.Duration) (err error) {
	dialing, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	id, err := s.net.ConnectAt(dialing, s.Address)
	if mismatch, ok := errors.AsType[*peeraddr.MismatchError](err); ok {
		return fmt.Errorf("%w, %s", api.ErrKeeperChanged, mismatch.Actual[0])
	}
	if err != nil {
		return absentError(err)
	}
	suffix := "/p2p/" + id.String()
	s.Peer, s.Address = id, strings.TrimSuffix(s.Address, suffix)+suffix
	return s.signer.OnConnect(ctx, id)
}

// greet opens a new stream, and brings it to the state of the last one.
func (s *Session) greet(ctx context.Context) error {
	head, err := s.signer.Ledger.Head(s.signer.Author)
	if err != nil {
		return err
	}
	key := s.signer.Key.Public()
	signature, err := signHello(s.signer.Key, helloText(s.signer.Author, s.net.ID(), s.Peer))
	if err != nil {
		return err
	}
	secret, err := signHello(s.signer.Key, secretText(s.Peer))
	if err != nil {
		return err
	}
	stream, err := s.net.OpenStream(ctx, s.Peer)
	if err != nil {
		return absentError(err)
	}
	s.conn = newConn(stream)
	_, _ = stream.Write([]byte{StreamMagic}) // the request fails too
	res, err := s.call(ctx, request{Hello: &hello{
		Author:     s.signer.Author,
		Key:        key[:],
		Signature:  signature,
		Secret:     secret,
		Head:       Head{head.Size, head.Root},
		NobodyElse: s.signer.NobodyElse,
		IsSole:     s.signer.IsSole,
	}}, nil)
	s.Head, s.BitTorrent, s.IsPaused = res.Head, res.BitTorrent, res.IsPaused
	s.LogBytes = res.LogBytes
	for _, upload := range s.uploaded {
		if err == nil {
			err = upload(ctx)
		}
	}
	return err
}

// call sends q, and then calls writeBody, which may be nil. It reads the response meanwhile, because a refusal may come
// early.
func (s *Session) call(ctx context.Context, q request, writeBody func(net.Conn)) (res response, err error) {
	c := s.conn
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	var sending sync.WaitGroup
	defer sending.Wait()
	sending.Go(func() {
		if err := c.send(q); err == nil && writeBody != nil { // after an error, the read fails too
			writeBody(c.Conn)
		}
	})
	if err = receive(c.r, maxLine, &res); err != nil {
		err = absentError(err)
	}
	if err = cmp.Or(err, res.err()); err != nil && !errors.Is(err, ErrMoved) {
		s.Close()
	}
	return res, err
}

// Retry calls do again while it returns [api.ErrKeeperAbsent]. It connects again if the session is closed.
func (s *Session) Retry(ctx context.Context, do func(context.Context) error) (err error) {
	for attempt, before := 0, s.advances; attempt < maxAttempts+s.advances-before; attempt++ {
		if err = s.reconnect(ctx); err != nil {
			break
		}
		if err = do(ctx); !errors.Is(err, api.ErrKeeperAbsent) {
			break
		}
	}
	return s.explain(ctx, err)
}

func (s *Session) reconnect(ctx context.Context) (err error) {
	for began := time.Now(); s.conn == nil; {
		if err = s.dial(ctx, dialTimeout); err == nil {
			err = s.greet(ctx)
		}
		timeout := reconnectTimeout
		if errors.Is(err, sentinel.ErrRelayBudget) {
			timeout = holePunchTimeout
		}
		if !errors.Is(err, api.ErrKeeperAbsent) || time.Since(began) > timeout || !retry.Sleep(ctx, time.Second) {
			break
		}
	}
	return err
}

// Download calls get, which fetches from the keeper outside the session. If that fails and the session has broken too,
// it connects again and repeats the call.
func (s *Session) Download(ctx context.Context, get func(context.Context) error) error {
	return s.Retry(ctx, func(ctx context.Context) error {
		if s.IsPaused {
			return ErrPaused
		}
		err := get(ctx)
		if err == nil {
			return nil
		}
		s.EndTurn()
		_, broken := s.call(ctx, request{Append: &Batch{}}, nil)
		return cmp.Or(broken, err)
	})
}

// Lease waits for this signer's turn, and updates s.Head. Until [Session.EndTurn], further calls do nothing.
func (s *Session) Lease(ctx context.Context) error {
	if s.hasTurn {
		return nil
	}
	return s.Retry(ctx, func(ctx context.Context) error {
		res, err := s.call(ctx, request{Lease: &struct{}{}}, nil)
		s.Head, s.hasTurn = res.Head, err == nil
		return err
	})
}

// EndTurn makes the next [Session.Lease] ask the keeper.
func (s *Session) EndTurn() { s.hasTurn = false }

// Append returns nil once the keeper has b and the session's uploads durably. Unless an error is [ErrUnsure], b is not
// in the log.
func (s *Session) Append(ctx context.Context, b Batch) error {
	isUnsure := false
	err := s.Retry(ctx, func(ctx context.Context) error {
		res, err := s.call(ctx, request{Append: &b}, nil)
		isUnsure = isUnsure || errors.Is(err, api.ErrKeeperAbsent) || errors.Is(err, errFailed)
		for _, tag := range res.Displaced {
			if tag = printable(tag); !slices.Contains(s.Displaced, tag) {
				s.Displaced = append(s.Displaced, tag)
			}
		}
		return err
	})
	if err != nil && isUnsure && len(b.Leaves) > 0 && !errors.Is(err, ErrMoved) {
		return fmt.Errorf("%w; %w", err, ErrUnsure)
	}
	return err
}
