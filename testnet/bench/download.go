package main

import (
	"context"
	"fmt"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
)

// downloads measures the planned rows download/…, direct/… and cache/…, each round with new nodes and images.
func (r *rig) downloads(ctx context.Context, plan []plannedRow, s series) error {
	for _, row := range []struct {
		name    string
		measure func(*downloadLab)
	}{
		{"direct/nginx", (*downloadLab).behindNginx},
		{"direct/full-link", (*downloadLab).fullLink},
		{"download/docker", (*downloadLab).docker},
		{"download/containerd", (*downloadLab).containerd},
		{"download/holders", (*downloadLab).holders},
		{"download/cold-site", (*downloadLab).coldSite},
		{"download/last-megabyte", (*downloadLab).lastMegabyte},
		{"download/small-image", (*downloadLab).smallImage},
		{"download/memory", (*downloadLab).memory},
		{"cache/zipf", (*downloadLab).zipf},
	} {
		for round := 0; round < r.rounds && needs(plan, row.name); round++ {
			err := withFakeTB(ctx, func(t testing.TB) { row.measure(r.openDownloadLab(t, row.name, s)) })
			if err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
		}
	}
	return nil
}

// holders times pulls from one and from four members. The registry is down, because it would be faster than they are.
func (l *downloadLab) holders() {
	for name, holders := range map[string]int{baseline: 1, ours: 4} {
		img, site := l.push(1, largeLayer), l.startSite(1+holders)
		img.rate.Store(0)
		for _, n := range site[1:] {
			l.check(l.pull(n, img))
		}
		for _, n := range site[1:] {
			change := api.LimitsChange{Upload: new(int64(holderRate)), LimitLAN: new(true)}
			_, err := n.SetLimits(l.t.Context(), api.LimitsRequest{LimitsChange: change})
			l.check(err)
		}
		img.down.Store(true)
		l.time(name, func() error { return l.pull(site[0], img) })
		site.kill()
	}
}

func (l *downloadLab) coldSite() {
	img := l.push(1, largeLayer)
	l.time(baseline, func() error { return l.pull(nil, img) })
	site := l.startSite(coldMembers)
	l.check(l.r.warm.settle())
	l.time(ours, func() error {
		var g errgroup.Group
		for _, n := range site {
			g.Go(func() error { return l.pull(n, img) })
		}
		return g.Wait()
	})
	l.record("copies/"+ours, float64(img.toNodes.Load())/float64(img.layer().Size))
}

func (l *downloadLab) lastMegabyte() {
	for name, n := range map[string]*nodeProcess{baseline: nil, ours: l.startSite(1)[0]} {
		img := l.push(1, largeLayer)
		layer := img.layer()
		size := min(oneMB, layer.Size)
		l.check(l.getManifest(n, img))
		l.time(name, func() error {
			return l.get(n, img, "blobs/"+layer.Digest.String(), fmt.Sprintf("bytes=%d-", layer.Size-size), size)
		})
	}
}

func (l *downloadLab) smallImage() {
	n, large := l.startSite(1)[0], l.push(6, largeLayer)
	first, second := l.push(1, smallLayer), l.push(1, smallLayer)
	l.check(l.pull(n, l.push(1, smallLayer))) // opens the connections
	l.time(baseline, func() error { return l.pull(n, first) })

	ended := make(chan error, 1)
	go func() { ended <- l.pull(n, large) }() // at the latest when the node is killed
	l.check(await(l.t.Context(), n.process, func() (bool, error) {
		return large.toNodes.Load() > large.layer().Size || len(ended) > 0, nil
	}))
	if len(ended) > 0 {
		l.t.Fatalf("the large pull ended too early: %v", <-ended)
	}
	l.time(ours, func() error { return l.pull(n, second) })
}

func (l *downloadLab) memory() {
	for name, size := range map[string]int64{baseline: hugeLayer / 10, ours: hugeLayer} {
		img, n := l.push(1, size), l.startSite(1, "--storage-quota", "20GB")[0]
		img.rate.Store(hugeLayerRate)
		l.time("seconds/"+name, func() error { return l.pull(n, img) })
		peak, err := n.statusBytes("VmHWM")
		l.check(err)
		l.record(name, float64(peak)/oneMB)
		n.kill()
	}
}
