package netns

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// prefix starts the name of every namespace. The pid of the creating process follows.
const prefix = "dclab"

// NAT is the type of address translation that a simulated router performs.
type NAT int

// The kinds of NAT.
const (
	// Cone maps a socket to the same public port for all destinations. A peer that learns this port can reach the
	// socket once the socket has sent it a packet.
	Cone NAT = iota + 1
	// Symmetric uses a different public port for each destination.
	Symmetric
)

// A Lab is an isolated, simulated internet.
type Lab struct {
	name string // the lab's name, unique within this process
	done chan struct{}
	wg   sync.WaitGroup

	stray atomic.Int64 // number of packets for private addresses that reached the simulated internet

	mu         sync.RWMutex
	byAddr     map[netip.Addr]*Place
	namespaces []string
	places     int
	homes      int
}

// Supported returns an error if this machine or user cannot create a Lab.
func Supported() error {
	if os.Geteuid() != 0 {
		return errors.New("network namespaces need root")
	}
	for _, tool := range []string{"ip", "nft", "sysctl"} {
		if _, err := exec.LookPath(tool); err != nil {
			return err
		}
	}
	f, _, err := openTUN()
	if err != nil {
		return err
	}
	return f.Close()
}

// New returns a Lab without hosts. It also removes namespaces left behind by processes that no longer exist.
func New() (*Lab, error) {
	if err := Supported(); err != nil {
		return nil, err
	}
	if err := removeStaleNamespaces(); err != nil {
		return nil, err
	}
	name := strings.ToLower(rand.Text()[:6])
	return &Lab{name: name, done: make(chan struct{}), byAddr: map[netip.Addr]*Place{}}, nil
}

func removeStaleNamespaces() error {
	out, err := exec.Command("ip", "netns", "list").Output()
	if err != nil {
		return fmt.Errorf("listing network namespaces: %w", err)
	}
	var errs []error
	for line := range strings.Lines(string(out)) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		var pid int
		if _, err := fmt.Sscanf(name, prefix+"-%d-", &pid); err != nil {
			continue
		}
		if !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
			continue
		}
		err := run("ip", "netns", "del", name)
		if _, still := os.Stat("/run/netns/" + name); still == nil { // another test may have removed it
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Close removes the lab's namespaces and devices. All processes in them must have exited.
func (l *Lab) Close() error {
	close(l.done)
	l.mu.Lock()
	var errs []error
	for _, p := range l.byAddr {
		errs = append(errs, p.tun.Close())
	}
	spaces := l.namespaces
	l.mu.Unlock()
	l.wg.Wait()
	for _, s := range slices.Backward(spaces) {
		errs = append(errs, run("ip", "netns", "del", s))
	}
	return errors.Join(errs...)
}

// newNamespace creates a network namespace with loopback up, and returns its name.
func (l *Lab) newNamespace() (string, error) {
	l.mu.Lock()
	name := fmt.Sprintf("%s-%d-%s-%d", prefix, os.Getpid(), l.name, len(l.namespaces))
	l.namespaces = append(l.namespaces, name)
	l.mu.Unlock()
	if err := run("ip", "netns", "add", name); err != nil {
		return "", err
	}
	return name, run("ip", "-n", name, "link", "set", "lo", "up")
}

// Public adds a host with its own public address.
func (l *Lab) Public(link Link) (*Place, error) {
	space, err := l.newNamespace()
	if err != nil {
		return nil, err
	}
	return l.attach(space, space, link)
}

// Home adds a host behind a new NAT router.
func (l *Lab) Home(nat NAT, link Link) (*Place, error) {
	router, err := l.newNamespace()
	if err != nil {
		return nil, err
	}
	inside, err := l.newNamespace()
	if err != nil {
		return nil, err
	}
	p, err := l.attach(router, inside, link)
	if err != nil {
		return nil, err
	}
	p.lan = l.newLAN("lan")
	if err := p.build(nat); err != nil {
		return nil, fmt.Errorf("building a home: %w", err)
	}
	return p, nil
}

// newLAN returns a LAN with an unused /24 subnet. bridge names the router's interface to it.
func (l *Lab) newLAN(bridge string) *lan {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.homes++
	return &lan{net: fmt.Sprintf("192.168.%d", l.homes), bridge: bridge}
}

// StrayPackets returns how many packets for private addresses have reached the lab's internet.
func (l *Lab) StrayPackets() int64 { return l.stray.Load() }

// attach connects the namespace outer to the lab's switch with a new public address. The returned Place runs its
// processes in inner.
func (l *Lab) attach(outer, inner string, link Link) (*Place, error) {
	l.mu.Lock()
	l.places++
	n := l.places
	l.mu.Unlock()
	p := &Place{
		lab: l, outer: outer, inner: inner,
		Addr: netip.AddrFrom4([4]byte{11, 0, byte(n), 1}),
	}
	p.Inside = p.Addr
	tun, device, err := openTUN()
	if err != nil {
		return nil, err
	}
	p.tun = tun
	err = runAll(
		[]string{"ip", "link", "set", device, "netns", outer, "name", "wan"},
		// Without an IPv6 address, the kernel sends no router solicitations.
		[]string{"ip", "-n", outer, "link", "set", "wan", "addrgenmode", "none"},
		[]string{"ip", "-n", outer, "addr", "add", p.Addr.String() + "/8", "dev", "wan"},
		[]string{"ip", "-n", outer, "link", "set", "wan", "mtu", strconv.Itoa(link.mtu()), "txqueuelen", "10000", "up"},
		[]string{"ip", "-n", outer, "route", "add", "default", "dev", "wan"},
	)
	if err != nil {
		return nil, errors.Join(err, tun.Close())
	}
	seed := uint64(n)
	p.down = newPipe(link, 2*seed, p.write)
	p.up = newPipe(link, 2*seed+1, l.forward)
	l.mu.Lock()
	l.byAddr[p.Addr] = p
	l.mu.Unlock()
	l.wg.Go(func() { p.read() })
	l.wg.Go(func() { p.up.run(l.done) })
	l.wg.Go(func() { p.down.run(l.done) })
	return p, nil
}

// internetHops is how many routers an IPv4 packet must survive between two places. ttlOffset locates its TTL.
const internetHops, ttlOffset = 6, 8

// forward routes a packet to the downlink of its destination.
func (l *Lab) forward(packet []byte) {
	to := destination(packet)
	if to.IsPrivate() {
		l.stray.Add(1)
	}
	l.mu.RLock()
	p := l.byAddr[to]
	l.mu.RUnlock()
	if p != nil && (!to.Is4() || packet[ttlOffset] > internetHops) {
		p.down.put(packet, time.Now())
	}
}

func runAll(commands ...[]string) error {
	for _, c := range commands {
		if err := run(c[0], c[1:]...); err != nil {
			return err
		}
	}
	return nil
}

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
