package runtimes

import (
	"context"
	"errors"
	"fmt"
	"io"

	content "github.com/containerd/containerd/api/services/content/v1"
	leases "github.com/containerd/containerd/api/services/leases/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// collectSnapshots drops the references to the snapshots of one namespace, and runs containerd's garbage collector.
// Removing them directly does not work: containerd refuses to remove a snapshot once it has collected a child of it.
func collectSnapshots(ctx context.Context, conn *grpc.ClientConn) error {
	c := leases.NewLeasesClient(conn)
	if err := errors.Join(dropLabels(ctx, content.NewContentClient(conn)), dropLeased(ctx, c)); err != nil {
		return err
	}
	// The API runs the collector only as part of a deletion.
	created, err := c.Create(ctx, &leases.CreateRequest{})
	if err != nil {
		return err
	}
	if _, err := c.Delete(ctx, &leases.DeleteRequest{ID: created.Lease.ID, Sync: true}); err != nil {
		return err
	}
	left, err := listSnapshots(ctx, conn)
	if len(left) > 0 {
		return fmt.Errorf("containerd still refers to %s", left[0].Name)
	}
	return err
}

// dropLabels removes the label by which an image's config refers to its unpacked layers.
func dropLabels(ctx context.Context, c content.ContentClient) error {
	const label = "containerd.io/gc.ref.snapshot." + mountpaths.SnapshotterName
	stream, err := c.List(ctx, &content.ListContentRequest{Filters: []string{`labels."` + label + `"`}})
	if err != nil {
		return err
	}
	for {
		batch, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, blob := range batch.Info {
			_, err := c.Update(ctx, &content.UpdateRequest{
				Info:       &content.Info{Digest: blob.Digest},
				UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"labels." + label}},
			})
			if ignoreNotFound(err) != nil {
				return err
			}
		}
	}
}

// dropLeased takes the snapshots out of all leases, such as those of interrupted pulls.
func dropLeased(ctx context.Context, c leases.LeasesClient) error {
	all, err := c.List(ctx, &leases.ListRequest{})
	if err != nil {
		return err
	}
	for _, l := range all.Leases {
		held, err := c.ListResources(ctx, &leases.ListResourcesRequest{ID: l.ID})
		if ignoreNotFound(err) != nil {
			return err
		}
		for _, r := range held.GetResources() {
			if r.Type != "snapshots/"+mountpaths.SnapshotterName {
				continue
			}
			if _, err := c.DeleteResource(ctx, &leases.DeleteResourceRequest{ID: l.ID, Resource: r}); ignoreNotFound(err) != nil {
				return err
			}
		}
	}
	return nil
}

func ignoreNotFound(err error) error {
	if status.Code(err) == codes.NotFound {
		return nil
	}
	return err
}
