package main

import (
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	idleMembers   = 3
	idleCPUWindow = 30 * time.Second
)

// idleSites measures a site of this program and one of idleRelease at the same time, after a pull on each member.
func (l *downloadLab) idleSites() {
	l.r.logf("building %s", idleRelease)
	released, source := *l.r, l.t.TempDir()
	cluster.BuildRelease(l.t, source, idleRelease)
	released.binary = filepath.Join(source, "dockchain")
	sites := map[string]mesh{ours: l.startSite(idleMembers), baseline: l.with(l.t, &released).startSite(idleMembers)}
	img := l.push(tenLayers, smallLayer)
	for _, site := range sites {
		for _, n := range site {
			l.check(l.pull(n, img))
		}
	}
	retry.Sleep(l.t.Context(), settleTime+settleTime/4)
	for range l.r.rounds {
		before := map[string]float64{ours: l.cpu(sites[ours]), baseline: l.cpu(sites[baseline])}
		retry.Sleep(l.t.Context(), idleCPUWindow)
		l.check(l.t.Context().Err())
		for name, site := range sites {
			l.record(name, 1000*(l.cpu(site)-before[name])/idleMembers/idleCPUWindow.Seconds())
		}
	}
}
