package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"github.com/anacrolix/dht/v2"
	"github.com/anacrolix/dht/v2/krpc"

	"github.com/dockchains/dockchain/p2p/meeting"
)

// meetingAlpha is how many queries a meeting's lookup has in flight. A user waits for it, and each silent node holds up
// one query for two seconds.
const meetingAlpha = 8

// MeetingDHT returns the mainline DHT for meetings of nodes behind NAT. Lookups use the swarm's own DHT node. The other
// queries are sent from conn, which is closed when ctx is done.
func (s *Swarm) MeetingDHT(ctx context.Context, conn net.PacketConn) (meeting.DHT, error) {
	if s.mainline == nil {
		return nil, errors.New("opening mainline DHT for meetings: it is off")
	}
	cfg := dht.NewDefaultServerConfig()
	cfg.Conn, cfg.Logger, cfg.Passive = dhtFilterConn{conn}, libraryLog(s.log), true
	client, err := dht.NewServer(cfg)
	if err != nil {
		return nil, fmt.Errorf("opening mainline DHT for meetings: %w", err)
	}
	context.AfterFunc(ctx, client.Close)
	return meetingDHT{s.mainline, client}, nil
}

// meetingDHT implements meeting.DHT.
type meetingDHT struct {
	mainline *mainline
	client   *dht.Server // on the QUIC socket
}

func (d meetingDHT) Lookup(
	ctx context.Context, key meeting.Key, heard func(netip.AddrPort, []netip.AddrPort),
) (nodes []netip.AddrPort) {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	var mu sync.Mutex
	seen := mentions{}
	found := func(from krpc.NodeAddr, peers []krpc.NodeAddr) {
		mu.Lock()
		defer mu.Unlock()
		if fresh := seen.add(from, peers); len(fresh) > 0 {
			heard(addrPortOfNode(from), fresh)
		}
	}
	for _, n := range d.mainline.nearestNodes(ctx, isIPv4Node, key, meetingAlpha, found) {
		nodes = append(nodes, addrPortOfNode(n.Addr.ToNodeAddr()))
	}
	return nodes
}

func (d meetingDHT) Ask(ctx context.Context, node netip.AddrPort, key meeting.Key) (meeting.Answer, error) {
	reply, err := d.query(ctx, node, "get_peers", krpc.MsgArgs{InfoHash: krpc.ID(key)})
	if err != nil {
		return meeting.Answer{}, err
	}
	return meeting.Answer{Peers: mentions{}.add(krpc.NodeAddr{}, reply.R.Values), SeenAs: addrPortOfNode(reply.IP)}, nil
}

func (d meetingDHT) Announce(ctx context.Context, node netip.AddrPort, key meeting.Key) error {
	reply, err := d.query(ctx, node, "get_peers", krpc.MsgArgs{InfoHash: krpc.ID(key)})
	if err != nil {
		return err
	}
	if reply.R.Token == nil {
		return errors.New("the DHT node takes no announcements")
	}
	// Nodes that do not know implied_port store the port at which they saw the socket, if they say so.
	port := cmp.Or(reply.IP.Port, d.client.Addr().(*net.UDPAddr).Port)
	args := krpc.MsgArgs{InfoHash: krpc.ID(key), Token: *reply.R.Token, ImpliedPort: true, Port: &port}
	_, err = d.query(ctx, node, "announce_peer", args)
	return err
}

// query returns a node's response, whose field R is not nil.
func (d meetingDHT) query(ctx context.Context, node netip.AddrPort, method string, args krpc.MsgArgs) (krpc.Msg, error) {
	res := d.client.Query(ctx, dht.NewAddr(net.UDPAddrFromAddrPort(node)), method, dht.QueryInput{MsgArgs: args})
	if err := res.ToError(); err != nil {
		return krpc.Msg{}, err
	}
	if res.Reply.R == nil {
		return krpc.Msg{}, errNoResponse
	}
	return res.Reply, nil
}

func addrPortOfNode(a krpc.NodeAddr) netip.AddrPort {
	ip, _ := netip.AddrFromSlice(a.IP)
	return netip.AddrPortFrom(ip.Unmap(), uint16(a.Port))
}
