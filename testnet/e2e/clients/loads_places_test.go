//go:build e2e

package clients

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// With the containerd image store, the disk that needs room is containerd's.
func TestLoadDisk(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	disk, resize := fixture.SmallDisk(t, 4)
	sandbox.StartDaemon(t, exec.Command("containerd", "--root", disk), func(context.Context) error {
		_, err := os.Stat("/run/containerd/containerd.sock")
		return err
	})
	sandbox.StartDocker(t)
	l := loadLabWith(t, tool.New(t, "docker"), "/run/docker.sock", nil)
	d := l.release("app:1", 4<<20)
	l.follow("alice/app:1")
	l.await("alice/app:1", d, api.LoadNoRoom)
	resize(32)
	l.pass(betweenLoads)
	l.await("alice/app:1", d, api.LoadDone)
}

// Both the node's own loader and a separate one serve a network that the node joins while they run.
func TestLoadNetwork(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	for _, separate := range []bool{false, true} {
		l := newLoadLab(t, func(cfg *node.Config) { cfg.NoLoader = separate })
		if at := l.bob.Addresses(); separate {
			loader := exec.Command(fixture.Program(t), "loader", "--socket", at.Socket, "--registry", at.Registry)
			loader.Env = append(os.Environ(), "DOCKER_HOST=unix://"+l.way.socket)
			sandbox.StartDaemon(t, loader, func(context.Context) error { return nil })
		}
		d := l.bob.Publish("public:1", l.image(1000)).Digest
		dockchain := tool.Client{T: t, Path: fixture.Program(t), Args: []string{"--home", l.bob.Home()}}
		layout := "oci:" + t.TempDir()
		dockchain.Must("fetch", "me/public:1", "--export", layout)
		dockchain.Must("network", "create", "acme")
		dockchain.Must("publish", layout, "--as", "acme/me/app:1")
		dockchain.Must("pin", "--follow", "--load", "acme/me/app:1")
		testnet.Await(t, "Docker to have the image", func() bool { return l.hasID(l.name("acme/me/app:1")) })
		l.has("acme/me/app:1", d)
	}
}
