package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mounts"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	earlyRate  = 12.5 * oneMB
	earlyNodes = 8
)

// earlyLink has 100 Mbit/s, and a round trip of 20 ms.
var earlyLink = netns.Link{Delay: 10 * time.Millisecond, Rate: earlyRate}

// earlyRows returns the benchmark rows for lazy pulls, in which podman starts a container before its image is
// downloaded.
func earlyRows() []plannedRow {
	row := func(name, what, ours, who, peer string, most float64) plannedRow {
		r := plannedRow{name: "early/" + name, what: what, unit: seconds, ours: "early/" + ours, who: who, peer: "early/" + peer, digits: 1}
		if most > 0 {
			r.aim = &aim{ratio: true, bound: most}
		}
		return r
	}
	received := row("bytes", "received before the output", "bytes", "files read, compressed", "read", 2)
	received.unit = memory
	return []plannedRow{
		row("far", "podman run of python over 100 Mbit/s and 20 ms", "far", "ordinary pull", "ordinary", 0.125),
		row("unknown", "the same, where nobody has started it before", "unknown", "ordinary pull", "ordinary", 0.25),
		row("near", "the same over loopback", "near", "image here", "here", 2),
		received,
		row("whole", "time until the image is complete", "whole", "its bytes on the wire", "wire", 1.15),
		row("eight", "eight nodes at once from one source, until the last one prints", "eight", "one node", "far", 3),
	}
}

// A lazyPullLab is a simulated network with a seeding node behind a slow link, and hosts that run podman.
type lazyPullLab struct {
	r      *rig
	lab    *netns.Lab
	place  *netns.Place // network namespace of the seeding node
	source *nodeProcess
	author string
	size   int64 // size of the test image in bytes
	count  int   // number of hosts started
}

// A podmanHost is a machine with podman, a node, and perhaps the service that mounts layers.
type podmanHost struct {
	*nodeProcess
	at      endpoint
	service *process
	running sync.WaitGroup // the podman run commands
}

func (r *rig) early(ctx context.Context, plan []plannedRow, s series) (err error) {
	if err := errors.Join(netns.Supported(), mounts.Check(r.dir)); err != nil {
		return fmt.Errorf("%w; choose rows with -run", err)
	}
	l := &lazyPullLab{r: r}
	if l.lab, err = netns.New(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.lab.Close()) }()
	if l.place, err = l.lab.Public(earlyLink); err != nil {
		return err
	}
	images, err := r.buildDebianImages(ctx)
	if err != nil {
		return err
	}
	read, err := images.megabytesRead(pythonImage)
	if err != nil {
		return err
	}
	s.add("early/read", read)
	if err := l.publish(ctx, images); err != nil {
		return err
	}
	runs := map[string]int{"far": r.rounds}
	for name, n := range map[string]int{"near": r.rounds, "eight": r.rounds, "whole": 1, "ordinary": 1} {
		if needs(plan, "early/"+name) {
			runs[name] = n
		}
	}
	return l.measureImage(ctx, plan, s, runs)
}

// measureImage runs the lazy-pull benchmarks on the published image. One host first runs and fully downloads
// the image, and becomes its only seeder. runs maps the name of each measurement to its number of repetitions. The
// samples go to s.
func (l *lazyPullLab) measureImage(ctx context.Context, plan []plannedRow, s series, runs map[string]int) error {
	publisher := l.source
	defer publisher.kill()
	if needs(plan, "early/unknown") {
		if err := l.measure(ctx, "unknown", s); err != nil {
			return err
		}
	}
	first, err := l.host(ctx, l.place, true)
	if err != nil {
		return err
	}
	defer first.remove()
	if err := errors.Join(first.run(ctx), first.awaitWhole(ctx), first.awaitIndexes(ctx)); err != nil {
		return err
	}
	publisher.kill()
	l.source = first.nodeProcess
	for _, name := range []string{"far", "near", "eight", "whole", "ordinary"} {
		for range runs[name] {
			if err := l.measure(ctx, name, s); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return nil
}

func (l *lazyPullLab) measure(ctx context.Context, name string, s series) error {
	hosts, err := l.hosts(ctx, name)
	defer func() {
		for _, h := range hosts {
			h.remove()
		}
	}()
	if err := errors.Join(err, l.r.warm.settle()); err != nil {
		return err
	}
	note := func(name string, v float64) { s.add("early/"+name, v); l.r.logf("early/%s: %.2f", name, v) }
	var g errgroup.Group
	sent, began := l.place.Sent(), time.Now()
	for _, h := range hosts {
		g.Go(func() error { return h.run(ctx) })
	}
	if err = g.Wait(); name == "whole" {
		err = errors.Join(err, hosts[0].awaitWhole(ctx))
		note("wire", float64(l.size)/earlyRate)
	}
	if note(name, time.Since(began).Seconds()); name == "far" {
		note("bytes", float64(l.place.Sent()-sent)/oneMB)
	}
	l.r.logf("the source sent %d MB", (l.place.Sent()-sent)/oneMB)
	if err == nil && name == "near" {
		err, began = hosts[0].awaitWhole(ctx), time.Now()
		err = errors.Join(err, hosts[0].run(ctx))
		note("here", time.Since(began).Seconds())
	}
	return err
}

// hosts starts the podman hosts for the named measurement: earlyNodes for "eight", otherwise one. For "near" the host
// shares the seeder's network namespace, and for "ordinary" it does not pull lazily.
func (l *lazyPullLab) hosts(ctx context.Context, name string) (all []*podmanHost, err error) {
	for len(all) == 0 || name == "eight" && len(all) < earlyNodes {
		place := l.place
		if name != "near" {
			if place, err = l.lab.Public(netns.Link{}); err != nil {
				return all, err
			}
		}
		h, err := l.host(ctx, place, name != "ordinary")
		if err != nil {
			return all, err
		}
		all = append(all, h)
	}
	return all, nil
}

func (l *lazyPullLab) publish(ctx context.Context, images debianImages) error {
	img, _, err := images.open(pythonImage)
	if l.size = img.size; err != nil {
		return err
	}
	if l.source, err = l.r.startNodeAt(ctx, endpoint{l.place.WithinNet(), l.place.Addr.String()}, "publisher"); err != nil {
		return err
	}
	began := time.Now()
	published, err := l.source.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: "me/app:1"}, nil)
	l.r.logf("published %d MB in %.1f s", l.size/oneMB, time.Since(began).Seconds())
	if l.author = published.Author; err != nil {
		l.source.kill()
	}
	return err
}

// host starts a podman host whose node is connected to the seeder. If startsEarly is set, it also runs the mount
// service.
func (l *lazyPullLab) host(ctx context.Context, place *netns.Place, startsEarly bool) (h *podmanHost, err error) {
	l.count++
	h = &podmanHost{at: endpoint{place.WithinNet(), place.Addr.String()}}
	if h.nodeProcess, err = l.r.startNodeAt(ctx, h.at, fmt.Sprint("p", l.count), "--early-holders", "1"); err != nil {
		return nil, err
	}
	storage := fmt.Sprintf("[storage]\ndriver = \"overlay\"\ngraphroot = \"%s/root\"\nrunroot = \"%[1]s/run\"\n"+
		"[storage.options]\nadditionalimagestores = [%q]\n"+
		"[storage.options.overlay]\nskip_mount_home = \"true\"\n", h.home, mounts.StoreDir(h.home+"/mounts"))
	err = errors.Join(os.WriteFile(h.home+"/storage.conf", []byte(storage), 0o600), mounts.MakeStore(h.home+"/mounts"),
		h.Connect(ctx, l.source.addresses.Peer[0]), h.SetAlias(ctx, api.Alias{Name: "alice", Author: l.author}))
	if err == nil && startsEarly {
		h.service, err = startProcess(ctx, filepath.Join(h.home, "mounts.log"), l.r.nodeEnv(h.home), l.r.binary,
			"mounts", "--socket", h.addresses.Socket, "--dir", h.home+"/mounts", "--graphroot", h.home+"/root")
	}
	if err == nil && startsEarly {
		err = await(ctx, h.service, func() (bool, error) { m, err := h.Mounts(ctx); return m.Service, err })
	}
	if err != nil {
		h.remove()
		return nil, err
	}
	return h, nil
}

func (h *podmanHost) podman(ctx context.Context, args ...string) *exec.Cmd {
	line := slices.Concat(h.at.exec, []string{"podman", "--tmpdir", h.home + "/tmp", "--cgroup-manager", "cgroupfs", "--events-backend", "none"}, args)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = append(os.Environ(), "CONTAINERS_STORAGE_CONF="+h.home+"/storage.conf")
	return cmd
}

// run starts the container and returns once it has printed its first line.
func (h *podmanHost) run(ctx context.Context) error {
	cmd := h.podman(ctx, "run", "--quiet", "--network", "none", "--ulimit", "nofile=1024", "--ulimit", "nproc=1024", "--tls-verify=false",
		h.addresses.Registry+"/alice/app:1", startScript)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if !strings.HasPrefix(line, "ready") {
		return errors.Join(err, cmd.Wait(), fmt.Errorf("the container says %q: %s", line, &said))
	}
	h.running.Go(func() { _ = cmd.Wait() }) // the exit status does not matter
	return nil
}

func (h *podmanHost) awaitWhole(ctx context.Context) error {
	for ; ; time.Sleep(100 * time.Millisecond) {
		m, err := h.Mounts(ctx)
		switch {
		case err != nil || len(m.Layers) == 0 || slices.ContainsFunc(m.Layers, func(l api.MountStatus) bool { return l.Why != "" }):
			return errors.Join(fmt.Errorf("it did not start early: %+v", m), err)
		case !slices.ContainsFunc(m.Layers, func(l api.MountStatus) bool { return l.State != api.MountWhole }):
			return nil
		}
	}
}

// awaitIndexes waits until h can serve the pieces of its mounted layers without delay.
func (h *podmanHost) awaitIndexes(ctx context.Context) error {
	return await(ctx, h.service, func() (bool, error) {
		m, err := h.Mounts(ctx)
		indexes, _ := filepath.Glob(h.home + "/data/chunks/tars/" + strings.Repeat("?", 64)) // the pattern is valid
		return len(indexes) >= len(m.Layers), err
	})
}

func (h *podmanHost) remove() {
	// podman still writes to its store after the container's first line.
	h.running.Wait()
	_ = h.podman(context.Background(), "rm", "--all", "--force", "--time", "0").Run() // leftovers cause an error below
	if h.service != nil {
		h.service.kill()
	}
	if err := mounts.Remove(h.home+"/mounts", func() error { return nil }); err != nil {
		fmt.Fprintln(os.Stderr, "bench: unmounting layers:", err)
	}
	h.kill()
}
