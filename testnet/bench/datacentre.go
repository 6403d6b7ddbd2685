package main

import (
	"context"
	"fmt"
	"os/exec"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// dataCentre measures the planned rows datacentre/….
func (r *rig) dataCentre(ctx context.Context, plan []plannedRow, s series) (err error) {
	inCluster, cold := needs(plan, "datacentre/member") || needs(plan, "datacentre/holders"), needs(plan, "datacentre/cold")
	defer func(size int64) { r.warm.size = size }(r.warm.size)
	r.warm.size = largeImage // enough for this image, packed and unpacked
	var image debianFiles
	if inCluster || cold || needs(plan, "datacentre/aged") {
		if image, err = packDebianFiles(ctx); err != nil {
			return err
		}
	}
	for _, part := range []struct {
		isNeeded bool
		measure  func(testing.TB)
	}{
		{inCluster, func(t testing.TB) { r.memberPulls(tempDirTB{t, r.dir}, image, plan, s) }},
		{needs(plan, "datacentre/aged"), func(t testing.TB) { r.agedPulls(tempDirTB{t, r.dir}, image, s) }},
		{cold, func(t testing.TB) { r.openDownloadLab(t, "datacentre/cold", s).coldPulls(image) }},
		{needs(plan, "datacentre/idle"), func(t testing.TB) { r.openDownloadLab(t, "datacentre/idle", s).idleSites() }},
	} {
		if !part.isNeeded {
			continue
		}
		if err := withFakeTB(ctx, part.measure); err != nil {
			return err
		}
	}
	return nil
}

// debianLayerPaths has the files of each layer. As in most images, a few layers are large, and several are tiny.
var debianLayerPaths = []string{
	"usr/lib/*-linux-gnu usr/share/locale", "etc/ssl", "usr/share/perl*", "etc/passwd", "usr/bin/containerd*", "etc/group",
	"usr/lib/apt", "usr/lib/git-core", "etc/apt", "usr/share/man", "usr/bin/podman", "etc/profile",
}

// debianFiles is an image whose layers are parts of a Debian installation.
type debianFiles []cluster.Archive

func packDebianFiles(ctx context.Context) (image debianFiles, err error) {
	tree, err := sandbox.Sid.Tree(ctx)
	if err != nil {
		return nil, err
	}
	for _, paths := range debianLayerPaths {
		tar := exec.CommandContext(ctx, "sh", "-c", "tar c "+paths)
		tar.Dir = tree
		archive, err := tar.Output()
		if err != nil {
			return nil, fmt.Errorf("packing %s: %w", paths, err)
		}
		image = append(image, cluster.NewArchive(archive))
	}
	return image, nil
}

// layers returns the layers with new digests.
func (f debianFiles) layers() (layers []v1.Layer) {
	for _, archive := range f {
		layers = append(layers, archive.Layer())
	}
	return layers
}
