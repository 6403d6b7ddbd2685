package mdns

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	domain = ".local."
	// maxPacket is the packet size that avoids fragmentation, maxText the TXT bytes per service, and maxKnown the
	// number of known answers that fit into a query.
	maxPacket, maxText, maxKnown = 1400, 1000, 24
	// recordTTL is the TTL of records in seconds. It is short because addresses change (RFC 6762, section 10).
	recordTTL = 120
	// anyPort is a placeholder for SRV records. Peers take the real ports from the TXT record.
	anyPort = 4001
	// topBit in the DNS class is the cache-flush bit in responses and the unicast-response bit in queries.
	topBit = 1 << 15
)

// A packet is the part of an mDNS message that concerns this node's services.
type packet struct {
	queried []string            // names of the queried services
	known   map[string]bool     // the query's known answers, as "instance.service"
	texts   map[string][]string // TXT strings by instance name
}

// readPacket extracts the queries and records for services from b. Unrelated or malformed input yields an empty
// packet.
func readPacket(b []byte, services []Service) (p packet) {
	if !mentionsService(b, services) {
		return p
	}
	var dns dnsmessage.Parser
	head, err := dns.Start(b)
	if err != nil {
		return p
	}
	for {
		q, err := dns.Question()
		if err != nil {
			break
		}
		name := strings.ToLower(q.Name.String())
		if !head.Response && (q.Type == dnsmessage.TypePTR || q.Type == dnsmessage.TypeALL) && isService(name, services) {
			p.queried = append(p.queried, name)
		}
	}
	if err := dns.SkipAllQuestions(); err != nil {
		return packet{}
	}
	p.known, p.texts = map[string]bool{}, map[string][]string{}
	p.records(dns.AnswerHeader, dns.SkipAnswer, &dns, head.Response, services)
	if !head.Response || dns.SkipAllAnswers() != nil || dns.SkipAllAuthorities() != nil {
		return p
	}
	p.records(dns.AdditionalHeader, dns.SkipAdditional, &dns, true, services)
	return p
}

// records reads one DNS section into p: the TXT records of a response, or the known answers of a query. It keeps only
// records about services. next and skip are the methods of dns that read a header and skip a record in that section.
func (p *packet) records(next func() (dnsmessage.ResourceHeader, error), skip func() error, dns *dnsmessage.Parser, isResponse bool, services []Service) {
	for {
		h, err := next()
		if err != nil {
			return
		}
		name := strings.ToLower(h.Name.String())
		switch {
		case isResponse && h.Type == dnsmessage.TypeTXT && h.TTL > 0 && isInstanceOf(name, services):
			r, err := dns.TXTResource()
			if err != nil {
				return
			}
			p.texts[name] = r.TXT
		case !isResponse && h.Type == dnsmessage.TypePTR && isService(name, services):
			r, err := dns.PTRResource()
			if err != nil {
				return
			}
			p.known[strings.ToLower(r.PTR.String())] = true
		default:
			if skip() != nil {
				return
			}
		}
	}
}

// mentionsService reports whether b contains a service's first label, to skip the many unrelated packets cheaply. DNS
// compression always leaves a label's first occurrence intact.
func mentionsService(b []byte, services []Service) bool {
	for _, s := range services {
		first, _, _ := strings.Cut(s.Name, ".")
		if bytes.Contains(b, []byte(first)) {
			return true
		}
	}
	return false
}

func isService(name string, services []Service) bool {
	return slices.ContainsFunc(services, func(s Service) bool { return s.fqdn() == name })
}

// isInstanceOf reports whether name is an instance of one of the services.
func isInstanceOf(name string, services []Service) bool {
	return slices.ContainsFunc(services, func(s Service) bool { return strings.HasSuffix(name, "."+s.fqdn()) })
}

// buildQuery encodes a query for services, with known answers.
func buildQuery(services []Service) ([]byte, error) {
	b := dnsmessage.NewBuilder(make([]byte, 0, 512), dnsmessage.Header{})
	b.EnableCompression()
	if err := b.StartQuestions(); err != nil {
		return nil, err
	}
	for _, s := range services {
		name, err := dnsmessage.NewName(s.fqdn())
		if err != nil {
			return nil, err
		}
		if err := b.Question(dnsmessage.Question{Name: name, Type: dnsmessage.TypePTR, Class: dnsmessage.ClassINET}); err != nil {
			return nil, err
		}
	}
	if err := b.StartAnswers(); err != nil {
		return nil, err
	}
	left := maxKnown
	for _, s := range services {
		known := []string{s.Instance}
		if s.Known != nil {
			known = append(known, s.Known()...)
		}
		known = known[:min(len(known), left)]
		left -= len(known)
		for _, instance := range known {
			if err := writePTR(&b, s, instance); err != nil {
				return nil, err
			}
		}
	}
	return b.Finish()
}

func writePTR(b *dnsmessage.Builder, s Service, instance string) error {
	name, err := dnsmessage.NewName(s.fqdn())
	if err != nil {
		return err
	}
	to, err := dnsmessage.NewName(instance + "." + s.fqdn())
	if err != nil {
		return err
	}
	return b.PTRResource(dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET, TTL: recordTTL}, dnsmessage.PTRResource{PTR: to})
}

// buildResponse encodes the records of services for an interface with the given addresses. It returns nil if there is
// nothing to advertise.
func buildResponse(services []Service, addrs []netip.Addr) ([]byte, error) {
	b := dnsmessage.NewBuilder(make([]byte, 0, maxPacket), dnsmessage.Header{Response: true, Authoritative: true})
	b.EnableCompression()
	if err := b.StartAnswers(); err != nil {
		return nil, err
	}
	some := false
	for _, s := range services {
		text := fitTexts(s.Text(addrs))
		if len(text) == 0 {
			continue
		}
		some = true
		if err := writeRecords(&b, s, text, addrs); err != nil {
			return nil, err
		}
	}
	if !some {
		return nil, nil
	}
	return b.Finish()
}

// fitTexts returns the leading TXT strings that fit into a packet.
func fitTexts(text []string) (out []string) {
	left := maxText
	for _, t := range text {
		if left -= len(t) + 1; left < 0 || len(t) > 255 {
			break
		}
		out = append(out, t)
	}
	return out
}

// writeRecords writes a service's PTR, SRV, TXT and address records. libp2p ignores instances without an address
// record.
func writeRecords(b *dnsmessage.Builder, s Service, text []string, addrs []netip.Addr) error {
	if err := writePTR(b, s, s.Instance); err != nil {
		return err
	}
	name, err := dnsmessage.NewName(s.Instance + "." + s.fqdn())
	if err != nil {
		return err
	}
	host, err := dnsmessage.NewName(s.Instance + domain)
	if err != nil {
		return err
	}
	of := func(name dnsmessage.Name) dnsmessage.ResourceHeader {
		return dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET | topBit, TTL: recordTTL}
	}
	if err := b.SRVResource(of(name), dnsmessage.SRVResource{Port: anyPort, Target: host}); err != nil {
		return err
	}
	if err := b.TXTResource(of(name), dnsmessage.TXTResource{TXT: text}); err != nil {
		return err
	}
	for _, a := range addrs {
		if a.Is4() {
			err = b.AResource(of(host), dnsmessage.AResource{A: a.As4()})
		} else {
			err = b.AAAAResource(of(host), dnsmessage.AAAAResource{AAAA: a.As16()})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
