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

// A Place is a simulated host: a network namespace connected to the lab's internet.
type Place struct {
	// Addr is the public address of the host or of its router. Inside is the address of the host's own interface.
	Addr, Inside netip.Addr

	lab          *Lab
	outer, inner string // namespaces of the router and the host; equal without NAT
	lan          *lan   // the local network behind the host's router; nil without NAT
	tun          *os.File
	up, down     *pipe
}

// A lan is the local network behind a router: a kernel bridge with a veth pair for each host.
type lan struct {
	net    string       // first three octets of the LAN's addresses; the router is .1
	bridge string       // name of the router's interface
	places atomic.Int32 // number of hosts
}

// maxLANHosts limits the number of hosts behind one router.
const maxLANHosts = 40

// buildLAN sets up the LAN of p at its router, and connects p to it.
func (p *Place) buildLAN() error {
	err := runAll(
		[]string{"ip", "-n", p.outer, "link", "add", p.lan.bridge, "type", "bridge"},
		[]string{"ip", "-n", p.outer, "addr", "add", p.lan.net + ".1/24", "dev", p.lan.bridge},
		[]string{"ip", "-n", p.outer, "link", "set", p.lan.bridge, "up"},
		[]string{"ip", "netns", "exec", p.outer, "sysctl", "-qw", "net.ipv4.ip_forward=1"},
	)
	if err != nil {
		return err
	}
	return p.join()
}

// build sets up the NAT router and LAN of p.
func (p *Place) build(nat NAT) error {
	if err := p.buildLAN(); err != nil {
		return err
	}
	// The router drops unsolicited packets silently, because a rejection would break hole punching.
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

// join connects p to its router's LAN, on which all hosts receive each other's multicast.
func (p *Place) join() error {
	n := p.lan.places.Add(1)
	if n > maxLANHosts {
		return fmt.Errorf("a home has %d places at most", maxLANHosts)
	}
	addr, port := fmt.Sprintf("%s.%d", p.lan.net, n+1), fmt.Sprintf("%s-%d", p.lan.bridge, n)
	var err error
	if p.Inside, err = netip.ParseAddr(addr); err != nil {
		return err
	}
	return runAll(
		[]string{"ip", "-n", p.outer, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", p.inner},
		[]string{"ip", "-n", p.outer, "link", "set", port, "master", p.lan.bridge, "up"},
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

// Neighbour adds another host to the LAN of p. A LAN can have up to 40 hosts.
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

// OtherSubnet adds a host on a second LAN behind the router of p. It can be called once for each router.
func (p *Place) OtherSubnet() (*Place, error) {
	space, err := p.lab.newNamespace()
	if err != nil {
		return nil, err
	}
	n := *p
	n.inner, n.lan = space, p.lab.newLAN("lan2")
	return &n, n.buildLAN()
}

// Within returns the command prefix that runs a program in p's network namespace.
func (p *Place) Within() []string { return []string{"ip", "netns", "exec", p.inner} }

// WithinNet returns a command prefix that runs a program in p's network namespace without remounting /sys. Container
// engines need the machine's own /sys.
func (p *Place) WithinNet() []string { return []string{"nsenter", "--net=/run/netns/" + p.inner} }

// Command returns a command that runs in p's network namespace.
func (p *Place) Command(name string, args ...string) *exec.Cmd {
	full := append(append(p.Within(), name), args...)
	return exec.Command(full[0], full[1:]...)
}

// Sysctl applies a "name=value" kernel setting in p's network namespace.
func (p *Place) Sysctl(setting string) error {
	return run("ip", "netns", "exec", p.inner, "sysctl", "-qw", setting)
}

// Shape changes the delay, loss and rate of p's link.
func (p *Place) Shape(l Link) {
	p.up.set(l)
	p.down.set(l)
}

// Cut silently drops all of p's internet traffic, as if a distant cable were unplugged, until Heal is called.
func (p *Place) Cut() {
	p.up.setCut(true)
	p.down.setCut(true)
}

// Heal restores p's internet traffic after Cut has blocked it.
func (p *Place) Heal() {
	p.up.setCut(false)
	p.down.setCut(false)
}

// BlockTCP adds a firewall that drops all TCP packets between p and the internet.
func (p *Place) BlockTCP() error {
	return p.nft(`
table ip firewall {
	chain in { type filter hook input priority 0; policy accept; meta l4proto tcp iifname "wan" drop; }
	chain out { type filter hook output priority 0; policy accept; meta l4proto tcp oifname "wan" drop; }
	chain through { type filter hook forward priority 0; policy accept; meta l4proto tcp drop; }
}
`)
}

// RefuseCalls makes p's router drop every inbound TCP SYN, even during a simultaneous open, so that TCP hole punching
// fails.
func (p *Place) RefuseCalls() error {
	return p.nft(`
table ip refusal {
	chain through { type filter hook forward priority 0; policy accept; iifname "wan" tcp flags & (syn | ack) == syn drop; }
}
`)
}

// AcceptInput removes the filter with which p's router drops unsolicited packets for itself. It then remembers such a
// packet, and gives p another public port towards its sender.
func (p *Place) AcceptInput() error { return p.nft("flush chain ip lab in\n") }

// ForwardAll makes p's router forward all inbound traffic to p, like the 1:1 NAT of a cloud provider.
func (p *Place) ForwardAll() error {
	return p.nft(`
table ip cloud {
	chain to { type nat hook prerouting priority -100; iifname "wan" dnat to ` + p.Inside.String() + `; }
}
`)
}

// Sent returns the number of bytes that p has sent to the internet.
func (p *Place) Sent() uint64 {
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	return p.up.sent
}

// Received returns the number of bytes that p has received from the internet.
func (p *Place) Received() uint64 {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	return p.down.sent
}

// Traffic returns the bytes of IP packets that p has sent to and received from the internet, as the kernel counts them.
func (p *Place) Traffic() (uint64, error) {
	const dir = "/sys/class/net/wan/statistics/"
	out, err := exec.Command("ip", "netns", "exec", p.outer, "cat", dir+"rx_bytes", dir+"tx_bytes").Output()
	if err != nil {
		return 0, fmt.Errorf("reading interface counters: %w", err)
	}
	var received, sent uint64
	_, err = fmt.Sscan(string(out), &received, &sent)
	return received + sent, err
}

// read copies packets from p's TUN device to its uplink until the lab is closed.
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

// write delivers a packet to p's TUN device, and drops it if the device is down.
func (p *Place) write(packet []byte) {
	_, _ = p.tun.Write(packet)
	if cap(packet) == maxPacket {
		packetPool.Put((*[maxPacket]byte)(packet[:maxPacket]))
	}
}

// longPacket is the size in bytes from which a packet is forwarded in its pooled read buffer instead of being copied.
const longPacket = 4 << 10

// packetPool recycles the buffers of large packets after delivery.
var packetPool = sync.Pool{New: func() any { return new([maxPacket]byte) }}

func newPacket() []byte { return packetPool.Get().(*[maxPacket]byte)[:] }
