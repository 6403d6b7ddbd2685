package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/mountpaths"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	snapshotterLarge = 10_000 * oneMB
	overlayfs        = "overlayfs"
)

// snapshotterRows returns the benchmark rows for early starts with Docker and CRI.
func snapshotterRows() []plannedRow {
	row := func(name, what, who, peer string, most float64) plannedRow {
		return plannedRow{
			name:   "snapshotter/" + name,
			what:   what,
			unit:   seconds,
			ours:   "snapshotter/" + name + "/" + mountpaths.SnapshotterName,
			who:    who,
			peer:   "snapshotter/" + peer,
			aim:    &aim{ratio: true, bound: most},
			digits: 2,
		}
	}
	converted := row("docker-far", "docker run over the slow link, beside a converted image", "stargz-snapshotter", "docker-far/stargz", 0)
	converted.name, converted.aim = "snapshotter/stargz", nil
	return []plannedRow{
		row("docker-far", "docker run of 1.6 GB over 100 Mbit/s and 20 ms", "ordinary pull", "docker-far/overlayfs", 0.05),
		converted,
		row("cri-far", "the same through CRI", "ordinary pull", "cri-far/overlayfs", 0.05),
		row("docker-near", "docker run of 1.6 GB over loopback", "ordinary pull", "docker-near/overlayfs", 0.2),
		row("cri-near", "the same through CRI", "ordinary pull", "cri-near/overlayfs", 0.2),
		row("large", "docker run of 10 GB over 100 Mbit/s and 20 ms", "1.6 GB", "docker-far/dockchain", 1.5),
		row("complete/start", "docker run of a complete image", overlayfs, "complete/start/overlayfs", 1.1),
		row("complete/cold", "reading all its files from disk", overlayfs, "complete/cold/overlayfs", 1.2),
		row("complete/warm", "reading all its files again", overlayfs, "complete/warm/overlayfs", 1.2),
	}
}

// A snapshotterLab has a machine with docker-registry and a node that has cached the image, behind a slow link.
type snapshotterLab struct {
	r        *rig
	samples  series
	net      *netns.Lab
	source   *netns.Place
	programs string
	machines int
}

func (r *rig) snapshotters(ctx context.Context, plan []plannedRow, s series) (err error) {
	l := &snapshotterLab{r: r, samples: s}
	if l.net, err = netns.New(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.net.Close()) }()
	if l.source, err = l.net.Public(netns.Link{Delay: 10 * time.Millisecond, Rate: earlyRate}); err != nil {
		return err
	}
	return withFakeTB(ctx, func(t testing.TB) {
		t = tempDirTB{t, r.dir}
		l.programs = t.TempDir()
		cluster.Build(t, l.programs, r.binary)
		l.scope(t, func(t testing.TB) {
			l.startSource(t, earlyImage, needs(plan, "snapshotter/docker-far/stargz"))
			for _, name := range []string{"docker-far", "cri-far", "docker-near", "cri-near"} {
				l.measureStarts(t, plan, name)
			}
			if needs(plan, "snapshotter/complete") {
				l.measureComplete(t)
			}
		})
		if needs(plan, "snapshotter/large") {
			l.startSource(t, snapshotterLarge, false)
			l.measureStarts(t, plan, "large")
		}
	})
}

// scope calls f, and removes the machines that it has started.
func (l *snapshotterLab) scope(t testing.TB, f func(testing.TB)) {
	if err := withFakeTB(t.Context(), func(t testing.TB) { f(tempDirTB{t, l.r.dir}) }); err != nil {
		t.Fatal(err)
	}
}

func (l *snapshotterLab) registry() string { return l.source.Addr.String() + ":5001" }
func (l *snapshotterLab) image() string    { return l.registry() + "/python:1" }

// startSource pushes an image to the registry, and waits until the node beside it has indexed the layers.
func (l *snapshotterLab) startSource(t testing.TB, size int64, withStargz bool) {
	layout := filepath.Join(l.programs, "layout")
	img, err := l.r.writeLazyImage(t.Context(), l.r.scaled(size), true)
	if err := errors.Join(err, os.Rename(img.path, layout)); err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(layout)
	converted := imageDir{path: filepath.Join(layout, stargz)}
	if withStargz {
		if err := l.convertToStargz(t.Context(), imageDir{path: layout}, converted); err != nil {
			t.Fatal(err)
		}
	}
	m := cluster.NewStandalone(t, l.programs, l.source)
	m.WriteFile("/etc/registry.yml", "version: 0.1\nstorage: {filesystem: {rootdirectory: /var/lib/registry}}\nhttp: {addr: ':5001'}\n")
	m.StartDaemon("docker-registry", "serve", "/etc/registry.yml")
	awaitSuccess(m, "bash", "-c", ": </dev/tcp/127.0.0.1/5001")
	m.Run("skopeo", "copy", "--dest-tls-verify=false", "oci:"+layout, "docker://"+l.image())
	if withStargz {
		m.Run("skopeo", "copy", "--dest-tls-verify=false", "oci:"+converted.path, "docker://"+l.image()+stargz)
	}
	m.Run("sh", "-ec", `tar c -C "$0" pause | podman import -c 'CMD ["/pause"]' - "$1"; podman push --tls-verify=false "$1"`,
		l.programs, l.registry()+"/pause:1")
	l.startNode(m, "--peer", "/ip4/0.0.0.0/tcp/4747")
	m.Run("dockchain", "preheat", "--site", "--home", snapshotterHome, l.image())
	awaitSuccess(m, "sh", "-c", `[ "$(ls "$0/chunks/tars" | grep -cx '[0-9a-f]*')" = 2 ]`, snapshotterHome)
	l.r.logf("the holder has %d MB", img.size/oneMB)
}

// measureStarts times the first line of a container on new machines. The ordinary pull is timed once.
func (l *snapshotterLab) measureStarts(t testing.TB, plan []plannedRow, name string) {
	for snapshotter, rounds := range map[string]int{mountpaths.SnapshotterName: l.r.rounds, stargz: l.r.rounds, overlayfs: 1} {
		for ; rounds > 0 && needs(plan, "snapshotter/"+name+"/"+snapshotter); rounds-- {
			l.scope(t, func(t testing.TB) {
				m := l.startMachine(t, snapshotter, strings.HasSuffix(name, "near"))
				l.time(t, name, snapshotter, func() {
					switch {
					case strings.HasPrefix(name, "cri"):
						runWithCRI(m)
					case snapshotter == stargz:
						runWithDocker(m, l.image()+stargz)
					default:
						runWithDocker(m, l.image())
					}
				})
				if snapshotter == mountpaths.SnapshotterName && !strings.Contains(m.ReadFile("/proc/1/mounts"), "erofs") {
					t.Fatal("no early start: ", m.Run("dockchain", "fetches", "--home", snapshotterHome))
				}
			})
		}
	}
}

// measureComplete compares an image that has started early with an ordinary one, once both are complete.
func (l *snapshotterLab) measureComplete(t testing.TB) {
	machines := map[string]*cluster.Machine{}
	for _, snapshotter := range []string{mountpaths.SnapshotterName, overlayfs} {
		m := l.startMachine(t, snapshotter, true)
		runWithDocker(m, l.image())
		awaitSuccess(m, "sh", "-c", "! grep erofs /proc/mounts")
		machines[snapshotter] = m
	}
	for range l.r.rounds {
		for snapshotter, m := range machines {
			run := func(name, script string) {
				l.time(t, "complete/"+name, snapshotter, func() { m.Run("docker", "run", "--network", "none", l.image(), "sh", "-c", script) })
			}
			const readAll = "find / -xdev -type f -exec cat {} + >/dev/null"
			m.Run("docker", "run", "--network", "none", l.image(), "sh", "-c",
				`sync; find / -xdev -type f | python3 -c "$0"`, evictProgram)
			run("cold", readAll)
			run("warm", readAll)
			for range 5 {
				run("start", "true")
			}
		}
	}
}

// evictProgram drops the files named on standard input from the page cache.
const evictProgram = `import os, sys
for name in sys.stdin.buffer:
    with open(name[:-1]) as f: os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)`

func (l *snapshotterLab) time(t testing.TB, name, snapshotter string, f func()) {
	if err := l.r.warm.settle(); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	f()
	took := time.Since(began).Seconds()
	l.samples.add("snapshotter/"+name+"/"+snapshotter, took)
	l.r.logf("%s with %s: %.2f s", name, snapshotter, took)
}
