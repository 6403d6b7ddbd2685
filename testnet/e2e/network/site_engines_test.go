//go:build e2e

package network

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// Docker Engines and containerds on one LAN pull an uncached image at once, and their nodes share the download.
func TestSiteOfEngines(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	pullWithEngines(t, newSiteLab(t, 6))
}

// TestSiteOfEnginesWithLogins is like TestSiteOfEngines, with a registry that requires a login.
func TestSiteOfEnginesWithLogins(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	pullWithEngines(t, newTeamLab(t, 4))
}

func pullWithEngines(t *testing.T, l *siteLab) {
	t.Helper()
	each := len(l.desks) / 2
	i := l.push(fixture.UnpackableImage(t))
	name := "localhost:5000/" + l.host + "/" + i.tag()
	want := i.Root.Digest.String()
	pulls := make([]func() (string, error), 0, len(l.desks))
	for n, d := range l.desks {
		if n < each {
			docker := tool.StartEngine(t, d.place.WithinNet(), "none", "{}")
			pulls = append(pulls, func() (string, error) { return docker.Try("pull", name) })
			continue
		}
		ctr := tool.StartContainerd(t, nil, d.place.WithinNet()...)
		pulls = append(pulls, func() (string, error) {
			if out, err := ctr.Try("images", "pull", "--plain-http", name); err != nil {
				return out, err
			}
			return ctr.Try("images", "ls", "name=="+name)
		})
	}
	var wg sync.WaitGroup
	for n, pull := range pulls {
		wg.Go(func() {
			if out, err := pull(); err != nil || !strings.Contains(out, want) {
				t.Errorf("node %d: %v: %s", n+1, err, out)
			}
		})
	}
	wg.Wait()
	if !slices.ContainsFunc(l.desks, func(d *siteDesk) bool { return l.fetched(d) < i.Blobs[fixture.LargestBlob(i.Layout)] }) {
		t.Error("every node downloaded the image from the registry")
	}
}
