package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

// zstdPatch is the baseline zstd -9 --patch-from, on the tars.
const zstdPatch = "zstd"

// A patchLink is a link on which updates are timed, with the aims for their median and their worst time.
type patchLink struct {
	name          string
	link          netns.Link
	median, worst float64
}

var patchLinks = []patchLink{
	{"20mbit", netns.Link{Delay: 20 * time.Millisecond, Rate: 20e6 / 8}, 0.25, 0},
	{"100mbit", keeperLink, 0.6, 1.1},
	{"gigabit", netns.Link{Delay: time.Millisecond / 4, Rate: 1e9 / 8, MTU: 60_000}, 1.05, 0},
}

// A patchCase is an update that a user fetches from its author, once her node has made its patches.
type patchCase struct {
	name, from, to, compressor string
	aim                        float64 // for the bytes, as a share of the layers; or 0
	isMain                     bool    // one of the eleven updates of the main figure
}

func patchCases() (all []patchCase) {
	add := func(name, pairs, compressor string, aim float64, isMain bool) {
		version := func(n string) string { return strings.ReplaceAll(pairs, "+", n+"+") + n }
		all = append(all, patchCase{name, version("-1"), version("-2"), compressor, aim, isMain})
	}
	for _, pair := range []string{"python", "debian"} {
		add(pair, pair, "go", 0, true)
		add(pair+"-pgzip", pair, "pgzip", 0, true)
	}
	for _, pair := range []string{"node", "wordpress", "libraries", "sources"} {
		add(pair, pair, "go", 0, true)
	}
	add("five", "wordpress+sources+git-lfs+tomcat+service", "go", 0, true)
	add("git-lfs", "git-lfs", "go", 0.1, true)
	add("tomcat", "tomcat", "go", 0.17, true)
	add("service", "service", "go", 0.08, false)
	add("unstripped", "unstripped", "go", 0.08, false)
	for _, pair := range []string{"arm64", "linked", "toolchain"} {
		add(pair, pair, "go", 0, false)
	}
	add("large", "python", "large", 0, false)
	return append(all, patchCase{"unrelated", "python-1", "debian-2", "go", 0, false})
}

func patchSeries(who string, names ...string) string {
	return who + "/patch/" + strings.Join(names, "/")
}

func patchRows() (rows []plannedRow) {
	add := func(what, unit, who string, a *aim, names ...string) {
		row := plannedRow{name: patchSeries("updates", names...), what: what, unit: unit, digits: 3, ours: patchSeries(ours, names...), aim: a}
		if who != "" {
			row.name, row.who, row.peer = row.name+"/"+who, who, patchSeries(who, names...)
		}
		rows = append(rows, row)
	}
	below := func(bound float64, isRatio bool) *aim {
		if bound == 0 {
			return nil
		}
		return &aim{bound: bound, ratio: isRatio}
	}
	const share = "× the layers"
	for _, c := range patchCases() {
		if c.name == "large" {
			add("1 GB: bytes on the link", share, "", nil, c.name, "100mbit", "bytes")
			add("1 GB at 100 Mbit/s", seconds, "", nil, c.name, "100mbit", "time")
			add("1 GB: the user's memory", "MB", "", nil, c.name, "100mbit", "memory")
			add("1 GB: the author's memory", "MB", "", nil, c.name, "making", "memory")
			add("1 GB: until the patch is ready", seconds, "", nil, c.name, "making", "time")
			continue
		}
		add(c.name+": bytes on the link", share, zstdPatch, below(c.aim, false), c.name, "20mbit", "bytes")
		add(c.name+": bytes on the link", share, earlier, below(1, true), c.name, "20mbit", "bytes")
		add(c.name+": until the patch is ready", seconds, "", nil, c.name, "making", "time")
		for _, l := range patchLinks {
			bound := l.worst
			if c.name == "unrelated" {
				bound = 1.05
			}
			add(c.name+" at "+l.name, seconds, wholeLayers, below(bound, true), c.name, l.name, "time")
		}
	}
	add("median of eleven: bytes on the link", share, "", below(0.1, false), "median", "bytes")
	add("median of eleven: bytes on the link", "× zstd's patch", "", below(0.5, false), "median", zstdPatch)
	for _, l := range patchLinks {
		add("median of eleven at "+l.name, "× the whole layers", "", below(l.median, false), "median", l.name)
	}
	return rows
}

func (r *rig) patchUpdates(ctx context.Context, plan []plannedRow, s series) error {
	needsMedians := needs(plan, patchSeries(ours, "median"))
	for _, c := range patchCases() {
		wants := func(who string, names ...string) bool {
			return needs(plan, patchSeries(who, append([]string{c.name}, names...)...)) || (needsMedians && c.isMain && who != earlier)
		}
		for _, who := range []string{ours, earlier} {
			if !wants(who) {
				continue
			}
			if err := r.patchCase(ctx, c, who, wants, s); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
		}
		if wants(zstdPatch) {
			if err := r.zstdBaseline(ctx, c, s); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
		}
	}
	if needsMedians {
		addPatchMedians(s)
	}
	return nil
}

func addPatchMedians(s series) {
	over := func(figure func(c patchCase) float64) float64 {
		var all []float64
		for _, c := range slices.DeleteFunc(patchCases(), func(c patchCase) bool { return !c.isMain }) {
			all = append(all, figure(c))
		}
		return median(all)
	}
	beside := func(who string, names ...string) float64 {
		return over(func(c patchCase) float64 {
			path := append([]string{c.name}, names...)
			return median(s[patchSeries(ours, path...)]) / median(s[patchSeries(who, path...)])
		})
	}
	s.add(patchSeries(ours, "median", "bytes"), over(func(c patchCase) float64 {
		return median(s[patchSeries(ours, c.name, "20mbit", "bytes")])
	}))
	s.add(patchSeries(ours, "median", zstdPatch), beside(zstdPatch, "20mbit", "bytes"))
	for _, l := range patchLinks {
		s.add(patchSeries(ours, "median", l.name), beside(wholeLayers, l.name, "time"))
	}
}

// largeBlobs returns the names of an OCI layout's layers, and their size in all.
func largeBlobs(layout string) (names []string, size int64, _ error) {
	entries, err := os.ReadDir(imageDir{path: strings.TrimPrefix(layout, "oci:")}.blobs())
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Size() > 1<<20 {
			names, size = append(names, e.Name()), size+info.Size()
		}
	}
	return names, size, err
}

func (r *rig) zstdBaseline(ctx context.Context, c patchCase, s series) error {
	layout, err := r.gzipImage(ctx, c.to, c.compressor)
	_, size, sizeErr := largeBlobs(layout)
	patches, targets := 0, strings.Split(c.to, "+")
	for i, name := range strings.Split(c.from, "+") {
		base, baseErr := r.layerTar(ctx, name)
		target, targetErr := r.layerTar(ctx, targets[i])
		out, zstdErr := exec.CommandContext(ctx, "zstd", "-9", "--quiet", "--stdout", "--patch-from", base, target).Output()
		patches, err = patches+len(out), errors.Join(err, baseErr, targetErr, zstdErr)
	}
	s.add(patchSeries(zstdPatch, c.name, "20mbit", "bytes"), float64(patches)/float64(size))
	return errors.Join(err, sizeErr)
}

// A patchLab has an author's node with both versions of an image.
type patchLab struct {
	rig
	server, client *netns.Place
	author         *nodeProcess
	releases       [2]api.Published
	size           int64 // of the second version's layers
}

// patchCase measures c with the program who, and with ours also the baseline of whole layers.
func (r *rig) patchCase(ctx context.Context, c patchCase, who string, wants func(string, ...string) bool, s series) error {
	for _, link := range patchLinks {
		isFirst := len(s[patchSeries(who, c.name, "making", "time")]) == 0
		if !wants(who, link.name) && !(isFirst && wants(who, "making")) {
			continue
		}
		lab, err := netns.New()
		if err != nil {
			return err
		}
		l := &patchLab{rig: *r}
		l.dir = filepath.Join(r.dir, "patch")
		if who == earlier {
			l.binary = r.before
		}
		err = l.publish(ctx, lab, c, who, link.link.MTU, s)
		for i := 0; i < 2*r.rounds && err == nil && wants(who, link.name); i++ {
			if user := []string{who, wholeLayers, wholeLayers, who}[i%4]; user == who || (who == ours && wants(user, link.name)) {
				err = l.fetch(ctx, link.link, user != wholeLayers, func(name string, v float64) {
					s.add(patchSeries(user, c.name, link.name, name), v)
				})
			}
		}
		if l.author != nil {
			l.author.remove()
		}
		if err := errors.Join(err, lab.Close(), os.RemoveAll(l.dir)); err != nil {
			return err
		}
		r.logf("%s at %s, %s: %.3f", c.name, link.name, who, s[patchSeries(who, c.name, link.name, "time")])
	}
	return nil
}

// publish starts the author's node, publishes both versions, and waits for their patches.
func (l *patchLab) publish(ctx context.Context, lab *netns.Lab, c patchCase, who string, mtu int, s series) (err error) {
	from, err1 := l.gzipImage(ctx, c.from, c.compressor)
	to, err2 := l.gzipImage(ctx, c.to, c.compressor)
	layers, size, err3 := largeBlobs(to)
	server, err4 := lab.Public(netns.Link{MTU: mtu})
	client, err5 := lab.Public(netns.Link{MTU: mtu})
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		return err
	}
	l.server, l.client, l.size = server, client, size
	if l.author, err = l.runIsolated(ctx, server, filepath.Join(l.dir, "author")); err != nil {
		return err
	}
	for i, source := range []string{from, to} {
		if l.releases[i], err = l.author.Publish(ctx, api.PublishRequest{Source: source, As: fmt.Sprint("me/app:", i)}, nil); err != nil {
			return l.author.failure(err)
		}
		if i == 0 {
			if err := l.addReader(ctx); err != nil {
				return err
			}
		}
	}
	began := time.Now()
	err = await(ctx, l.author.process, func() (bool, error) {
		patches := os.DirFS(filepath.Join(l.author.home, "data", "chunks", "patches"))
		return who == earlier || !slices.ContainsFunc(layers, func(layer string) bool {
			found, _ := fs.Glob(patches, layer+"-*")
			return len(found) == 0
		}), nil
	})
	s.add(patchSeries(who, c.name, "making", "time"), time.Since(began).Seconds())
	peak, peakErr := l.author.statusBytes("VmHWM")
	s.add(patchSeries(who, c.name, "making", "memory"), float64(peak)/1e6)
	return errors.Join(err, peakErr)
}

// addReader lets a user fetch the first version, because an author without readers prepares no patches.
func (l *patchLab) addReader(ctx context.Context) error {
	user, err := l.runIsolated(ctx, l.client, filepath.Join(l.dir, "reader"), "--bootstrap", l.server.Addr.String())
	if err != nil {
		return err
	}
	defer user.remove()
	if _, err := user.Fetch(ctx, api.FetchRequest{Target: l.releases[0].Magnet}, nil); err != nil {
		return user.failure(err)
	}
	return nil
}

// fetch lets a new user fetch the second version. Her node is restarted first, so that it knows nothing about the link.
func (l *patchLab) fetch(ctx context.Context, link netns.Link, hasFirst bool, record func(string, float64)) error {
	home, join := filepath.Join(l.dir, "user"), []string{"--bootstrap", l.server.Addr.String()}
	defer os.RemoveAll(home)
	l.client.Shape(netns.Link{MTU: link.MTU})
	user, err := l.runIsolated(ctx, l.client, home, join...)
	if err != nil {
		return err
	}
	err = awaitSize(ctx, user, l.releases[0].Author, l.author)
	if err == nil && hasFirst {
		_, err = user.Fetch(ctx, api.FetchRequest{Target: l.releases[0].Magnet}, nil)
	}
	_ = user.Close() // only the client
	if user.stop(); err != nil {
		return user.failure(err)
	}
	l.client.Shape(link)
	if user, err = l.runIsolated(ctx, l.client, home, join...); err != nil {
		return err
	}
	defer user.remove()
	err = await(ctx, user.process, func() (bool, error) {
		peers, err := user.Peers(ctx)
		return slices.ContainsFunc(peers, func(p api.PeerStatus) bool { return p.Connected && p.Agent != "" }), err
	})
	if err != nil {
		return err
	}
	before, began := l.client.Sent()+l.client.Received(), time.Now()
	if _, err := user.Fetch(ctx, api.FetchRequest{Target: l.releases[1].Magnet}, nil); err != nil {
		return user.failure(err)
	}
	record("time", time.Since(began).Seconds())
	record("bytes", float64(l.client.Sent()+l.client.Received()-before)/float64(l.size))
	peak, err := user.statusBytes("VmHWM")
	record("memory", float64(peak)/1e6)
	return err
}
