package swarm

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/anacrolix/dht/v2"

	"github.com/dockchains/dockchain/internal/retry"
)

// routerGrace is how long after the first router's answer the others may still answer.
const routerGrace = 200 * time.Millisecond

const routerNameTTL = 5 * time.Minute

// liveRouters resolves and queries all hosts at once, and returns the addresses that answer first. The DHT library
// would resolve them one by one, and wait two seconds for every three silent addresses.
//
// If none answers, it returns one of them. Without any, the library would start over every minute, not twice an hour.
func liveRouters(hosts []string, resolve func(string) []dht.Addr, answers func(dht.Addr) bool) []dht.Addr {
	var mu sync.Mutex
	var live, silent []dht.Addr
	done := make(chan struct{})
	finish := sync.OnceFunc(func() { close(done) })
	query := func(a dht.Addr) {
		isLive := answers(a)
		mu.Lock()
		defer mu.Unlock()
		if !isLive {
			silent = []dht.Addr{a}
			return
		}
		live = append(live, a)
		time.AfterFunc(routerGrace, finish)
	}
	var wg sync.WaitGroup
	for _, host := range hosts {
		wg.Go(func() {
			for _, a := range resolve(host) {
				wg.Go(func() { query(a) })
			}
		})
	}
	go func() {
		wg.Wait() // bounded by the timeouts of DNS and of a query
		finish()
	}()
	<-done
	mu.Lock()
	defer mu.Unlock()
	if live == nil {
		return silent
	}
	return slices.Clone(live)
}

// A routerResolver resolves and caches the names of routers. The DHT library's would remember a first failure for five
// minutes.
type routerResolver struct {
	lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	uplink func() string // identifies the machine's way to the internet
	names  sync.Map      // host:port -> *routerName
}

type routerName struct {
	mu      sync.Mutex // held during a lookup
	addrs   []dht.Addr // from the last success
	expires time.Time

	backoff time.Duration // 0 unless the last lookup failed
	uplink  string        // at that time
}

// resolve returns the addresses of a host:port, or none if it does not resolve.
func (r *routerResolver) resolve(hostPort string) []dht.Addr {
	host, service, _ := net.SplitHostPort(hostPort)
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return nil
	}
	entry, _ := r.names.LoadOrStore(hostPort, &routerName{})
	name := entry.(*routerName)
	name.mu.Lock()
	defer name.mu.Unlock()
	if name.backoff > 0 && r.uplink() != name.uplink {
		name.backoff, name.expires = 0, time.Time{}
	}
	if time.Now().Before(name.expires) {
		return name.addrs
	}
	ips, err := r.lookup(context.Background(), host)
	if err != nil {
		name.uplink = r.uplink()
		name.backoff = retry.Backoff{Min: time.Second, Max: routerNameTTL}.Next(name.backoff)
		name.expires = time.Now().Add(name.backoff)
		return name.addrs
	}
	name.addrs, name.backoff, name.expires = nil, 0, time.Now().Add(routerNameTTL)
	for _, ip := range ips {
		at := netip.AddrPortFrom(ip.Unmap(), uint16(port))
		name.addrs = append(name.addrs, dht.NewAddr(net.UDPAddrFromAddrPort(at)))
	}
	return name.addrs
}
