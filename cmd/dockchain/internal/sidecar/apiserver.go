package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	zoneLabel      = "topology.kubernetes.io/zone"
	requestTimeout = 8 * time.Second
	maxObjectSize  = 3 << 20 // bytes; the API server accepts no larger object
)

var (
	errNotFound = errors.New("not found")
	errNoZone   = errors.New("the machine has no label " + zoneLabel)
)

// apiServer is a client of the Kubernetes API server.
type apiServer struct {
	address string // host:port
	account string // the directory with the pod's token and the cluster's ca.crt, both of which are rotated
}

// object has the fields of a Node and of a DaemonSet that the sidecar reads.
type object struct {
	Metadata struct {
		Labels            map[string]string
		DeletionTimestamp string
	}
	Spec struct {
		Taints   []struct{ Key string }
		Template struct {
			Spec struct{ Containers []struct{ Image string } }
		}
	}
}

func nodePath(name string) string { return "/api/v1/nodes/" + url.PathEscape(name) }

// zone returns a machine's zone, or errNoZone. A cloud controller may add the label after the pod has started.
func (a apiServer) zone(ctx context.Context, name string) (string, error) {
	node, err := a.do(ctx, http.MethodGet, nodePath(name), nil)
	if err == nil && node.Metadata.Labels[zoneLabel] == "" {
		err = errNoZone
	}
	return node.Metadata.Labels[zoneLabel], err
}

// patchOperation is a step of a JSON Patch (RFC 6902).
type patchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value string `json:"value,omitempty"`
}

// removeTaint removes a machine's taints with the given key. If others move them in the list meanwhile, it fails and
// changes nothing.
func (a apiServer) removeTaint(ctx context.Context, name, key string) error {
	node, err := a.do(ctx, http.MethodGet, nodePath(name), nil)
	if err != nil {
		return err
	}
	var patch []patchOperation
	for i, taint := range slices.Backward(node.Spec.Taints) {
		if taint.Key == key {
			path := fmt.Sprintf("/spec/taints/%d", i)
			patch = append(patch, patchOperation{"test", path + "/key", key}, patchOperation{"remove", path, ""})
		}
	}
	if patch == nil {
		return nil
	}
	body, err := json.Marshal(patch)
	if err == nil {
		_, err = a.do(ctx, http.MethodPatch, nodePath(name), body)
	}
	return err
}

// successor describes the pod that will replace this one. The zero value means that nothing is known.
type successor struct {
	none   bool
	images []string
}

// successor returns the pod that a DaemonSet, named as NAMESPACE/NAME, would start now.
func (a apiServer) successor(ctx context.Context, daemonSet string) (successor, error) {
	namespace, name, _ := strings.Cut(daemonSet, "/")
	path := "/apis/apps/v1/namespaces/" + url.PathEscape(namespace) + "/daemonsets/" + url.PathEscape(name)
	set, err := a.do(ctx, http.MethodGet, path, nil)
	if errors.Is(err, errNotFound) || set.Metadata.DeletionTimestamp != "" {
		return successor{none: true}, nil
	}
	var next successor
	for _, c := range set.Spec.Template.Spec.Containers {
		next.images = append(next.images, c.Image)
	}
	return next, err
}

// do sends a request, and returns the object in the answer. After an error the object is empty.
func (a apiServer) do(ctx context.Context, method, path string, patch []byte) (object, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	token, config, err := a.credentials()
	if err != nil {
		return object{}, err
	}
	req, err := http.NewRequestWithContext(ctx, method, "https://"+a.address+path, bytes.NewReader(patch))
	if err != nil {
		return object{}, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("User-Agent", "dockchain-sidecar")
	if patch != nil {
		req.Header.Set("Content-Type", "application/json-patch+json")
	}
	transport := &http.Transport{TLSClientConfig: config} // uses no proxy, and follows no redirects
	defer transport.CloseIdleConnections()
	res, err := transport.RoundTrip(req)
	if err != nil {
		return object{}, fmt.Errorf("%s %s: %w", method, path, err)
	}
	defer res.Body.Close()
	o, err := decodeAnswer(res.StatusCode, res.Body)
	if err != nil {
		return object{}, fmt.Errorf("%s %s: %w", method, path, err)
	}
	return o, nil
}

func (a apiServer) credentials() (token string, _ *tls.Config, _ error) {
	if strings.HasPrefix(a.address, ":") {
		return "", nil, errors.New("KUBERNETES_SERVICE_HOST is not set")
	}
	text, tokenErr := os.ReadFile(filepath.Join(a.account, "token"))
	ca, caErr := os.ReadFile(filepath.Join(a.account, "ca.crt"))
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	return strings.TrimSpace(string(text)), config, errors.Join(tokenErr, caErr)
}

// decodeAnswer returns errNotFound only if the answer names the missing object. Any other 404, as from a server that
// is starting, must not end strict mode.
func decodeAnswer(code int, body io.Reader) (o object, err error) {
	decoder := json.NewDecoder(io.LimitReader(body, maxObjectSize))
	if code == http.StatusOK {
		err = decoder.Decode(&o)
		return o, err
	}
	var failure struct {
		Message string
		Details struct{ Name string }
	}
	if decoder.Decode(&failure) == nil && code == http.StatusNotFound && failure.Details.Name != "" {
		return o, errNotFound
	}
	return o, fmt.Errorf("status %d: %s", code, failure.Message)
}

// untilDone calls task until it succeeds or ctx ends.
func untilDone(ctx context.Context, log *slog.Logger, task func() error) {
	logged := ""
	for attempt := 0; ; attempt++ {
		err := task()
		if err == nil {
			log.Info("done")
			return
		}
		if err.Error() != logged && ctx.Err() == nil {
			logged = err.Error()
			log.Warn("will retry", "err", err)
		}
		backoff := retry.Backoff{Min: 250 * time.Millisecond, Max: 15 * time.Second}
		if errors.Is(err, errNoZone) {
			backoff.Max = 10 * time.Minute // many clusters have no zones
		}
		if !retry.Sleep(ctx, retry.Jitter(backoff.Delay(attempt), 0.5, 1)) {
			return
		}
	}
}
