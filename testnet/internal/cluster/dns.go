//go:build linux

package cluster

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/net/dns/dnsmessage"
)

// DNS is a name server that answers with all addresses of a name, as for a headless Service.
type DNS struct {
	silent atomic.Bool

	mu       sync.Mutex
	records  map[string][]netip.Addr        // by name with a final dot
	fallback func(name string) []netip.Addr // for names without a record; may be nil
}

func startDNS(hub *host, addr netip.Addr) *DNS {
	hub.t.Helper()
	conn, err := openSocket(hub, net.ListenPacket, "udp", addr.String()+":53")
	check(hub.t, err)
	hub.t.Cleanup(func() { conn.Close() })
	d := &DNS{records: map[string][]netip.Addr{}}
	go d.serve(conn)
	return d
}

// Add adds an IPv4 address to a name.
func (d *DNS) Add(name string, addr netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if name += "."; !slices.Contains(d.records[name], addr) {
		d.records[name] = append(d.records[name], addr)
	}
}

func (d *DNS) setFallback(lookup func(name string) []netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fallback = lookup
}

// SetSilent sets whether the server drops all queries.
func (d *DNS) SetSilent(silent bool) { d.silent.Store(silent) }

func (d *DNS) serve(conn net.PacketConn) {
	for packet := make([]byte, 1500); ; {
		n, client, err := conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if d.silent.Load() || query.Unpack(packet[:n]) != nil || len(query.Questions) != 1 {
			continue
		}
		if reply, err := d.answer(query.ID, query.Questions[0]).Pack(); err == nil {
			_, _ = conn.WriteTo(reply, client) // the client retries
		}
	}
}

func (d *DNS) answer(id uint16, q dnsmessage.Question) *dnsmessage.Message {
	d.mu.Lock()
	defer d.mu.Unlock()
	reply := &dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, Response: true, RecursionAvailable: true},
		Questions: []dnsmessage.Question{q},
	}
	name := strings.ToLower(q.Name.String())
	addrs := d.records[name]
	if addrs == nil && d.fallback != nil {
		addrs = d.fallback(name)
	}
	switch {
	case len(addrs) == 0:
		reply.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		for _, addr := range addrs {
			reply.Answers = append(reply.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
				Body:   &dnsmessage.AResource{A: addr.As4()},
			})
		}
	}
	return reply
}
