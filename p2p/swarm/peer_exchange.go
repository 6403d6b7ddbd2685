package swarm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/anacrolix/torrent"
	"github.com/anacrolix/torrent/bencode"
	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// extPEX is the BEP 10 extension for peer exchange between dockchain nodes, similar to BEP 11. Its payload is
//
//	d5:peersld4:card<signed addresses>2:id52:12D3KooW…eee
//
// Without it, nodes that start at the same time would know only the seeder and could not upload to each other.
const extPEX pp.ExtensionName = "dc_peers"

const (
	// maxPEXPeers limits the peers per message, and maxPeerRecordSize the bytes of each peer's record.
	maxPEXPeers       = 30
	maxPeerRecordSize = 2 << 10
	// maxPEXMessages limits the peer exchange messages accepted per connection.
	maxPEXMessages = 60
	// pexDelay delays the first peer exchange message, so that it includes peers that connect at the same time.
	pexDelay = 20 * time.Millisecond
	// pexInterval is the time between peer exchange messages.
	pexInterval = 15 * time.Second
)

type pexMessage struct {
	Peers []pexPeer `bencode:"peers"`
}

type pexPeer struct {
	Card string `bencode:"card"`
	ID   string `bencode:"id"`
}

var errBadPEX = errors.New("malformed peer exchange message")

func parsePEX(payload []byte) ([]pexPeer, error) {
	if len(payload) > maxPEXPeers*(maxPeerRecordSize+200) {
		return nil, errBadPEX
	}
	var m pexMessage
	if err := bencode.Unmarshal(payload, &m); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadPEX, err)
	}
	if len(m.Peers) > maxPEXPeers {
		return nil, errBadPEX
	}
	for _, p := range m.Peers {
		if !validPeer(p.ID) || len(p.Card) > maxPeerRecordSize {
			return nil, errBadPEX
		}
	}
	return m.Peers, nil
}

// queuePEX schedules the first peer exchange message for a connection. The torrent client's lock is held.
func (s *Swarm) queuePEX(pc *torrent.PeerConn) {
	select {
	case s.pexQueue <- pc:
	default: // queue full; the periodic round covers this peer
	}
}

// runPEX sends peer exchange messages until ctx is done.
func (s *Swarm) runPEX(ctx context.Context) error {
	again := time.NewTicker(pexInterval)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case pc := <-s.pexQueue:
			fresh := []*torrent.PeerConn{pc}
			for soon := time.After(pexDelay); soon != nil; {
				select {
				case pc := <-s.pexQueue:
					fresh = append(fresh, pc)
				case <-soon:
					soon = nil
				}
			}
			for _, pc := range fresh {
				s.sendPEX(pc, pc.Torrent().PeerConns())
			}
		case <-again.C:
			for _, t := range s.cl.Torrents() {
				conns := t.PeerConns()
				for _, pc := range conns {
					s.sendPEX(pc, conns)
				}
			}
		}
	}
}

// sendPEX sends one peer a sample of the torrent's other dockchain peers.
func (s *Swarm) sendPEX(to *torrent.PeerConn, others []*torrent.PeerConn) {
	host, ours := parsePeerAddr(to.RemoteAddr.String())
	if !ours || len(others) < 2 {
		return
	}
	var m pexMessage
	seen := map[string]bool{host.peer: true}
	for _, i := range rand.Perm(len(others)) {
		a, ours := parsePeerAddr(others[i].RemoteAddr.String())
		if !ours || seen[a.peer] || s.banned(a.ih, a.peer) {
			continue
		}
		seen[a.peer] = true
		if card := s.cfg.Card(a.peer); len(card) <= maxPeerRecordSize {
			m.Peers = append(m.Peers, pexPeer{ID: a.peer, Card: string(card)})
		}
		if len(m.Peers) == maxPEXPeers {
			break
		}
	}
	if len(m.Peers) == 0 {
		return
	}
	b, err := bencode.Marshal(m)
	if err == nil && len(b) <= maxExtended {
		_ = to.WriteExtendedMessage(extPEX, b) // the peer may not support the extension
	}
}

// handlePEX adds the peers from a peer exchange message to the fetch.
func (f *fetch) handlePEX(from string, payload []byte) {
	peers, err := parsePEX(payload)
	if err != nil {
		f.s.cfg.Observe(from, swarmdefs.Event{Kind: swarmdefs.Garbage, Infohash: f.job.Infohash})
		return
	}
	for _, p := range peers {
		if err := f.s.cfg.Meet(p.ID, []byte(p.Card)); err != nil {
			f.s.log.Debug("ignored a peer from peer exchange", "peer", p.ID, "from", from, "err", err)
			continue
		}
		f.peers.addFromPEX(p.ID)
	}
	f.wakeWatchdog()
}
