package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
)

// followedImage is the unpacked size of an image that is loaded into Docker, in bytes.
const followedImage = 500 * oneMB

// followedRows returns the benchmark rows for "dockchain pin --follow --load".
func followedRows() []plannedRow {
	row := func(name, what, unit, who, peer string, most float64) plannedRow {
		return plannedRow{
			name: "followed/" + name, what: what, unit: unit, ours: "followed/" + name, who: who,
			peer: "followed/" + peer, aim: &aim{ratio: true, bound: most}, digits: 2,
		}
	}
	return []plannedRow{
		row("pull", "docker pull of a followed image, 0.5 GB in three gzip layers", "s", "ordinary pull", "ordinary/pull", 0.05),
		row("cpu", "loading it: CPU of the machine", "s", "ordinary pull", "ordinary/cpu", 1.1),
		row("update", "loading a release in which a quarter changed: CPU of the machine", "s", "whole image", "cpu", 0.35),
	}
}

// follower is a node with a Docker Engine of its own.
type follower struct {
	*nodeProcess
	host string // address of the Docker Engine
	name string // name of the image in Docker
}

// followed alternately measures a manual docker pull and the node's automatic loading of the same image.
func (r *rig) followed(ctx context.Context, s series) error {
	f := &follower{host: "unix://" + filepath.Join(r.dir, "docker.sock")}
	machine, stop, err := f.startEngine(ctx, r.dir)
	if err != nil {
		return err
	}
	defer stop()
	if f.nodeProcess, err = r.startNodeAt(ctx, machine, "follower", "--loader=false"); err != nil {
		return err
	}
	defer f.remove()
	env := append(r.nodeEnv(f.home), "DOCKER_HOST="+f.host)
	loader, err := startProcessAt(ctx, machine, filepath.Join(r.dir, "loader.log"), env, r.binary,
		"loader", "--socket", f.addresses.Socket, "--registry", f.addresses.Registry)
	if err != nil {
		return err
	}
	defer loader.stop()
	_, port, _ := net.SplitHostPort(f.addresses.Registry)
	f.name = "localhost:" + port + "/me/app:1"
	releases, err := makeReleases(r.dir, r.scaled(followedImage))
	if err != nil {
		return err
	}
	for range r.rounds {
		if err := f.round(ctx, r, releases, s); err != nil {
			return err
		}
	}
	return nil
}

// startEngine starts the follower's Docker Engine in a sandbox, with its images in dir on the real disk. It returns the
// sandbox's network, in which the Engine can reach a node on loopback.
func (f *follower) startEngine(ctx context.Context, dir string) (machine endpoint, stop func(), err error) {
	config := sandbox.Config{Release: sandbox.Bookworm, Bind: []string{dir}}
	cmd, err := config.Command(ctx, "dockerd", "--host", f.host, "--data-root", filepath.Join(dir, "docker"))
	if err != nil {
		return endpoint{}, nil, err
	}
	dockerd, err := startCommand(cmd, filepath.Join(dir, "dockerd.log"))
	if err != nil {
		return endpoint{}, nil, err
	}
	var namespace string
	err = await(ctx, dockerd, func() (bool, error) { return f.docker(ctx, "version") == nil, nil })
	if err == nil {
		namespace, err = sandbox.NetworkNamespace(cmd)
	}
	if err != nil {
		dockerd.stop()
		return endpoint{}, nil, err
	}
	return endpoint{exec: []string{"nsenter", "--net=" + namespace}, ip: loopback.ip}, dockerd.stop, nil
}

func (f *follower) round(ctx context.Context, r *rig, releases [2]string, s series) error {
	timed := func(wall, cpu string, do func() error) func() error {
		return func() error {
			if err := r.warm.settle(); err != nil {
				return err
			}
			before, err := machineCPU()
			began := time.Now()
			err = errors.Join(err, do())
			took := time.Since(began).Seconds()
			after, cpuErr := machineCPU()
			s.add("followed/"+wall, took)
			s.add("followed/"+cpu, after-before)
			r.logf("%s: %.2f s, %.2f s of CPU", wall, took, after-before)
			return errors.Join(err, cpuErr)
		}
	}
	publish := func(dir string) func() error {
		return func() error {
			_, err := f.Publish(ctx, api.PublishRequest{Source: "oci:" + dir, As: "me/app:1"}, nil)
			return err
		}
	}
	pull := func() error { return f.docker(ctx, "pull", f.name) }
	remove := func() error { return f.docker(ctx, "rmi", f.name) }
	load := func() error { return f.load(ctx) }
	for _, step := range []func() error{
		publish(releases[0]), timed("ordinary/pull", "ordinary/cpu", pull), remove,
		timed("load", "cpu", load), timed("pull", "pull/cpu", pull),
		publish(releases[1]), timed("update/load", "update", load),
		func() error { return f.Unpin(ctx, "me/app:1") }, remove,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// load pins me/app:1 with --follow and --load, and waits until the node has loaded its newest release into Docker.
func (f *follower) load(ctx context.Context) error {
	p, err := f.Pin(ctx, api.PinRequest{Target: "me/app:1", Follow: true, Load: true}, nil)
	for d := p.Docker; err == nil; {
		switch {
		case d.Why != "":
			return errors.New(d.Why)
		case d.State == api.LoadDone:
			return nil
		}
		time.Sleep(100 * time.Millisecond)
		var all api.Pins
		if all, err = f.Pins(ctx); err == nil {
			d = all.Follows[0].Docker
		}
	}
	return err
}

func (f *follower) docker(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, "docker", append([]string{"-H", f.host}, args...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("docker %s: %w: %s", args[0], err, bytes.TrimSpace(out))
	}
	return nil
}

// machineCPU returns the total busy time of all CPUs, in seconds. Per-process times would miss the short-lived
// processes in which Docker extracts layers.
func machineCPU() (seconds float64, err error) {
	b, err := os.ReadFile("/proc/stat")
	fields := strings.Fields(string(b))
	if err != nil || len(fields) < 8 {
		return 0, errors.Join(err, errors.New("/proc/stat has no CPU times"))
	}
	for _, i := range []int{1, 2, 3, 6, 7} { // user, nice, system, irq, softirq
		ticks, err := strconv.ParseFloat(fields[i], 64)
		if err != nil {
			return 0, err
		}
		seconds += ticks / ticksPerSecond
	}
	return seconds, nil
}

// makeReleases writes two versions of an image as OCI layouts below the directory in, and returns their paths. Each
// has about size uncompressed bytes in three gzip layers. Only the last layer, a quarter of the size, differs.
func makeReleases(in string, size int64) (dirs [2]string, err error) {
	for release := range dirs {
		d := imageDir{path: filepath.Join(in, fmt.Sprint("release-", release))}
		if err := os.MkdirAll(d.blobs(), 0o755); err != nil {
			return dirs, err
		}
		var ids []string
		var layers []any
		for i, n := range []int64{size * 3 / 8, size * 3 / 8, size / 4} {
			plain := sha256.New()
			name, err := d.addLayer(func(to io.Writer) error {
				z, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // the level is valid
				return errors.Join(writeFiles(io.MultiWriter(z, plain), byte(i+i/2*release), n), z.Close())
			})
			if err != nil {
				return dirs, err
			}
			info, err := os.Stat(filepath.Join(d.blobs(), name))
			if err != nil {
				return dirs, err
			}
			ids = append(ids, fmt.Sprintf("sha256:%x", plain.Sum(nil)))
			layers = append(layers, descriptor("application/vnd.oci.image.layer.v1.tar+gzip", name, info.Size()))
		}
		if dirs[release], err = d.path, d.describe(ids, layers); err != nil {
			return dirs, err
		}
	}
	return dirs, nil
}

// writeFiles writes a tar of 100 kB files that gzip compresses to about a third, like typical executables.
func writeFiles(to io.Writer, seed byte, size int64) error {
	random, w := rand.NewChaCha8([32]byte{seed}), tar.NewWriter(to)
	file := make([]byte, 100_000)
	for i := range size / int64(len(file)) {
		for at := 0; at < len(file); at += 20 {
			_, _ = random.Read(file[at : at+5]) // it never fails
		}
		if err := writeTarFile(w, fmt.Sprintf("layer%d/%d/%d", seed, i/100, i), file); err != nil {
			return err
		}
	}
	return w.Close()
}

// ticksPerSecond is the unit of CPU times in /proc (USER_HZ), which is the same on every Linux system.
const ticksPerSecond = 100
