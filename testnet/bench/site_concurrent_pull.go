package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A concurrentPullResult holds the measurements of all LAN hosts pulling an uncached image at once.
type concurrentPullResult struct {
	seconds   float64 // seconds until the last pull finished
	copies    float64 // bytes served by the registry, in multiples of the image size
	manifests int     // manifests served by the registry
	failed    int     // failed pulls
	cpu       float64 // CPU seconds of all nodes
	peak      float64 // highest peak memory of any node, in MB
}

// faultFraction is the fraction of the image that the registry has served when a fault is injected.
const faultFraction = 0.4

// rush has all hosts pull s at once. If upset is not nil, it is called midway to inject a fault into the node that has
// downloaded the most. That host's pull is excluded from the result.
func (o *siteLab) rush(ctx context.Context, s sample, upset func(*siteHost)) (res concurrentPullResult, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	before := o.cpu()
	for _, d := range o.hosts {
		d.before = d.fetched(ctx)
	}
	o.gate.Reset()
	var mu sync.Mutex
	var left *siteHost // the host with the injected fault
	var wg sync.WaitGroup
	stop := make(chan struct{})
	if upset != nil {
		wg.Go(func() {
			if d := o.awaitFetcher(ctx, stop, int64(faultFraction*float64(s.size))); d != nil {
				mu.Lock()
				left = d
				mu.Unlock()
				upset(d)
			}
		})
	}
	type pulled struct {
		*siteHost
		seconds float64
		err     error
	}
	answers := make(chan pulled, len(o.hosts))
	for _, d := range o.hosts {
		go func() {
			took, err := o.pull(ctx, d, s)
			answers <- pulled{d, took, err}
		}()
	}
	done := map[*siteHost]bool{}
	for range o.hosts {
		a := <-answers
		mu.Lock()
		out := left
		mu.Unlock()
		done[a.siteHost] = true
		switch {
		case a.siteHost == out:
		case a.err != nil:
			res.failed++
			o.r.logf("%s: %v", a.name, a.err)
		default:
			res.seconds = max(res.seconds, a.seconds)
		}
		if len(done) == len(o.hosts)-1 && out != nil && !done[out] {
			cancel() // the faulty host's pull may never finish
		}
	}
	close(stop)
	wg.Wait()
	if upset != nil && left == nil {
		err = errors.New("the pulls finished before the fault was injected")
	}
	counted := o.gate.Counted()
	res.copies, res.manifests = float64(counted.Blobs)/float64(s.size), counted.Manifests
	res.cpu = o.cpu() - before
	for _, d := range o.hosts {
		if n, err := d.statusBytes("VmHWM"); err == nil {
			res.peak = max(res.peak, float64(n)/1e6)
		}
	}
	return res, err
}

// awaitFetcher waits until the registry has served the given number of bytes, and returns the host that downloaded the
// most. It returns nil if stop is closed or ctx is done first.
func (o *siteLab) awaitFetcher(ctx context.Context, stop <-chan struct{}, bytes int64) *siteHost {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for o.gate.Counted().Blobs < bytes {
		select {
		case <-tick.C:
		case <-stop:
			return nil
		case <-ctx.Done():
			return nil
		}
	}
	var first *siteHost
	most := -1.0
	for _, d := range o.hosts {
		if n := d.fetched(ctx) - d.before; n > most {
			first, most = d, n
		}
	}
	return first
}

// fetched returns how many bytes the host's node has downloaded from registries.
func (d *siteHost) fetched(ctx context.Context) float64 {
	n, err := testnet.Metric(ctx, d.addresses.Socket, "dockchain_upstream_bytes_total")
	if err != nil {
		return 0 // the node was killed
	}
	return n
}

func (o *siteLab) cpu() float64 {
	var ps []*process
	for _, d := range o.hosts {
		ps = append(ps, d.process)
	}
	return cpuOf(ps)
}

func (r concurrentPullResult) String() string {
	return fmt.Sprintf("last %.1f s, %.2f copies, %d manifests, %d pulls failed, CPU %.1f s, %.0f MB resident",
		r.seconds, r.copies, r.manifests, r.failed, r.cpu, r.peak)
}
