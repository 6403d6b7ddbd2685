package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// A mesh is a group of nodes on loopback that are all connected to each other.
type mesh []*nodeProcess

// startMesh starts a mesh. The caller must kill it, even after an error.
func (r *rig) startMesh(ctx context.Context, size int, args ...string) (m mesh, err error) {
	args = slices.Concat(args, []string{"--work", "16", "--find-peers=false", "--mainline-dht=false"})
	for i := range size {
		n, err := r.startNode(ctx, fmt.Sprint("mesh-", i), args...)
		if err != nil {
			return m, err
		}
		m = append(m, n)
		for _, other := range m[:i] {
			if err := n.dial(ctx, other); err != nil {
				return m, n.failure(err)
			}
		}
	}
	return m, nil
}

// dial connects n to other over TCP. It retries, because a handshake can time out while many nodes share few cores.
func (n *nodeProcess) dial(ctx context.Context, other *nodeProcess) error {
	const attempts, pause = 4, 5 * time.Second
	tcp := slices.IndexFunc(other.addresses.Peer, func(a string) bool { return strings.Contains(a, "/tcp/") })
	for i := 1; ; i++ {
		err := n.Connect(ctx, other.addresses.Peer[tcp])
		if err == nil || i == attempts || !retry.Sleep(ctx, pause) {
			return err
		}
	}
}

func (m mesh) kill() {
	for _, n := range m {
		n.kill()
	}
}
