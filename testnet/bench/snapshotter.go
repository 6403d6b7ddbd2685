package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	ourSnapshotter = mountpaths.SnapshotterName
	overlayfs      = "overlayfs"
)

// Each of these groups of series is measured in a lab of its own.
const (
	earlySeries    = "snapshotter"
	beforeSeries   = "before" // early starts with a program that has no differ
	verifiedSeries = "verified-pull"
)

// A snapshotterLab has docker-registry with the Debian images, and starts machines that pull from it or from a member.
type snapshotterLab struct {
	r        *rig
	group    string // of its series
	binary   string
	plan     []plannedRow
	samples  series
	images   debianImages
	programs string // directory of stargz, cri and pause, if the plan needs them
	net      *netns.Lab
	source   *netns.Place   // the registry's network
	vacant   []*netns.Place // in that network, left by removed machines
	origin   *labMachine    // runs the registry
	warm     *memoryWarmer  // by default only for what an early start writes
	machines int
}

func (r *rig) snapshotters(ctx context.Context, plan []plannedRow, s series) error {
	for _, g := range []struct {
		name, binary string
		measure      func(*snapshotterLab, testing.TB)
	}{
		{verifiedSeries, r.binary, (*snapshotterLab).measureVerifiedPulls},
		{earlySeries, r.binary, (*snapshotterLab).measureEarlyStarts},
		{beforeSeries, r.before, (*snapshotterLab).measureEarlyStarts},
	} {
		if !needs(plan, g.name) {
			continue
		}
		l := &snapshotterLab{r: r, group: g.name, binary: g.binary, plan: plan, samples: s}
		err := withFakeTB(ctx, func(t testing.TB) {
			t = tempDirTB{t, r.dir}
			l.open(t)
			g.measure(l, t)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// open starts the lab's network and registry, until t ends.
func (l *snapshotterLab) open(t testing.TB) {
	var err error
	l.images, err = l.r.buildDebianImages(t.Context())
	fatalIf(t, err)
	l.programs = t.TempDir()
	l.warm = &memoryWarmer{dir: t.TempDir(), size: 500 * oneMB}
	l.net, err = netns.New()
	fatalIf(t, err)
	t.Cleanup(func() {
		if err := errors.Join(l.warm.end(), l.net.Close()); err != nil {
			t.Error(err)
		}
	})
	if l.group == verifiedSeries {
		l.source, err = l.net.Home(netns.Cone, netns.Link{})
	} else {
		l.source, err = l.net.Public(netns.Link{})
	}
	fatalIf(t, err)
	l.startRegistry(t, l.prepare(t))
}

func (l *snapshotterLab) measureEarlyStarts(t testing.TB) {
	for _, image := range debianImageNames {
		if l.needs(image) {
			l.measureImage(t, image)
		}
	}
	if !l.needs("cri-far", "docker-near", "cri-near", "complete") {
		return
	}
	holder := l.startHolder(t, pythonImage)
	for _, name := range []string{"cri-far", "docker-near", "cri-near"} {
		l.measureClient(t, name, holder)
	}
	if l.needs("complete") {
		l.measureComplete(t, holder)
	}
}

// needs reports whether the plan uses any of the given series, or one below them.
func (l *snapshotterLab) needs(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return needs(l.plan, l.group+"/"+name) })
}

func (l *snapshotterLab) runsPods() bool {
	return l.group == verifiedSeries || l.needs("cri-far", "cri-near")
}

func (l *snapshotterLab) record(name string, v float64) {
	l.samples.add(l.group+"/"+name, v)
	l.r.logf("%s/%s: %.2f", l.group, name, v)
}

func (l *snapshotterLab) layout(t testing.TB, image string) imageDir {
	dir, _, err := l.images.open(image)
	fatalIf(t, err)
	return dir
}

func fatalIf(t testing.TB, err error) {
	if err != nil {
		t.Fatal(err)
	}
}

// scope calls f, and removes the machines that it has started.
func (l *snapshotterLab) scope(t testing.TB, f func(testing.TB)) {
	fatalIf(t, withFakeTB(t.Context(), func(t testing.TB) { f(tempDirTB{t, l.r.dir}) }))
}

// prepare builds the programs and converted images that the plan needs, and returns the images for the registry.
func (l *snapshotterLab) prepare(t testing.TB) (images []string) {
	if l.runsPods() {
		cluster.BuildPodTools(t, l.programs)
	}
	for _, image := range debianImageNames {
		images = append(images, image, image+nextSuffix)
		if l.needs(image + "/stargz") {
			l.r.logf("preparing %s", image+stargzSuffix)
			program := filepath.Join(l.programs, stargz)
			fatalIf(t, buildStargz(t.Context(), program))
			fatalIf(t, l.images.convertToStargz(t.Context(), program, image))
			images = append(images, image+stargzSuffix)
		}
	}
	return images
}

// measureImage measures docker run over the slow link. The ordinary pull is timed once.
func (l *snapshotterLab) measureImage(t testing.TB, image string) {
	read, err := l.images.megabytesRead(image)
	fatalIf(t, err)
	l.record(image+"/read", read)
	l.record(image+"/size", float64(l.layout(t, image).size)/oneMB)
	for range l.r.rounds {
		l.scope(t, func(t testing.TB) { l.measureRollout(t, image) })
		l.measureRun(t, machineConfig{name: image + "/stargz", snapshotter: stargz}, image+stargzSuffix)
	}
	l.measureRun(t, machineConfig{name: image + "/ordinary", snapshotter: overlayfs}, image)
}

// measureRollout measures early starts in a new site, which knows nothing of earlier reads. The first machine gets the
// image from a member that has only cached it. That machine is then the only source of the others.
func (l *snapshotterLab) measureRollout(t testing.TB, image string) {
	holder := l.startHolder(t, image)
	first := l.startMachine(t, machineConfig{name: image + "/first", snapshotter: ourSnapshotter, member: holder})
	l.measureStart(t, first, image)
	if !l.needs(image+"/started", image+"/update") {
		return
	}
	first.place.Shape(netns.Link{})
	first.awaitComplete(t)
	l.awaitIndexes(t, first, image)
	holder.stopNode()
	l.measureRun(t, machineConfig{name: image + "/started", snapshotter: ourSnapshotter, member: first}, image)
	update := machineConfig{name: image + "/update", snapshotter: ourSnapshotter, member: first}
	l.measureRun(t, update, image+nextSuffix)
}

// measureClient compares the first start of the Python image with an ordinary pull, which is timed once.
func (l *snapshotterLab) measureClient(t testing.TB, name string, holder *labMachine) {
	for _, snapshotter := range append(slices.Repeat([]string{ourSnapshotter}, l.r.rounds), overlayfs) {
		l.measureRun(t, machineConfig{
			name:        name + "/" + snapshotter,
			snapshotter: snapshotter,
			member:      holder,
			near:        strings.HasSuffix(name, "near"),
			cri:         strings.HasPrefix(name, "cri"),
		}, pythonImage)
	}
}

// measureRun runs an image on a new machine, if the plan needs that.
func (l *snapshotterLab) measureRun(t testing.TB, config machineConfig, image string) {
	if !l.needs(config.name) {
		return
	}
	l.scope(t, func(t testing.TB) { l.measureStart(t, l.startMachine(t, config), image) })
}

// settle prepares a timed pull that writes a whole image, compressed and unpacked.
func (l *snapshotterLab) settle(t testing.TB, image string) {
	fatalIf(t, l.warm.settleFor(4*l.layout(t, image).size))
}

// measureStart runs an image. If the plan needs it, it then waits for the complete image, and records the total cost.
func (l *snapshotterLab) measureStart(t testing.TB, m *labMachine, image string) {
	total := m.name + "/total"
	if m.near || m.snapshotter == overlayfs || l.needs(total) {
		l.settle(t, image)
	} else {
		fatalIf(t, l.warm.settle())
	}
	received, cpu, written, disk := m.place.Received(), m.cpu(t), m.written(t), m.diskUsage(t)
	l.timeStart(t, m, image)
	if !l.needs(total) {
		return
	}
	if m.snapshotter == ourSnapshotter {
		m.awaitComplete(t)
		m.awaitSteadyDisk(t)
	}
	l.record(total+"/received", float64(m.place.Received()-received)/oneMB)
	l.record(total+"/cpu", m.cpu(t)-cpu)
	l.record(total+"/written", m.written(t)-written)
	l.record(total+"/disk", m.diskUsage(t)-disk)
	l.logProcesses(m)
}

// timeStart records the time and the megabytes received until a container's first line.
func (l *snapshotterLab) timeStart(t testing.TB, m *labMachine, image string) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	// Whether an update starts early is what its row measures.
	mustBeEarly := m.snapshotter == ourSnapshotter && !strings.HasSuffix(image, nextSuffix)
	isValid := make(chan bool, 1)
	go func() { isValid <- !mustBeEarly || m.awaitEarlyLayers(ctx) }()

	before, began := m.place.Received(), time.Now()
	m.runImage(l.ref(image))
	received, ended := m.place.Received()-before, time.Now()
	cancel()
	l.record(m.name+"/time", ended.Sub(began).Seconds())
	if !m.near {
		l.record(m.name+"/bytes", float64(received)/oneMB)
	}
	m.WriteFile(daemonLogs+"/times", fmt.Sprintf("began %s\nready %s\n", began.UTC(), ended.UTC()))
	if ok := <-isValid; !ok {
		t.Fatalf("%s did not start early:\n%s", m.name, m.Run("dockchain", "fetches", "--home", snapshotterHome))
	}
}

// measureComplete compares an image that has started early with an ordinary one, once both are complete.
func (l *snapshotterLab) measureComplete(t testing.TB, holder *labMachine) {
	var machines []*labMachine
	for _, name := range []string{ourSnapshotter, overlayfs} {
		m := l.startMachine(t, machineConfig{name: "complete/" + name, snapshotter: name, member: holder, near: true})
		m.runImage(l.ref(pythonImage))
		if name == ourSnapshotter {
			m.awaitComplete(t)
		}
		machines = append(machines, m)
	}
	shell := []string{"docker", "run", "--network", "none", l.ref(pythonImage), "sh", "-c"}
	for _, m := range slices.Repeat(machines, l.r.rounds) {
		run := func(name, script string) {
			began := time.Now()
			m.Run(append(shell, script)...)
			l.record("complete/"+name+"/"+m.snapshotter+"/time", time.Since(began).Seconds())
		}
		const readAll = "find / -xdev -type f -exec cat {} + >/dev/null"
		m.Run(append(shell, `sync; find / -xdev -type f | python3 -c "$0"`, evictProgram)...)
		// The file behind a mount has a page cache of its own.
		m.Run("sh", "-c", `find /var/lib/dockchain -xdev -type f -size +1M -exec dd if={} iflag=nocache count=0 \;`)
		fatalIf(t, l.warm.settleFor(largeImage))
		cached := m.cached(t)
		run("cold", readAll)
		l.record("complete/cache/"+m.snapshotter, m.cached(t)-cached)
		run("warm", readAll)
		for range 5 {
			run("start", "true")
		}
	}
}

// evictProgram drops the files named on standard input from the page cache.
const evictProgram = `import os, sys
for name in sys.stdin.buffer:
    with open(name[:-1]) as f: os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)`
