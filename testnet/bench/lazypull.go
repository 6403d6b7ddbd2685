package main

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/mounts"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	// Sizes of the lazy-pull test images, which are Debian with Python, padded with one file of random bytes.
	earlyImage, earlyLarge = 1600 * oneMB, 20_000 * oneMB
	earlyRate              = 12.5 * oneMB
	earlyNodes             = 8
	// earlyProgram is the container's workload. It imports much of Python's library and reads both ends of the padding
	// file.
	earlyProgram = `import asyncio, decimal, email.parser, http.server, json, sqlite3, ssl, unittest, xml.dom.minidom
f = open("/random", "rb"); f.read(4096); f.seek(-4096, 2); f.read()
print("ready", flush=True)`
)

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
	return []plannedRow{
		row("far", "podman run of 1.6 GB over 100 Mbit/s and 20 ms, until its first line", "far", "ordinary pull", "ordinary", 0.067),
		row("unknown", "the same, where nobody has started it before", "unknown", "ordinary pull", "ordinary", 0),
		row("large", "the same with 20 GB", "large", "1.6 GB", "far", 1.2),
		row("near", "the same over loopback", "near", "image here", "here", 2),
		row("gzip", "over 100 Mbit/s again, where the layers are gzip files", "gzip", "plain tars", "far", 0),
		{name: "early/bytes", what: "downloaded before that line", unit: "% of the image", ours: "early/bytes", aim: &aim{bound: 6}, digits: 1},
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
	if err := errors.Join(netns.Supported(), mounts.Check()); err != nil {
		return fmt.Errorf("%w; choose rows with -run", err)
	}
	l := &lazyPullLab{r: r}
	if l.lab, err = netns.New(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.lab.Close()) }()
	if l.place, err = l.lab.Public(netns.Link{Delay: 10 * time.Millisecond, Rate: earlyRate}); err != nil {
		return err
	}
	for name, size := range map[string]int64{"large": earlyLarge, "gzip": earlyImage} {
		if needs(plan, "early/"+name) {
			if err := l.measureImage(ctx, size, nil, s, map[string]int{name: r.rounds}); err != nil {
				return err
			}
		}
	}
	runs := map[string]int{"far": r.rounds}
	for name, n := range map[string]int{"near": r.rounds, "eight": r.rounds, "whole": 1, "ordinary": 1} {
		if needs(plan, "early/"+name) {
			runs[name] = n
		}
	}
	return l.measureImage(ctx, earlyImage, plan, s, runs)
}

// measureImage runs the lazy-pull benchmarks on an image of the given size. One host first runs and fully downloads
// the image, and becomes its only seeder. runs maps the name of each measurement to its number of repetitions. The
// samples go to s.
func (l *lazyPullLab) measureImage(ctx context.Context, size int64, plan []plannedRow, s series, runs map[string]int) error {
	if err := l.publish(ctx, l.r.scaled(size), runs["gzip"] > 0); err != nil {
		return err
	}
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
	if err := errors.Join(first.run(ctx), first.awaitWhole(ctx)); err != nil {
		return err
	}
	publisher.kill()
	l.source = first.nodeProcess
	for _, name := range []string{"large", "gzip", "far", "near", "eight", "whole", "ordinary"} {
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
		note("bytes", 100*float64(l.place.Sent()-sent)/float64(l.size))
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

// writeLazyImage writes the OCI layout for the lazy-pull benchmarks, with gzip layers if packed is set.
func (r *rig) writeLazyImage(ctx context.Context, size int64, packed bool) (img imageDir, err error) {
	img.path = filepath.Join(r.dir, "early")
	tree, err := r.debianTree(ctx)
	debian, opened := os.Open(tree)
	if err := errors.Join(err, opened, os.MkdirAll(img.blobs(), 0o755)); err != nil {
		return img, err
	}
	defer debian.Close()
	var ids []string
	var layers []any
	for _, write := range []func(io.Writer) error{
		func(to io.Writer) error { _, err := io.Copy(to, debian); return err },
		func(to io.Writer) error {
			w, rest := tar.NewWriter(to), max(size-img.size, oneMB)
			err := w.WriteHeader(&tar.Header{Name: "random", Mode: 0o644, Size: rest})
			_, copied := io.CopyBuffer(w, io.LimitReader(rand.NewChaCha8([32]byte{}), rest), make([]byte, 1<<20))
			return errors.Join(err, copied, w.Close())
		},
	} {
		plain, mediaType := sha256.New(), "application/vnd.oci.image.layer.v1.tar"
		name, err := img.addLayer(func(to io.Writer) error {
			if !packed {
				return write(to)
			}
			z := gzip.NewWriter(to)
			return errors.Join(write(io.MultiWriter(z, plain)), z.Close())
		})
		info, found := os.Stat(filepath.Join(img.blobs(), name))
		if err := errors.Join(err, found); err != nil {
			return img, err
		}
		id := "sha256:" + name
		if img.size += info.Size(); packed {
			id, mediaType = fmt.Sprintf("sha256:%x", plain.Sum(nil)), mediaType+"+gzip"
		}
		ids, layers = append(ids, id), append(layers, descriptor(mediaType, name, info.Size()))
	}
	return img, img.describe(ids, layers)
}

func (l *lazyPullLab) publish(ctx context.Context, size int64, packed bool) error {
	img, err := l.r.writeLazyImage(ctx, size, packed)
	defer os.RemoveAll(img.path)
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
		h.addresses.Registry+"/alice/app:1", "/usr/bin/python3", "-c", earlyProgram)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if strings.TrimSpace(line) != "ready" {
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
