package runtimes

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/early/mountpaths"
)

const (
	probeName      = "dockchain-doctor"
	probeTimeout   = time.Minute
	cleanupTimeout = 15 * time.Second
)

// ProbeDocker runs a tiny container in Docker through the snapshotter, and removes it and its image.
func ProbeDocker(ctx context.Context) error {
	p, err := newProbe(dockerSocket, "docker", "--host", "unix://"+dockerSocket)
	if err != nil {
		return err
	}
	driver, err := DockerDriver(ctx)
	if err != nil {
		return err
	}
	if driver != mountpaths.SnapshotterName {
		return fmt.Errorf("it is running with the storage driver %s", driver)
	}
	defer p.cleanUp(ctx, "rmi", p.image)
	if err := p.run(ctx, p.archive, "load"); err != nil {
		return err
	}
	return p.run(ctx, nil, "run", "--rm", "--pull=never", "--network=none", "--cap-drop=ALL", p.image)
}

// ProbeContainerd is like [ProbeDocker], for the containerd at socket.
func ProbeContainerd(ctx context.Context, socket string) error {
	p, err := newProbe(socket, "ctr", "--address", socket, "--namespace", probeName)
	if err != nil {
		return err
	}
	defer p.cleanUp(ctx, "namespaces", "rm", probeName)
	defer p.cleanUp(ctx, "images", "rm", "--sync", p.image)
	if err := p.run(ctx, p.archive, "images", "import", "--snapshotter", mountpaths.SnapshotterName, "-"); err != nil {
		return err
	}
	// ctr's default CPU shares would need the cpu controller.
	return p.run(ctx, nil, "run", "--rm", "--cpu-shares=0", "--snapshotter", mountpaths.SnapshotterName, p.image, p.id)
}

type probe struct {
	command   []string
	id, image string
	archive   []byte
}

// newProbe dials socket first, so that callers can recognize a permission error.
func newProbe(socket string, command ...string) (probe, error) {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		return probe{}, err
	}
	defer conn.Close()
	p := probe{command: command, id: strings.ToLower(rand.Text())}
	p.image = "localhost/" + probeName + ":" + p.id
	p.archive, err = probeArchive(p.image)
	return p, err
}

func (p probe) run(ctx context.Context, stdin []byte, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.command[0], slices.Concat(p.command[1:], args)...)
	cmd.Stdin = bytes.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return fmt.Errorf("%s %s: %w: %s", p.command[0], args[0], err, bytes.Join(bytes.Fields(out), []byte(" ")))
}

func (p probe) cleanUp(ctx context.Context, args ...string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	_ = p.run(ctx, nil, args...) // fails if the probe has created nothing
}
