// Command stargz is the benchmarks' baseline for early starts: stargz-snapshotter's library, with its default settings.
//
//	stargz serve SOCKET DIR REGISTRY   runs the snapshotter; REGISTRY speaks plain HTTP
//	stargz convert LAYER OUTPUT        converts a layer to eStargz, and prints its diff ID and its TOC's digest
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"

	snapshotsapi "github.com/containerd/containerd/api/services/snapshots/v1"
	"github.com/containerd/containerd/v2/contrib/snapshotservice"
	"github.com/containerd/stargz-snapshotter/estargz"
	"github.com/containerd/stargz-snapshotter/service"
	"github.com/containerd/stargz-snapshotter/service/resolver"
	"google.golang.org/grpc"
)

func main() {
	err := errors.New("usage: stargz serve SOCKET DIR REGISTRY, or stargz convert LAYER OUTPUT")
	switch args := os.Args[1:]; {
	case len(args) == 4 && args[0] == "serve":
		err = serve(args[1], args[2], args[3])
	case len(args) == 3 && args[0] == "convert":
		err = convert(args[1], args[2])
	}
	if err != nil {
		log.Fatal(err)
	}
}

func serve(socket, dir, registry string) error {
	var config service.Config
	config.ResolverConfig.Host = map[string]resolver.HostConfig{
		registry: {Mirrors: []resolver.MirrorConfig{{Host: registry, Insecure: true}}},
	}
	snapshotter, err := service.NewStargzSnapshotterService(context.Background(), dir, &config)
	if err != nil {
		return err
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	snapshotsapi.RegisterSnapshotsServer(server, snapshotservice.FromSnapshotter(snapshotter))
	return server.Serve(l)
}

func convert(layer, output string) error {
	in, err := os.Open(layer)
	if err != nil {
		return err
	}
	defer in.Close()
	size, err := in.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	blob, err := estargz.Build(io.NewSectionReader(in, 0, size), estargz.WithCompressionLevel(6))
	if err != nil {
		return err
	}
	out, err := os.Create(output)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, blob)
	if err := errors.Join(err, blob.Close(), out.Close()); err != nil {
		return err
	}
	fmt.Println(blob.DiffID(), blob.TOCDigest())
	return nil
}
