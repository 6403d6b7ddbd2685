package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	leaseName = "dockchain-restart"
	// leaseTimeout is how long a lease must stay unchanged before its holder counts as dead.
	leaseTimeout  = 5 * time.Minute
	renewInterval = 20 * time.Second
)

// A lease is a cluster-wide lock, which a pod holds while its Lease object exists. Kubernetes deletes that together with
// the pod, and a waiting pod does so once it is no longer renewed. A pod outlives its containerd, so a machine whose
// containerd is broken keeps the lease.
type lease struct {
	api interface {
		do(ctx context.Context, method, path string, body []byte) (object, error)
		submit(ctx context.Context, method, path string, value any) error
	}
	namespace, pod, uid string

	isHeld atomic.Bool
	// The resource version that acquire last saw, and since when. The clocks of other machines do not matter.
	version string
	since   time.Time
}

func (l *lease) collection() string {
	return "/apis/coordination.k8s.io/v1/namespaces/" + url.PathEscape(l.namespace) + "/leases"
}

func (l *lease) path() string { return l.collection() + "/" + leaseName }

// acquire fails if another pod holds the lease.
func (l *lease) acquire(ctx context.Context) (err error) {
	defer func() { l.isHeld.Store(err == nil) }()
	held, err := l.api.do(ctx, http.MethodGet, l.path(), nil)
	if err != nil || held.Metadata.ResourceVersion != l.version { // nobody can renew while the API server is down
		l.version, l.since = held.Metadata.ResourceVersion, time.Now()
	}
	if err == nil && held.Spec.HolderIdentity != l.pod {
		if time.Since(l.since) < leaseTimeout {
			return fmt.Errorf("the pod %s is restarting its containerd", held.Spec.HolderIdentity)
		}
		if err := l.remove(ctx, held); err != nil {
			return err
		}
		return l.create(ctx)
	}
	if !errors.Is(err, errNotFound) {
		return err
	}
	return l.create(ctx)
}

func (l *lease) create(ctx context.Context) error {
	owner := map[string]string{"apiVersion": "v1", "kind": "Pod", "name": l.pod, "uid": l.uid}
	return l.api.submit(ctx, http.MethodPost, l.collection(), map[string]any{
		"metadata": map[string]any{"name": leaseName, "ownerReferences": []any{owner}},
		"spec":     map[string]string{"holderIdentity": l.pod},
	})
}

// release does nothing unless this pod holds the lease.
func (l *lease) release(ctx context.Context) error {
	l.isHeld.Store(false)
	held, err := l.api.do(ctx, http.MethodGet, l.path(), nil)
	if err == nil && held.Spec.HolderIdentity == l.pod {
		err = l.remove(ctx, held)
	}
	if errors.Is(err, errNotFound) {
		return nil
	}
	return err
}

// remove fails if the Lease has changed since it was read.
func (l *lease) remove(ctx context.Context, read object) error {
	same := map[string]string{"uid": read.Metadata.UID, "resourceVersion": read.Metadata.ResourceVersion}
	return l.api.submit(ctx, http.MethodDelete, l.path(), map[string]any{"preconditions": same})
}

// keepAlive renews the lease whenever this pod holds it, until ctx ends.
func (l *lease) keepAlive(ctx context.Context) {
	for retry.Sleep(ctx, renewInterval) {
		if l.isHeld.Load() {
			_ = l.api.submit(ctx, http.MethodPatch, l.path(), []patchOperation{ // the next round retries
				{"test", "/spec/holderIdentity", l.pod},
				{"add", "/spec/renewTime", time.Now().UTC().Format("2006-01-02T15:04:05.000000Z")},
			})
		}
	}
}
