package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	nethttp "net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

// These are baselines of the gzip updates.
const (
	earlier     = "earlier" // the program that -before gives
	wholeLayers = "whole"   // the first version is in another repository, so there is no base
	steadyLink  = "steady"  // the link has no outages
)

// thinLink has outages, except for the baseline steadyLink.
var thinLink = netns.Link{Delay: 20 * time.Millisecond, Rate: 1e6 / 8}

// A gzipCase is an update of one gzip layer. A job uploads it to a keeper, and a user fetches it from there.
type gzipCase struct {
	name, from, to, compressor string
	link                       netns.Link
	baseline                   string
	aims                       map[string]float64 // by measure; a ratio to the baseline, or 0 for none
}

func gzipCases() []gzipCase {
	slow := netns.Link{Delay: 20 * time.Millisecond, Rate: 20e6 / 8}
	fast := netns.Link{Delay: time.Millisecond / 4, Rate: 1e9 / 8, MTU: 60_000}
	type aims = map[string]float64
	return []gzipCase{
		{"python/go", "python-1", "python-2", "go", slow, skopeo, aims{"bytes": 0.1, "time": 0.25}},
		{"python/pgzip", "python-1", "python-2", "pgzip", slow, skopeo, aims{"bytes": 0.25, "time": 0.4}},
		{"debian/go", "debian-1", "debian-2", "go", slow, skopeo, aims{"bytes": 0.3, "time": 0}},
		{"debian/pgzip", "debian-1", "debian-2", "pgzip", slow, skopeo, aims{"bytes": 0.45, "time": 0}},
		{"unrelated", "python-1", "debian-2", "go", keeperLink, wholeLayers, aims{"bytes": 1.02, "time": 1.05}},
		{"outages/steady", "python-1", "python-2", "go", thinLink, steadyLink, aims{"bytes": 1.2, "time": 0}},
		{"outages/skopeo", "python-1", "python-2", "go", thinLink, skopeo, aims{"bytes": 0, "time": 0}},
		{"receiver", "python-1", "python-2", "go", slow, earlier, aims{"cpu": 0.85, "bytes": 1.01}},
		{"100mbit/python", "python-1", "python-2", "go", keeperLink, earlier, aims{"bytes": 1.05, "time": 0}},
		{"100mbit/debian", "debian-1", "debian-2", "go", keeperLink, earlier, aims{"bytes": 1.05, "time": 0}},
		{"gigabit", "python-1", "python-2", "go", fast, earlier, aims{"time": 1.05}},
		{"large", "python-1", "python-2", "large", updatesLink, earlier, aims{"memory": 0, "bytes": 0, "time": 0}},
	}
}

func (c gzipCase) series(who string) string { return who + "/gzip/" + c.name }

func gzipRows() (rows []plannedRow) {
	for _, c := range gzipCases() {
		for _, measure := range slices.Sorted(maps.Keys(c.aims)) {
			for _, way := range []string{"fetch", "upload"} {
				suffix := "/" + way + "/" + measure
				row := plannedRow{
					name: c.series("updates") + suffix,
					what: fmt.Sprintf("%s at %.0f Mbit/s: %s %s", c.name, 8*c.link.Rate/1e6, way, measure),
					unit: "MB", digits: 2, ours: c.series(ours) + suffix, who: c.baseline, peer: c.series(c.baseline) + suffix,
				}
				if measure == "time" || measure == "cpu" {
					row.unit = seconds
				}
				if bound := c.aims[measure]; bound > 0 {
					row.aim = &aim{ratio: true, bound: bound}
				}
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func (r *rig) gzipUpdates(ctx context.Context, plan []plannedRow, s series) error {
	for _, c := range gzipCases() {
		for i := 0; i < 2*r.rounds && needs(plan, c.series(ours)); i++ {
			if err := r.gzipRound(ctx, plan, c, []string{ours, c.baseline, c.baseline, ours}[i%4], s); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
		}
	}
	return nil
}

// A gzipLab has a server and a client. After an error, its steps do nothing.
type gzipLab struct {
	rig
	server, client *netns.Place
	env            []string
	record         func(name string, value float64)
	isPlanned      func(way string) bool
	hasOutages     bool
	err            error
}

func (r *rig) gzipRound(ctx context.Context, plan []plannedRow, c gzipCase, who string, s series) error {
	lab, err := netns.New()
	if err != nil {
		return err
	}
	defer lab.Close()
	from, err1 := r.gzipImage(ctx, c.from, c.compressor)
	to, err2 := r.gzipImage(ctx, c.to, c.compressor)
	server, err3 := lab.Public(netns.Link{MTU: c.link.MTU})
	client, err4 := lab.Public(netns.Link{MTU: c.link.MTU})
	l := &gzipLab{rig: *r, server: server, client: client}
	l.dir, l.record = filepath.Join(r.dir, "gzip"), func(name string, v float64) { s.add(c.series(who)+"/"+name, v) }
	l.isPlanned = func(way string) bool { return needs(plan, c.series(ours)+"/"+way) }
	l.hasOutages = c.link == thinLink && who != steadyLink
	l.env = append(r.nodeEnv(l.dir), "TMPDIR="+l.dir)
	defer os.RemoveAll(l.dir)
	if err := errors.Join(err1, err2, err3, err4, os.Mkdir(l.dir, 0o755), os.WriteFile(l.resolver(), nil, 0o600)); err != nil {
		return err
	}
	first := "app:1"
	switch who {
	case wholeLayers:
		first = "other:1"
	case skopeo:
		return l.withRegistry(ctx, to, c.link)
	case earlier:
		l.binary = r.before
	}
	return l.withKeeper(ctx, first, from, to, c.link)
}

func (l *gzipLab) resolver() string { return filepath.Join(l.dir, "resolv.conf") }

// run runs a command, and returns its output.
func (l *gzipLab) run(ctx context.Context, at *netns.Place, args ...string) string {
	if l.err != nil {
		return ""
	}
	line := append(at.WithinResolving(l.resolver()), args...)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	var messages strings.Builder
	cmd.Env, cmd.Stderr = l.env, &messages
	out, err := cmd.Output()
	if err != nil {
		l.err = fmt.Errorf("%s: %w: %s", args[1], err, &messages)
	}
	return strings.TrimSpace(string(out))
}

// measure records the time of a client's command, and the bytes on its link in both directions.
func (l *gzipLab) measure(ctx context.Context, way string, args ...string) {
	if !l.isPlanned(way) {
		if way == "upload" { // the fetch needs the image
			l.run(ctx, l.server, args...)
		}
		return
	}
	before, began := l.client.Sent()+l.client.Received(), time.Now()
	if l.hasOutages {
		l.runWithOutages(ctx, args...)
	} else {
		l.run(ctx, l.client, args...)
	}
	l.record(way+"/time", time.Since(began).Seconds())
	l.record(way+"/bytes", float64(l.client.Sent()+l.client.Received()-before)/1e6)
}

// measureNode is measure, and also records the CPU time of the node that receives the layer.
func (l *gzipLab) measureNode(ctx context.Context, receiver *nodeProcess, way string, args ...string) {
	before, err1 := receiver.cpu()
	l.measure(ctx, way, args...)
	after, err2 := receiver.cpu()
	l.record(way+"/cpu", after-before)
	l.err = cmp.Or(l.err, err1, err2)
}

func (l *gzipLab) withRegistry(ctx context.Context, layout string, link netns.Link) error {
	client := &nethttp.Client{Transport: &nethttp.Transport{DialContext: l.server.DialContext}}
	registry, err := l.startDebianRegistryAt(ctx, endpoint{exec: l.server.Within()}, l.server.Addr.String()+":80", "", client)
	if err != nil {
		return err
	}
	defer registry.remove()
	l.client.Shape(link)
	name := "docker://" + registry.host + "/app:2"
	command := []string{skopeo, "--insecure-policy", "copy", "--retry-times=5"}
	l.measure(ctx, "upload", append(command, "--dest-tls-verify=false", layout, name)...)
	l.measure(ctx, "fetch", append(command, "--src-tls-verify=false", name, "dir:"+l.dir+"/pulled")...)
	return l.err
}

// withKeeper restarts the user's node before the update, so that it knows nothing about the link. The image
// from gets the name first.
func (l *gzipLab) withKeeper(ctx context.Context, first, from, to string, link netns.Link) error {
	keeper, err := l.runIsolated(ctx, l.server, filepath.Join(l.dir, "keeper"))
	if err != nil {
		return err
	}
	defer keeper.remove()
	author := l.run(ctx, l.client, l.binary, "author", "create", "-o", "name")
	if _, err := keeper.Pin(ctx, api.PinRequest{Target: author + "/*", Follow: true}, nil); err != nil {
		return cmp.Or(l.err, err)
	}
	key := "DOCKCHAIN_CI_KEY=" + l.run(ctx, l.client, l.binary, "author", "ci-key", "--keeper", l.server.Addr.String())
	home, join := filepath.Join(l.dir, "user"), []string{"--bootstrap", l.server.Addr.String()}
	fetch := []string{l.binary, "fetch", "--home", filepath.Join(home, "data")}
	l.run(ctx, l.server, "env", key, l.binary, "publish", from, "--as", "me/"+first)
	user, err := l.runIsolated(ctx, l.client, home, join...)
	if err != nil {
		return err
	}
	l.run(ctx, l.client, append(fetch, author+"/"+first)...)
	user.stop()

	l.client.Shape(link)
	l.measureNode(ctx, keeper, "upload", "env", key, l.binary, "publish", to, "--as", "me/app:2")
	if user, err = l.runIsolated(ctx, l.client, home, join...); err != nil {
		return err
	}
	defer user.remove()
	l.err = cmp.Or(l.err, awaitSize(ctx, user, author, keeper))
	l.measureNode(ctx, user, "fetch", append(fetch, author+"/app:2")...)
	for way, n := range map[string]*nodeProcess{"upload": keeper, "fetch": user} {
		peak, err := n.statusBytes("VmHWM")
		l.record(way+"/memory", float64(peak)/1e6)
		l.err = cmp.Or(l.err, err)
	}
	return l.err
}
