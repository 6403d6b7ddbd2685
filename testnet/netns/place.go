package netns

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A Place is where processes can run: a namespace with a way to the internet.
type Place struct {
	// Addr is the public address, of the place or of the router before it; Inside
	// the one that the place itself has.
	Addr, Inside netip.Addr

	lab          *Lab
	outer, inner string // namespaces; the same for a public place
	lan          *lan   // nil for a public place
	tun          *os.File
	up, down     *pipe
}

// A lan is the local network behind a router: a bridge of the kernel, and a cable to each place.
type lan struct {
	net    string       // the first three numbers of its addresses; the router has .1
	places atomic.Int32 // so far
}

// maxLANHosts is how many places stand behind one router at most.
const maxLANHosts = 40

// build puts a router with NAT before the place.
func (p *Place) build(nat NAT) error {
	err := runAll(
		[]string{"ip", "-n", p.outer, "link", "add", "lan", "type", "bridge"},
		[]string{"ip", "-n", p.outer, "addr", "add", p.lan.net + ".1/24", "dev", "lan"},
		[]string{"ip", "-n", p.outer, "link", "set", "lan", "up"},
		[]string{"ip", "netns", "exec", p.outer, "sysctl", "-qw", "net.ipv4.ip_forward=1"},
	)
	if err != nil {
		return err
	}
	if err := p.join(); err != nil {
		return err
	}
	// A router answers nobody outside, and says so to nobody either: a refusal
	// would close the hole that the other end is about to make.
	masquerade := "masquerade"
	if nat == Symmetric {
		masquerade = "masquerade fully-random"
	}
	return p.nft(`
table ip lab {
	chain nat {
		type nat hook postrouting priority 100;
		oifname "wan" ` + masquerade + `
	}
	chain in {
		type filter hook input priority 0; policy accept;
		iifname "wan" ct state established,related accept
		iifname "wan" drop
	}
	chain through {
		type filter hook forward priority 0; policy accept;
		iifname "wan" ct state established,related accept
		iifname "wan" ct status dnat accept
		iifname "wan" drop
	}
}
`)
}

// join connects the place to the network behind the router, where all hear each other's
// multicast.
func (p *Place) join() error {
	n := p.lan.places.Add(1)
	if n > maxLANHosts {
		return fmt.Errorf("a home has %d places at most", maxLANHosts)
	}
	addr, port := fmt.Sprintf("%s.%d", p.lan.net, n+1), fmt.Sprintf("port%d", n)
	var err error
	if p.Inside, err = netip.ParseAddr(addr); err != nil {
		return err
	}
	return runAll(
		[]string{"ip", "-n", p.outer, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", p.inner},
		[]string{"ip", "-n", p.outer, "link", "set", port, "master", "lan", "up"},
		[]string{"ip", "-n", p.inner, "addr", "add", addr + "/24", "dev", "eth0"},
		[]string{"ip", "-n", p.inner, "link", "set", "eth0", "up"},
		[]string{"ip", "-n", p.inner, "route", "add", "default", "via", p.lan.net + ".1"},
	)
}

func (p *Place) nft(rules string) error {
	cmd := exec.Command("ip", "netns", "exec", p.outer, "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	if out, err := cmd.CombinedOutput(); err != nil {
		return &exec.Error{Name: "nft: " + strings.TrimSpace(string(out)), Err: err}
	}
	return nil
}

// Neighbour makes another place behind the same router, of which there may be 40.
func (p *Place) Neighbour() (*Place, error) {
	if p.lan == nil {
		return nil, errors.New("a public place has no neighbours")
	}
	space, err := p.lab.newNamespace()
	if err != nil {
		return nil, err
	}
	n := *p
	n.inner = space
	return &n, n.join()
}

// Within is what to put before a command so that it runs in the place.
func (p *Place) Within() []string { return []string{"ip", "netns", "exec", p.inner} }

// WithinNet is the same for a program that needs the machine's /sys as it is, such as an Engine.
func (p *Place) WithinNet() []string { return []string{"nsenter", "--net=/run/netns/" + p.inner} }

// Command is a command that runs in the place.
func (p *Place) Command(name string, args ...string) *exec.Cmd {
	full := append(append(p.Within(), name), args...)
	return exec.Command(full[0], full[1:]...)
}

// Sysctl sets a setting of the place's network.
func (p *Place) Sysctl(setting string) error {
	return run("ip", "netns", "exec", p.inner, "sysctl", "-qw", setting)
}

// Shape changes the place's link.
func (p *Place) Shape(l Link) {
	p.up.set(l)
	p.down.set(l)
}

// Cut takes the place off the internet without a word to anybody, as if a cable
// far away were pulled; Heal puts it back.
func (p *Place) Cut() {
	p.up.setCut(true)
	p.down.setCut(true)
}

// Heal undoes Cut.
func (p *Place) Heal() {
	p.up.setCut(false)
	p.down.setCut(false)
}

// BlockTCP has a firewall before the place swallow every TCP packet.
func (p *Place) BlockTCP() error {
	return p.nft(`
table ip firewall {
	chain in { type filter hook input priority 0; policy accept; meta l4proto tcp iifname "wan" drop; }
	chain out { type filter hook output priority 0; policy accept; meta l4proto tcp oifname "wan" drop; }
	chain through { type filter hook forward priority 0; policy accept; meta l4proto tcp drop; }
}
`)
}

// RefuseCalls has the router of a home swallow every TCP connection that somebody
// outside opens, one that meets an opening from inside too: no hole can be made for
// TCP.
func (p *Place) RefuseCalls() error {
	return p.nft(`
table ip refusal {
	chain through { type filter hook forward priority 0; policy accept; iifname "wan" tcp flags & (syn | ack) == syn drop; }
}
`)
}

// Sent is how many bytes left the place for the internet so far.
func (p *Place) Sent() uint64 {
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	return p.up.sent
}

// read puts what the place sends into its link until the lab is closed.
func (p *Place) read() {
	buf := newPacket()
	for {
		n, err := p.tun.Read(buf)
		select {
		case <-p.lab.done:
			return
		default:
		}
		if err != nil {
			return
		}
		if n < longPacket {
			p.up.put(bytes.Clone(buf[:n]), time.Now())
			continue
		}
		p.up.put(buf[:n], time.Now())
		buf = newPacket()
	}
}

// write ends the way of a packet. A place that is down takes nothing.
func (p *Place) write(packet []byte) {
	_, _ = p.tun.Write(packet)
	if cap(packet) == maxPacket {
		packetPool.Put((*[maxPacket]byte)(packet[:maxPacket]))
	}
}

// longPacket is from how many bytes on a packet is not copied.
const longPacket = 4 << 10

// packetPool are buffers for one each, that were on their way.
var packetPool = sync.Pool{New: func() any { return new([maxPacket]byte) }}

func newPacket() []byte { return packetPool.Get().(*[maxPacket]byte)[:] }
