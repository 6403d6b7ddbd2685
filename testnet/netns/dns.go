package netns

import (
	"net"
	"net/netip"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// DNS is the name server of a lab. It knows addresses of IPv4, and counts how often each is asked for.
type DNS struct {
	conn net.PacketConn

	mu      sync.Mutex
	records map[string][]netip.Addr
	queries map[string]int
}

// ServeDNS answers at port 53 of the place, until Close.
func (p *Place) ServeDNS() (*DNS, error) {
	d := &DNS{records: map[string][]netip.Addr{}, queries: map[string]int{}}
	if err := within(p.inner, func() (err error) {
		d.conn, err = net.ListenPacket("udp4", netip.AddrPortFrom(p.Inside, 53).String())
		return err
	}); err != nil {
		return nil, err
	}
	go func() {
		for b := make([]byte, 1500); ; {
			n, from, err := d.conn.ReadFrom(b)
			if err != nil {
				return
			}
			if answer, err := d.handle(b[:n]); err == nil {
				_, _ = d.conn.WriteTo(answer, from) // the client asks again
			}
		}
	}()
	return d, nil
}

// Close stops the server.
func (d *DNS) Close() error { return d.conn.Close() }

// Set gives a host addresses: one for each answer, and the last from then on.
func (d *DNS) Set(host string, addresses ...netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.records[host], d.queries[host] = addresses, 0
}

// Asked counts the questions for the address of a host since Set.
func (d *DNS) Asked(host string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.queries[host]
}

func (d *DNS) handle(question []byte) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(question); err != nil {
		return nil, err
	}
	m.Response, m.Authoritative, m.RecursionAvailable, m.Additionals = true, true, true, nil
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, q := range m.Questions {
		host := strings.ToLower(strings.TrimSuffix(q.Name.String(), "."))
		all := d.records[host]
		if len(all) == 0 {
			m.RCode = dnsmessage.RCodeNameError
		} else if q.Type == dnsmessage.TypeA {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: all[min(d.queries[host], len(all)-1)].As4()},
			})
			d.queries[host]++
		}
	}
	return m.Pack()
}

// WithinResolving is Within for a command that asks the name server of a file, which is like /etc/resolv.conf.
func (p *Place) WithinResolving(file string) []string {
	return append(p.Within(), "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, file)
}
