// Package mdns discovers peers on the LAN by multicast DNS (RFC 6762, RFC 6763). It interoperates with libp2p's mDNS
// discovery (github.com/libp2p/specs, discovery/mdns):
//
//	_dc-0123456789._udp.local.            PTR  <instance>._dc-0123456789._udp.local.
//	<instance>._dc-0123456789._udp.local. SRV  0 0 4001 <instance>.local.
//	<instance>._dc-0123456789._udp.local. TXT  dnsaddr=/ip4/192.168.1.7/tcp/4747/p2p/…
//	<instance>.local.                     A    192.168.1.7
//
// Discovery restarts on an interface when it appears or its addresses change. Traffic is kept low: a new node
// announces itself twice and is dialled by the others. A second later it sends a query that lists its connected peers
// as known answers. Queries back off, simultaneous queries share one response, and a link sends at most one response
// per second.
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

// A Service is a DNS-SD service to advertise and browse for.
type Service struct {
	Name     string // two lower-case labels, such as "_dc-0123456789._udp"
	Instance string // this node's unique name: one lower-case label
	// Text returns the TXT strings for an interface with the given addresses. Strings that do not fit into a packet
	// are dropped. If no service returns any, nothing is sent.
	Text func(addrs []netip.Addr) []string
	// Found is called with the TXT strings of every announcement received, including repeats and this node's own. It
	// must return quickly.
	Found func(text []string)
	// Known returns the instances to list as known answers, which then do not respond. May be nil.
	Known func() []string
}

func (s Service) fqdn() string { return s.Name + domain }

var groups = []netip.AddrPort{netip.MustParseAddrPort("224.0.0.251:5353"), netip.MustParseAddrPort("[ff02::fb]:5353")}

// maxQueuedPackets limits the received packets waiting to be handled. Further packets are dropped.
const maxQueuedPackets = 64

// A responder holds this node's mDNS state. It is owned by the goroutine of Run.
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

// Run advertises and browses for services until ctx is done. It returns earlier only if no multicast socket can be
// opened.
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
	buf := make([]byte, 9000) // maximum packet size (RFC 6762, section 17)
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

// handlePacket schedules responses to a packet's queries and passes its TXT records to Service.Found.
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

// syncInterfaces leaves the multicast groups on removed interfaces and joins them on new or changed ones. now lists
// the machine's current interfaces, and at is the current time.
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
				s.log.Debug("multicast dns: cannot leave the group", "interface", l.iface.Name, "err", err) // the interface has disappeared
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

// join starts mDNS on an interface, or returns nil if there is nothing to advertise there. It receives on both IP
// versions, but sends only on those on which the node is reachable.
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
			s.log.Debug("multicast dns: cannot join the group", "interface", i.Name, "err", err)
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

// sendDue sends the due announcements and queries, and returns the time until the next.
func (s *responder) sendDue(now time.Time) time.Duration {
	wait := time.Hour
	for _, l := range s.links {
		if !l.nextAnnounce.IsZero() && !l.nextAnnounce.After(now) {
			err := s.announce(l)
			if err != nil {
				s.log.Debug("multicast dns: cannot send an announcement", "interface", l.iface.Name, "err", err)
			}
			l.recordAnnounce(s.services, err, now)
		}
		if !l.nextQuery.After(now) {
			if err := s.query(l); err != nil {
				s.log.Debug("multicast dns: cannot send a query", "interface", l.iface.Name, "err", err)
			}
			l.scheduleQuery(s.isCrowded(), now)
		}
		wait = min(wait, l.wait(now))
	}
	return wait
}

// announce sends the DNS records of the services that are due on interface l, in one packet if they fit.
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

// send multicasts b on a link through the given socket, or through all sockets if only is nil.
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
