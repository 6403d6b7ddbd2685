package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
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
			tcp := slices.IndexFunc(other.addresses.Peer, func(a string) bool { return strings.Contains(a, "/tcp/") })
			if err := n.Connect(ctx, other.addresses.Peer[tcp]); err != nil {
				return m, n.failure(err)
			}
		}
	}
	return m, nil
}

func (m mesh) kill() {
	for _, n := range m {
		n.kill()
	}
}
