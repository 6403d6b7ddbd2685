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

	"github.com/dockchains/dockchain/internal/mountpaths"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	ourSnapshotter = mountpaths.SnapshotterName
	overlayfs      = "overlayfs"
)

// A snapshotterLab has docker-registry with the Debian images, and starts machines that pull from it or from a member.
type snapshotterLab struct {
	r        *rig
	plan     []plannedRow
	samples  series
	images   debianImages
	programs string // directory of stargz, cri and pause, if the plan needs them
	net      *netns.Lab
	source   *netns.Place  // the registry's network
	warm     *memoryWarmer // by default only for what an early start writes
	machines int
}

func (r *rig) snapshotters(ctx context.Context, plan []plannedRow, s series) (err error) {
	l := &snapshotterLab{r: r, plan: plan, samples: s}
	if l.net, err = netns.New(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.net.Close()) }()
	if l.source, err = l.net.Public(netns.Link{}); err != nil {
		return err
	}
	if l.images, err = r.buildDebianImages(ctx); err != nil {
		return err
	}
	return withFakeTB(ctx, func(t testing.TB) {
		t = tempDirTB{t, r.dir}
		l.programs = t.TempDir()
		l.warm = &memoryWarmer{dir: t.TempDir(), size: 500 * oneMB}
		defer func() { fatalIf(t, l.warm.end()) }()
		l.startRegistry(t, l.prepare(t))
		for _, image := range debianImageNames {
			if l.needs(image) {
				l.measureImage(t, image)
			}
		}
		if l.needs("cri-far", "docker-near", "cri-near", "complete") {
			holder := l.startHolder(t, pythonImage)
			for _, name := range []string{"cri-far", "docker-near", "cri-near"} {
				l.measureClient(t, name, holder)
			}
			if l.needs("complete") {
				l.measureComplete(t, holder)
			}
		}
	})
}

// needs reports whether the plan uses any of the given series, or one below them.
func (l *snapshotterLab) needs(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return needs(l.plan, "snapshotter/"+name) })
}

func (l *snapshotterLab) record(name string, v float64) {
	l.samples.add("snapshotter/"+name, v)
	l.r.logf("%s: %.2f", name, v)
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
	if l.needs("cri-far", "cri-near") {
		cluster.Build(t, l.programs, l.r.binary)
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
	l.timeStart(t, first, image)
	first.place.Shape(netns.Link{})
	l.measureDisk(t, first)
	if !l.needs(image + "/started") {
		return
	}
	first.awaitComplete()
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
	l.scope(t, func(t testing.TB) {
		m := l.startMachine(t, config)
		l.timeStart(t, m, image)
		l.measureDisk(t, m)
	})
}

// timeStart records the time and the megabytes received until a container's first line.
func (l *snapshotterLab) timeStart(t testing.TB, m *labMachine, image string) {
	if m.near || m.snapshotter == overlayfs {
		fatalIf(t, l.warm.settleFor(largeImage))
	} else {
		fatalIf(t, l.warm.settle())
	}
	before, began := m.place.Received(), time.Now()
	m.runImage(l.ref(image))
	received, ended := m.place.Received()-before, time.Now()
	l.record(m.name+"/time", ended.Sub(began).Seconds())
	if !m.near {
		l.record(m.name+"/bytes", float64(received)/oneMB)
	}
	m.WriteFile(daemonLogs+"/times", fmt.Sprintf("began %s\nready %s\n", began.UTC(), ended.UTC()))
	// Whether an update starts early is what its row measures.
	if m.snapshotter == ourSnapshotter && !strings.HasSuffix(image, nextSuffix) && !m.hasMountedLayers() {
		t.Fatalf("%s did not start early:\n%s", m.name, m.Run("dockchain", "fetches", "--home", snapshotterHome))
	}
}

// measureDisk records how much a machine's disk usage has grown, once its image is complete and nothing more is freed.
func (l *snapshotterLab) measureDisk(t testing.TB, m *labMachine) {
	if !l.needs(m.name + "/disk") {
		return
	}
	m.awaitComplete()
	used, changed := m.diskUsage(t), time.Now()
	m.Await("a steady disk usage", func() bool {
		if now := m.diskUsage(t); now != used {
			used, changed = now, time.Now()
		}
		return m.snapshotter == overlayfs || time.Since(changed) > 2*mountGrace
	})
	l.record(m.name+"/disk", float64(used-m.emptyDisk))
}

// measureComplete compares an image that has started early with an ordinary one, once both are complete.
func (l *snapshotterLab) measureComplete(t testing.TB, holder *labMachine) {
	var machines []*labMachine
	for _, name := range []string{ourSnapshotter, overlayfs} {
		m := l.startMachine(t, machineConfig{name: "complete/" + name, snapshotter: name, member: holder, near: true})
		m.runImage(l.ref(pythonImage))
		m.awaitComplete()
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
		fatalIf(t, l.warm.settleFor(largeImage))
		run("cold", readAll)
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
