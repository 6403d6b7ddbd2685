package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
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

// A strictShutdown is the last step of a strict sidecar.
type strictShutdown struct {
	lock      *os.File // the sidecar's shared lock; nil without --locks
	successor func(context.Context) (successor, error)
	handOver  func(successor) error
	log       *slog.Logger
}

// shutDown restores containerd's files, unless a strict pod may follow.
func shutDown(ctx context.Context, o options, api apiServer, lock *os.File, log *slog.Logger) error {
	if !o.hosts.Strict || o.daemonSet == "" {
		return handOver(o, successor{none: !o.hosts.Strict}, log)
	}
	return strictShutdown{
		lock:      lock,
		successor: func(ctx context.Context) (successor, error) { return api.successor(ctx, o.daemonSet) },
		handOver:  func(next successor) error { return handOver(o, next, log) },
		log:       log,
	}.run(ctx)
}

// run hands over to the pod that the API server names.
//
// A removal may delete the account or its role first, and the server then only refuses. But it also refuses an expired
// token, or that of a pod that was deleted by force. So a refusal means removal only to the last of a machine's
// sidecars and guards. In an update, a guard always remains.
func (s strictShutdown) run(ctx context.Context) error {
	next, err := awaitSuccessor(ctx, s.successor, s.log)
	if errors.Is(err, errRefused) && s.lock != nil {
		return leave(s.lock, func() error { return s.handOver(successor{none: true}) })
	}
	return s.handOver(next)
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
