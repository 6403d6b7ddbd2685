package main

import (
	"fmt"
	"os"
	"path/filepath"

	ratelimit "golang.org/x/time/rate"

	"github.com/dockchains/dockchain/testnet/internal/nginx"
)

const (
	nginxAddress   = "127.0.0.1:8080" // in the lab's network namespace
	nginxLayer     = 64 * oneMB
	fullLinkLayers = 12
	fullLinkLayer  = 16 * oneMB
	fullLinkRate   = 8 * oneMB // bytes per second, for all connections together
)

// directRows returns the benchmark rows for registries at which more connections gain nothing.
func directRows() []plannedRow {
	row := func(name, what, unit string, bound float64) plannedRow {
		name = "direct/" + name
		return plannedRow{
			name: name, what: what, unit: unit, digits: 2, aim: &aim{ratio: true, bound: bound},
			ours: name + "/" + ours,
			who:  "without a node", peer: name + "/" + baseline,
		}
	}
	return []plannedRow{
		row("nginx/first", fmt.Sprintf("a layer of %d MB behind a cold nginx cache", nginxLayer/oneMB), seconds, 1.2),
		row("nginx/first/copies", "the same, downloaded from the origin", copiesSent, 3.01),
		row("nginx/later", "the next such layer", seconds, 1.2),
		row("nginx/later/copies", "the same, downloaded from the origin", copiesSent, 1.01),
		row("full-link", fmt.Sprint(fullLinkLayers, " layers over a link that one connection fills"), "requests", 1.3),
	}
}

func newFullLink() *ratelimit.Limiter { return ratelimit.NewLimiter(fullLinkRate, 256<<10) }

// behindNginx pulls two images in a row. Downloads that nginx continues for the first one slow down the second.
func (l *downloadLab) behindNginx() {
	nginx.Start(l.t, nginxAddress, l.registry.server.URL, l.place.Within()...)
	l.directURL = "http://" + nginxAddress
	config := filepath.Join(l.t.TempDir(), "config.toml")
	l.check(os.WriteFile(config, fmt.Appendf(nil, "[upstream]\ninstead = { %q = %q }\n", cloudHost, l.directURL), 0o600))
	for name, n := range map[string]*nodeProcess{baseline: nil, ours: l.startSite(1, "--config", config)[0]} {
		link := newFullLink()
		for _, step := range []string{"first", "later"} {
			img := l.push(1, nginxLayer)
			img.link.Store(link)
			l.time(step+"/"+name, func() error { return l.pull(n, img) })
			l.record(step+"/copies/"+name, float64(img.layerGets.Load())) // nginx asks for no ranges
		}
	}
}

func (l *downloadLab) fullLink() {
	for name, n := range map[string]*nodeProcess{baseline: nil, ours: l.startSite(1)[0]} {
		img := l.push(fullLinkLayers, fullLinkLayer)
		img.link.Store(newFullLink())
		l.time("seconds/"+name, func() error { return l.pull(n, img) })
		l.record(name, float64(img.requests.Load()))
	}
}
