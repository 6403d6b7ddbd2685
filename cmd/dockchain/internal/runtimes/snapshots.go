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
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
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
	names, err := namespacesToClean(ctx, conn, match)
	if err != nil {
		return err
	}
	for _, namespace := range names {
		if IsDockerNamespace(namespace) {
			if err := pruneBuildCache(ctx); err != nil {
				return err
			}
		}
		if err := collectSnapshots(inNamespace(ctx, namespace), conn); err != nil {
			return fmt.Errorf("removing snapshots in the namespace %s: %w", namespace, err)
		}
	}
	return nil
}

// IsDockerNamespace reports whether a namespace of containerd belongs to Docker.
func IsDockerNamespace(name string) bool { return name == "moby" || strings.HasPrefix(name, "moby-") }

func inNamespace(ctx context.Context, name string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "containerd-namespace", name)
}

// namespacesToClean returns the matching namespaces that have snapshots, or an error that names their containers.
func namespacesToClean(ctx context.Context, conn *grpc.ClientConn, match func(string) bool) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	all, err := namespaces.NewNamespacesClient(conn).List(ctx, &namespaces.ListNamespacesRequest{})
	if err != nil {
		return nil, fmt.Errorf("listing containerd's namespaces: %w", err)
	}
	var names []string
	for _, ns := range all.Namespaces {
		if !match(ns.Name) {
			continue
		}
		ctx := inNamespace(ctx, ns.Name)
		found, err := listSnapshots(ctx, conn)
		if err != nil {
			return nil, fmt.Errorf("listing snapshots: %w", err)
		}
		if len(found) > 0 {
			names = append(names, ns.Name)
		}
		if ids := dockerContainers(found); IsDockerNamespace(ns.Name) && len(ids) > 0 {
			return nil, fmt.Errorf("%w: Docker's containers %s", mounts.ErrInUse, strings.Join(ids, " "))
		}
		list, err := containers.NewContainersClient(conn).List(ctx, &containers.ListContainersRequest{})
		if err != nil {
			return nil, fmt.Errorf("listing containers: %w", err)
		}
		for _, c := range list.Containers {
			if c.Snapshotter == mountpaths.SnapshotterName {
				return nil, fmt.Errorf("%w: container %s in containerd's namespace %s", mounts.ErrInUse, c.ID, ns.Name)
			}
		}
	}
	return names, nil
}

func listSnapshots(ctx context.Context, conn *grpc.ClientConn) (all []*snapshots.Info, _ error) {
	stream, err := snapshots.NewSnapshotsClient(conn).List(ctx, &snapshots.ListSnapshotsRequest{Snapshotter: mountpaths.SnapshotterName})
	if err != nil {
		return nil, err
	}
	for {
		batch, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		all = append(all, batch.Info...)
	}
}

// dockerContainers returns short container ids. containerd knows a stopped Docker container only by its snapshot.
func dockerContainers(all []*snapshots.Info) (ids []string) {
	for _, s := range all {
		if s.Kind == snapshots.Kind_ACTIVE && digest.SHA256.Validate(s.Name) == nil {
			ids = append(ids, s.Name[:12])
		}
	}
	return ids
}
