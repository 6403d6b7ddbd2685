package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

const leaseName = "dockchain-restart"

// A lease is a cluster-wide lock, which a pod holds while its Lease object exists. It does not expire. Kubernetes
// deletes it together with the pod.
type lease struct {
	api                 apiServer
	namespace, pod, uid string
}

func (l lease) collection() string {
	return "/apis/coordination.k8s.io/v1/namespaces/" + url.PathEscape(l.namespace) + "/leases"
}

func (l lease) path() string { return l.collection() + "/" + leaseName }

// acquire fails if another pod holds the lease.
func (l lease) acquire(ctx context.Context) error {
	held, err := l.api.do(ctx, http.MethodGet, l.path(), nil)
	if err == nil && held.Spec.HolderIdentity != l.pod {
		return fmt.Errorf("the pod %s is restarting its containerd", held.Spec.HolderIdentity)
	}
	if !errors.Is(err, errNotFound) {
		return err
	}
	owner := map[string]string{"apiVersion": "v1", "kind": "Pod", "name": l.pod, "uid": l.uid}
	return l.api.submit(ctx, http.MethodPost, l.collection(), map[string]any{
		"metadata": map[string]any{"name": leaseName, "ownerReferences": []any{owner}},
		"spec":     map[string]string{"holderIdentity": l.pod},
	})
}

// release does nothing unless this pod holds the lease.
func (l lease) release(ctx context.Context) error {
	held, err := l.api.do(ctx, http.MethodGet, l.path(), nil)
	if err == nil && held.Spec.HolderIdentity == l.pod {
		same := map[string]string{"uid": held.Metadata.UID}
		err = l.api.submit(ctx, http.MethodDelete, l.path(), map[string]any{"preconditions": same})
	}
	if errors.Is(err, errNotFound) {
		return nil
	}
	return err
}
