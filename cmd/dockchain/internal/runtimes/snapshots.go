// Package runtimes tests and cleans up the snapshotter through its clients, containerd and Docker.
package runtimes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	containers "github.com/containerd/containerd/api/services/containers/v1"
	namespaces "github.com/containerd/containerd/api/services/namespaces/v1"
	snapshots "github.com/containerd/containerd/api/services/snapshots/v1"
	"github.com/opencontainers/go-digest"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/dockchains/dockchain/internal/mounts"
)

// listTimeout ends the wait for a snapshotter that does not start.
const listTimeout = 30 * time.Second

// RemoveSnapshots makes the containerd at socket forget the snapshotter's snapshots, in the namespaces that match.
// Otherwise it would take their images for unpacked after the next setup. The images stay in the content store.
// If a container has such a snapshot, it removes nothing and returns [mounts.ErrInUse].
func RemoveSnapshots(ctx context.Context, socket string, match func(namespace string) bool) error {
	conn, err := grpc.NewClient("unix://"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer conn.Close()
	trees, err := unusedSnapshots(ctx, conn, match)
	if err != nil {
		return err
	}
	for namespace, t := range trees {
		if IsDockerNamespace(namespace) && len(t) > 0 {
			if err := pruneBuildCache(ctx); err != nil {
				return err
			}
		}
		if err := t.removeChildren(inNamespace(ctx, namespace), snapshots.NewSnapshotsClient(conn), ""); err != nil {
			return err
		}
	}
	return nil
}

// IsDockerNamespace reports whether a namespace of containerd belongs to Docker.
func IsDockerNamespace(name string) bool { return name == "moby" || strings.HasPrefix(name, "moby-") }

func inNamespace(ctx context.Context, name string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "containerd-namespace", name)
}

// unusedSnapshots returns the snapshots by namespace, or an error that names their containers.
func unusedSnapshots(ctx context.Context, conn *grpc.ClientConn, match func(string) bool) (map[string]tree, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	all, err := namespaces.NewNamespacesClient(conn).List(ctx, &namespaces.ListNamespacesRequest{})
	if err != nil {
		return nil, fmt.Errorf("listing containerd's namespaces: %w", err)
	}
	trees := map[string]tree{}
	for _, ns := range all.Namespaces {
		if !match(ns.Name) {
			continue
		}
		ctx := inNamespace(ctx, ns.Name)
		if trees[ns.Name], err = listSnapshots(ctx, snapshots.NewSnapshotsClient(conn)); err != nil {
			return nil, fmt.Errorf("listing snapshots: %w", err)
		}
		if ids := trees[ns.Name].dockerContainers(); IsDockerNamespace(ns.Name) && len(ids) > 0 {
			return nil, fmt.Errorf("%w: Docker's containers %s", mounts.ErrInUse, strings.Join(ids, " "))
		}
		list, err := containers.NewContainersClient(conn).List(ctx, &containers.ListContainersRequest{})
		if err != nil {
			return nil, fmt.Errorf("listing containers: %w", err)
		}
		for _, c := range list.Containers {
			if c.Snapshotter == mounts.SnapshotterName {
				return nil, fmt.Errorf("%w: container %s in containerd's namespace %s", mounts.ErrInUse, c.ID, ns.Name)
			}
		}
	}
	return trees, nil
}

// tree holds snapshots by the name of their parent.
type tree map[string][]*snapshots.Info

func listSnapshots(ctx context.Context, c snapshots.SnapshotsClient) (tree, error) {
	stream, err := c.List(ctx, &snapshots.ListSnapshotsRequest{Snapshotter: mounts.SnapshotterName})
	if err != nil {
		return nil, err
	}
	t := tree{}
	for {
		batch, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return t, nil
		}
		if err != nil {
			return nil, err
		}
		for _, s := range batch.Info {
			t[s.Parent] = append(t[s.Parent], s)
		}
	}
}

// dockerContainers returns short container ids. containerd knows a stopped Docker container only by its snapshot.
func (t tree) dockerContainers() (ids []string) {
	for _, children := range t {
		for _, s := range children {
			if s.Kind == snapshots.Kind_ACTIVE && digest.SHA256.Validate(s.Name) == nil {
				ids = append(ids, s.Name[:12])
			}
		}
	}
	return ids
}

func (t tree) removeChildren(ctx context.Context, c snapshots.SnapshotsClient, parent string) error {
	for _, s := range t[parent] {
		if err := t.removeChildren(ctx, c, s.Name); err != nil {
			return err
		}
		_, err := c.Remove(ctx, &snapshots.RemoveSnapshotRequest{Snapshotter: mounts.SnapshotterName, Key: s.Name})
		if err != nil && status.Code(err) != codes.NotFound {
			return fmt.Errorf("removing snapshot %s: %w", s.Name, err)
		}
	}
	return nil
}
