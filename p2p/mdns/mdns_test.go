package mdns

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/dockchains/dockchain/p2p/lan"
)

var (
	home = []netip.Addr{netip.MustParseAddr("192.168.1.7"), netip.MustParseAddr("fd00::7")}
	one  = Service{Name: "_dc-0123456789._udp", Instance: "alice", Text: func(at []netip.Addr) []string { return []string{"at=" + at[0].String()} }}
	two  = Service{Name: "_dc-abcdefabcd._udp", Instance: "copy", Text: one.Text}
)

func written(t testing.TB) func([]byte, error) []byte {
	return func(b []byte, err error) []byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
}

// Packets round-trip and have what libp2p needs: an SRV record followed by an address record for its target.
func TestPackets(t *testing.T) {
	t.Parallel()
	both := []Service{one, two}
	b := written(t)(buildResponse(both, home))
	got := readPacket(b, both)
	if len(got.texts) != 2 || !slices.Equal(got.texts["alice._dc-0123456789._udp.local."], []string{"at=192.168.1.7"}) {
		t.Errorf("told %v", got.texts)
	}
	if other := readPacket(b, []Service{{Name: "_dc-9999999999._udp"}}); len(other.texts) > 0 {
		t.Errorf("another service is told %v", other.texts)
	}
	var msg dnsmessage.Message
	if err := msg.Unpack(b); err != nil {
		t.Fatal(err)
	}
	hosts := map[string]bool{}
	for _, r := range msg.Answers {
		switch body := r.Body.(type) {
		case *dnsmessage.SRVResource:
			hosts[body.Target.String()] = true
		case *dnsmessage.AResource:
			if !hosts[r.Header.Name.String()] || body.A != home[0].As4() {
				t.Errorf("%v after the hosts %v", r, hosts)
			}
		}
	}
	if len(hosts) != 2 || len(msg.Answers) != 2*5 {
		t.Errorf("%v", msg.Answers)
	}

	crowd := one
	crowd.Known = func() (out []string) {
		for i := range 100 {
			out = append(out, fmt.Sprintf("%032d", i))
		}
		return out
	}
	b = written(t)(buildQuery([]Service{crowd, two}))
	got = readPacket(b, both)
	if len(b) > maxPacket || len(got.queried) != 2 || len(got.known) != maxKnown || !got.known["alice._dc-0123456789._udp.local."] {
		t.Errorf("%d bytes ask for %v and name %d", len(b), got.queried, len(got.known))
	}
	long := one
	long.Text = func([]netip.Addr) []string { return slices.Repeat([]string{strings.Repeat("x", 100)}, 100) }
	if b := written(t)(buildResponse([]Service{long}, home)); len(b) > maxPacket {
		t.Errorf("a packet of %d bytes", len(b))
	}
}

// A new link announces twice and queries once. It then responds at most once a second and backs off its queries.
func TestLink(t *testing.T) {
	t.Parallel()
	v4, v6 := &lan.Group{}, &lan.Group{V6: true}
	l := &link{iface: lan.Interface{}, sockets: []*lan.Group{v4, v6}}
	start := time.Now()
	now := start
	l.restart([]Service{one, two}, now)
	var tells, asks int
	run := func(until time.Duration) {
		for {
			next := now.Add(l.wait(now))
			if next.Sub(start) > until {
				now = start.Add(until)
				return
			}
			now = next
			if !l.nextAnnounce.IsZero() && !l.nextAnnounce.After(now) {
				l.recordAnnounce([]Service{one, two}, nil, now)
				tells++
			}
			if !l.nextQuery.After(now) {
				l.scheduleQuery(false, now)
				asks++
			}
		}
	}
	if run(2 * time.Second); tells != 2 || asks != 1 {
		t.Errorf("told %d times and asked %d at first", tells, asks)
	}
	l.onQuery(one.Name, true, now)
	if l.replyTo != v6 || len(l.wanted) != 1 {
		t.Errorf("an answer to %v of %v", l.replyTo, l.wanted)
	}
	l.onQuery(one.Name, false, now)
	if l.replyTo != v4 {
		t.Error("who asks by both does not hear one answer")
	}
	l.onQuery(one.Name, true, now)
	if run(3 * time.Second); tells != 3 || l.replyTo != nil {
		t.Errorf("told %d times", tells)
	}
	l.onQuery(one.Name, false, now)
	if wait := l.nextAnnounce.Sub(l.lastAnnounce); wait < responseInterval {
		t.Errorf("told again after %s", wait)
	}
	if run(time.Hour); tells != 4 || asks > 20 {
		t.Errorf("told %d times and asked %d in an hour", tells, asks)
	}
}

// Arbitrary packets are parsed within limits or ignored.
func FuzzPacket(f *testing.F) {
	both := []Service{one, two}
	f.Add(written(f)(buildResponse(both, home)))
	f.Add(written(f)(buildQuery(both)))
	f.Add([]byte("_dc-0123456789"))
	f.Fuzz(func(t *testing.T, b []byte) {
		p := readPacket(b, both)
		for name := range p.texts {
			if !isInstanceOf(name, both) {
				t.Errorf("told of %q", name)
			}
		}
		for _, name := range p.queried {
			if name != one.fqdn() && name != two.fqdn() {
				t.Errorf("asked for %q", name)
			}
		}
	})
}
