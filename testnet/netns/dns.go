package netns

import (
	"net"
	"net/netip"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// DNS is a name server for a [Lab]. It serves A records and counts the queries for each host.
type DNS struct {
	conn net.PacketConn

	mu      sync.Mutex
	records map[string][]netip.Addr
	queries map[string]int
}

// ServeDNS starts a DNS server on port 53 in p's network namespace.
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
				_, _ = d.conn.WriteTo(answer, from) // the client retries
			}
		}
	}()
	return d, nil
}

// Close stops the server.
func (d *DNS) Close() error { return d.conn.Close() }

// Set sets the addresses of host. Successive queries get successive addresses, and the last one repeats.
func (d *DNS) Set(host string, addresses ...netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.records[host], d.queries[host] = addresses, 0
}

// Asked returns the number of A queries for host since the last call to Set.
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

// WithinResolving returns a command prefix that runs a program in p's network namespace, with file mounted over
// /etc/resolv.conf.
func (p *Place) WithinResolving(file string) []string {
	return append(p.Within(), "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, file)
}
