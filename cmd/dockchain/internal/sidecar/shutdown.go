package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

const (
	// shutdownTimeout limits the wait for the API server. The kubelet kills the pod after 30 seconds.
	shutdownTimeout = 20 * time.Second
	// caGrace lets a pull that has just read a hosts.toml still load the certificate that it names.
	caGrace = 500 * time.Millisecond
)

// shutDown restores containerd's files. In strict mode it does so only if the API server confirms that no strict pod
// follows.
func shutDown(ctx context.Context, o options, api apiServer, log *slog.Logger) error {
	if !o.hosts.Strict {
		return restore(o.hosts, log)
	}
	var next successor
	if o.daemonSet != "" {
		ctx, cancel := context.WithTimeout(ctx, shutdownTimeout)
		defer cancel()
		untilDone(ctx, log.With("task", "read the DaemonSet"), func() (err error) {
			next, err = api.successor(ctx, o.daemonSet)
			return err
		})
	}
	return handOver(o, next, log)
}

// handOver leaves a strict machine's files as the next pod needs them.
func handOver(o options, next successor, log *slog.Logger) error {
	switch {
	case next.none:
		return restore(o.hosts, log)
	case o.image != "" && next.needsPull && next.image != o.image:
		// No node runs while the kubelet pulls the next pod's image, and hosts.toml cannot except one repository.
		registry := registryOf(next.image)
		o.hosts.Except = append(slices.Clip(o.hosts.Except), registry)
		if err := o.hosts.Validate(); err != nil {
			return err
		}
		log.Warn("the next image's registry bypasses strict mode until the next pod starts", "registry", registry)
		skipped, err := o.hosts.Mirror(nil)
		return errors.Join(append(skipped, err)...)
	}
	log.Info("strict mode stays: pulls fail until the next pod starts")
	return nil
}

func restore(hosts setup.HostsDir, log *slog.Logger) error {
	err := hosts.Restore()
	if err == nil {
		time.Sleep(caGrace)
		err = hosts.Restore() // after a forced deletion, the next pod may already have named the certificate
	}
	if err != nil {
		return fmt.Errorf("restoring containerd's files: %w", err)
	}
	log.Info("containerd's files are restored")
	return hosts.RemoveCA()
}

// registryOf returns the registry in an image's name.
func registryOf(image string) string {
	first, _, ok := strings.Cut(image, "/")
	if ok && first != "index.docker.io" && (first == "localhost" || strings.ContainsAny(first, ".:")) {
		return first
	}
	return "docker.io"
}
