package main

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// refusalPeriod is how long refusals must last to count. They are brief while a tool replaces the role.
const refusalPeriod = 10 * time.Second

var errUnready = errors.New("the API server is not ready")

// successor describes the strict pod that will run on this machine next. The zero value means that nothing is known.
type successor struct {
	none      bool
	image     string
	needsPull bool // the chart's value prepulled is off
}

// successor returns the pod that a DaemonSet, named as NAMESPACE/NAME, would start now.
func (a apiServer) successor(ctx context.Context, daemonSet string) (successor, error) {
	containers, err := a.nextContainers(ctx, daemonSet)
	if errors.Is(err, errRefused) && a.isUnready(ctx) {
		return successor{}, errUnready // it may not have loaded the accounts and roles
	}
	for _, c := range containers {
		if c.has("--strict") {
			return successor{image: c.Image, needsPull: c.has("--image=")}, nil
		}
	}
	return successor{none: err == nil}, err
}

// nextContainers returns the containers of a DaemonSet's next pod, or none if it is deleted.
func (a apiServer) nextContainers(ctx context.Context, daemonSet string) ([]container, error) {
	namespace, name, _ := strings.Cut(daemonSet, "/")
	// A namespace loses its pods before its DaemonSets. This request comes first, so that the next one notices a role
	// that has just been deleted.
	parent, _ := a.do(ctx, http.MethodGet, namespacePath(namespace), nil)
	path := "/apis/apps/v1/namespaces/" + url.PathEscape(namespace) + "/daemonsets/" + url.PathEscape(name)
	set, err := a.do(ctx, http.MethodGet, path, nil)
	if err != nil && !errors.Is(err, errNotFound) {
		return nil, err
	}
	if set.Metadata.DeletionTimestamp != "" || parent.Metadata.DeletionTimestamp != "" {
		return nil, nil
	}
	return set.Spec.Template.Spec.Containers, nil
}

// awaitSuccessor repeats ask until it succeeds, for at most shutdownTimeout. It returns errRefused only after nothing
// but refusals for refusalPeriod.
func awaitSuccessor(
	ctx context.Context, ask func(context.Context) (successor, error), log *slog.Logger,
) (successor, error) {
	ctx, cancel := context.WithTimeout(ctx, shutdownTimeout)
	defer cancel()
	for since := time.Now(); ctx.Err() == nil; retry.Sleep(ctx, guardInterval) {
		next, err := ask(ctx)
		switch {
		case err == nil:
			return next, nil
		case !errors.Is(err, errRefused):
			since = time.Now()
		case time.Since(since) >= refusalPeriod:
			return successor{}, err
		}
		log.Warn("cannot read the DaemonSet", "err", err)
	}
	return successor{}, ctx.Err()
}
