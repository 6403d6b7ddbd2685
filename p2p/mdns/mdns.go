// Package mdns has the programs of one local network find each other by multicast DNS
// (RFC 6762, RFC 6763). It speaks as libp2p's discovery does
// (github.com/libp2p/specs, discovery/mdns), and nodes that use libp2p's library are found and
// find:
//
//	_dc-0123456789._udp.local.            PTR  <instance>._dc-0123456789._udp.local.
//	<instance>._dc-0123456789._udp.local. SRV  0 0 4001 <instance>.local.
//	<instance>._dc-0123456789._udp.local. TXT  dnsaddr=/ip4/192.168.1.7/tcp/4747/p2p/…
//	<instance>.local.                     A    192.168.1.7
//
// It follows the network interfaces: on one that comes, or has other addresses, all is told
// and asked anew. Few packets do. Who comes tells so twice and is called by the others; it asks
// a second later, and names those that it has by then, who need not answer. Questions become
// rarer, all that is asked at about the same time gets one answer, and nothing is told twice in
// a second.
package mdns

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/lan"
)

// A Service is told of, and others that have it are looked for.
type Service struct {
	Name     string // two labels in lower case, as "_dc-0123456789._udp"
	Instance string // this node's name in it: one label in lower case, which nobody else has
	// Text is what is said on a network where this node has these addresses, as much of it
	// as fits. Where no service has any, nothing is sent.
	Text func(addrs []netip.Addr) []string
	// Found gets the text of one that told of itself, maybe of this node, and maybe again and
	// again. It must return soon.
	Found func(text []string)
	// Known gives the instances that need not answer. Nil: none.
	Known func() []string
}

func (s Service) fqdn() string { return s.Name + domain }

var groups = []netip.AddrPort{netip.MustParseAddrPort("224.0.0.251:5353"), netip.MustParseAddrPort("[ff02::fb]:5353")}

// maxQueuedPackets bounds the packets that were read and not looked at. More are lost, as they are
// in networks.
const maxQueuedPackets = 64

// A responder is this node in multicast DNS. One goroutine has it.
type responder struct {
	services []Service
	log      *slog.Logger
	sockets  []*lan.Group
	links    []*link
	incoming chan receivedPacket
}

type receivedPacket struct {
	packet
	lan.Arrival
	v6 bool
}

// Run tells and finds until the context ends. Any other end says that this machine has no
// multicast DNS to give.
func Run(ctx context.Context, log *slog.Logger, services ...Service) error {
	s := &responder{services: services, log: log, incoming: make(chan receivedPacket, maxQueuedPackets)}
	var errs []error
	for _, group := range groups {
		socket, err := lan.OpenGroup(group, 255)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		defer socket.Close()
		s.sockets = append(s.sockets, socket)
	}
	if len(s.sockets) == 0 {
		return errors.Join(errs...)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, socket := range s.sockets {
		go s.listen(ctx, socket)
	}
	interfaces := make(chan []lan.Interface)
	go lan.Watch(ctx, func(now []lan.Interface) {
		select {
		case interfaces <- now:
		case <-ctx.Done():
		}
	})
	for {
		timer := time.NewTimer(s.sendDue(time.Now()))
		select {
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		case now := <-interfaces:
			s.syncInterfaces(now, time.Now())
		case h := <-s.incoming:
			s.handlePacket(h, time.Now())
		case <-timer.C:
		}
		timer.Stop()
	}
}

// listen reads packets until the socket is closed.
func (s *responder) listen(ctx context.Context, from *lan.Group) {
	buf := make([]byte, 9000) // as long as they may be (RFC 6762, 17)
	for {
		n, via, err := from.Read(buf)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			s.log.Debug("multicast dns", "err", err)
			if !retry.Sleep(ctx, time.Second) {
				return
			}
			continue
		}
		if via.Alone {
			continue
		}
		p := readPacket(buf[:n], s.services)
		if len(p.queried)+len(p.texts) == 0 {
			continue
		}
		select {
		case s.incoming <- receivedPacket{p, via, from.V6}:
		default:
		}
	}
}

// handlePacket takes in what concerns this node.
func (s *responder) handlePacket(h receivedPacket, now time.Time) {
	for _, l := range s.links {
		if l.iface.Index != h.Index && (h.Index != 0 || !l.iface.Has(h.From.Addr())) {
			continue
		}
		for _, service := range s.services {
			for _, asked := range h.queried {
				if asked == service.fqdn() && !h.known[service.Instance+"."+asked] {
					l.onQuery(service.Name, h.v6, now)
				}
			}
			for name, text := range h.texts {
				if strings.HasSuffix(name, "."+service.fqdn()) {
					service.Found(text)
				}
			}
		}
		return
	}
}

// syncInterfaces joins, leaves and begins anew as the interfaces are now.
func (s *responder) syncInterfaces(now []lan.Interface, at time.Time) {
	var links []*link
	for _, l := range s.links {
		if i := indexOfInterface(now, l.iface); i >= 0 {
			links = append(links, l)
			now = append(now[:i:i], now[i+1:]...)
			continue
		}
		for _, socket := range s.sockets {
			if err := socket.Leave(l.iface); err != nil {
				s.log.Debug("multicast dns: not left", "interface", l.iface.Name, "err", err) // it is gone
			}
		}
	}
	for _, i := range now {
		if l := s.join(i, at); l != nil {
			links = append(links, l)
		}
	}
	s.links = links
}

func indexOfInterface(all []lan.Interface, one lan.Interface) int {
	for i, other := range all {
		if other.Same(one) {
			return i
		}
	}
	return -1
}

// join takes part on an interface, if there is something to say there. It speaks by IPv4 and
// IPv6 as far as it can be reached by them, and hears both.
func (s *responder) join(i lan.Interface, now time.Time) *link {
	l := &link{iface: i}
	if !s.hasText(l.addrs()) {
		return nil
	}
	for _, socket := range s.sockets {
		if !i.Speaks(socket.V6) {
			continue
		}
		if err := socket.Join(i); err != nil {
			s.log.Debug("multicast dns: not joined", "interface", i.Name, "err", err)
			continue
		}
		if s.hasText(slices.DeleteFunc(l.addrs(), func(a netip.Addr) bool { return a.Is6() != socket.V6 })) {
			l.sockets = append(l.sockets, socket)
		}
	}
	if len(l.sockets) == 0 {
		return nil
	}
	s.log.Debug("multicast dns", "interface", i.Name, "addrs", i.Addrs)
	l.restart(s.services, now)
	return l
}

func (s *responder) hasText(at []netip.Addr) bool {
	return len(at) > 0 && slices.ContainsFunc(s.services, func(s Service) bool { return len(s.Text(at)) > 0 })
}

// sendDue says what is due, and how long until something will be.
func (s *responder) sendDue(now time.Time) time.Duration {
	wait := time.Hour
	for _, l := range s.links {
		if !l.nextAnnounce.IsZero() && !l.nextAnnounce.After(now) {
			err := s.announce(l)
			if err != nil {
				s.log.Debug("multicast dns: not told", "interface", l.iface.Name, "err", err)
			}
			l.recordAnnounce(s.services, err, now)
		}
		if !l.nextQuery.After(now) {
			if err := s.query(l); err != nil {
				s.log.Debug("multicast dns: not asked", "interface", l.iface.Name, "err", err)
			}
			l.scheduleQuery(s.isCrowded(), now)
		}
		wait = min(wait, l.wait(now))
	}
	return wait
}

// announce says all that is wanted, in as few packets as it fits in.
func (s *responder) announce(l *link) error {
	var services []Service
	for _, service := range s.services {
		if l.wanted[service.Name] {
			services = append(services, service)
		}
	}
	b, err := buildResponse(services, l.addrs())
	if err == nil && len(b) <= maxPacket {
		return s.send(l, b, l.replyTo)
	}
	var errs []error
	for _, service := range services {
		b, err := buildResponse([]Service{service}, l.addrs())
		errs = append(errs, err, s.send(l, b, l.replyTo))
	}
	return errors.Join(errs...)
}

func (s *responder) query(l *link) error {
	b, err := buildQuery(s.services)
	if err != nil {
		return err
	}
	return s.send(l, b, nil)
}

func (s *responder) isCrowded() bool {
	return slices.ContainsFunc(s.services, func(s Service) bool { return s.Known != nil && len(s.Known()) > maxKnown })
}

// send gives a packet to those on a link who hear a socket, or to all.
func (s *responder) send(l *link, b []byte, only *lan.Group) error {
	if len(b) == 0 {
		return nil
	}
	var errs []error
	for _, socket := range l.sockets {
		if only == nil || only == socket {
			errs = append(errs, socket.Send(l.iface, netip.Addr{}, b))
		}
	}
	return errors.Join(errs...)
}
