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
	watchTimeout   = time.Minute // ends a watch whose connection is dead
	maxObjectSize  = 3 << 20     // bytes; the API server accepts no larger object
)

var (
	errNotFound = errors.New("not found")
	errExists   = errors.New("it exists")
	errRefused  = errors.New("access denied")
	errNoZone   = errors.New("the machine has no label " + zoneLabel)
)

// apiServer is a client of the Kubernetes API server.
type apiServer struct {
	address   string // host:port
	account   string // the directory with the pod's token and the cluster's ca.crt, both of which are rotated
	anonymous bool   // requests carry no token
}

// object has the fields of Nodes, Namespaces, Leases and DaemonSets that the sidecar reads.
type object struct {
	Metadata struct {
		UID               string
		ResourceVersion   string
		Labels            map[string]string
		DeletionTimestamp string
	}
	Spec struct {
		Taints   []struct{ Key string }
		Template struct {
			Spec struct{ Containers []container }
		}
		HolderIdentity string
	}
}

type container struct {
	Image string
	Args  []string
}

// has reports whether an argument begins with flag.
func (c container) has(flag string) bool {
	return slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, flag) })
}

func nodePath(name string) string { return "/api/v1/nodes/" + url.PathEscape(name) }

func namespacePath(name string) string { return "/api/v1/namespaces/" + url.PathEscape(name) }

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
	return a.submit(ctx, http.MethodPatch, nodePath(name), patch)
}

// awaitTaint waits until a machine has a taint with the given key.
func (a apiServer) awaitTaint(ctx context.Context, name, key string) error {
	path := "/api/v1/nodes?watch=1&resourceVersion=0&fieldSelector=" + url.QueryEscape("metadata.name="+name)
	for {
		watching, cancel := context.WithTimeout(ctx, watchTimeout)
		err := a.send(watching, http.MethodGet, path, nil, func(res *http.Response) error {
			if res.StatusCode != http.StatusOK {
				return fmt.Errorf("status %d", res.StatusCode)
			}
			return scanForTaint(res.Body, key)
		})
		expired := watching.Err() != nil && ctx.Err() == nil
		cancel()
		if !expired {
			return err
		}
	}
}

// scanForTaint reads the events of a watch up to a Node with the taint. The first event has the current state.
func scanForTaint(events io.Reader, key string) error {
	for decoder := json.NewDecoder(events); ; {
		var event struct {
			Type   string
			Object object
		}
		if err := decoder.Decode(&event); err != nil {
			return err
		}
		if event.Type != "DELETED" && slices.Contains(event.Object.Spec.Taints, struct{ Key string }{key}) {
			return nil
		}
	}
}

// isUnready reports whether the API server is unreachable, or says that it is not ready. It asks with and without the
// token, since the token may be invalid and some clusters refuse anonymous requests.
func (a apiServer) isUnready(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for _, client := range []apiServer{a, {address: a.address, account: a.account, anonymous: true}} {
		var code int
		err := client.send(ctx, http.MethodGet, "/readyz", nil, func(res *http.Response) error {
			code = res.StatusCode
			return nil
		})
		if err != nil || !isRefusal(code) {
			return code != http.StatusOK
		}
	}
	return false
}

func isRefusal(code int) bool { return code == http.StatusUnauthorized || code == http.StatusForbidden }

// submit sends a request with value as its JSON body.
func (a apiServer) submit(ctx context.Context, method, path string, value any) error {
	body, err := json.Marshal(value)
	if err == nil {
		_, err = a.do(ctx, method, path, body)
	}
	return err
}

// do sends a request, and returns the object in the answer.
func (a apiServer) do(ctx context.Context, method, path string, body []byte) (o object, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err = a.send(ctx, method, path, body, func(res *http.Response) (err error) {
		o, err = decodeAnswer(res.StatusCode, res.Body)
		return err
	})
	return o, err
}

// send sends a request, and passes the answer to read.
func (a apiServer) send(ctx context.Context, method, path string, body []byte, read func(*http.Response) error) error {
	token, config, err := a.credentials()
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, method, "https://"+a.address+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if !a.anonymous {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	req.Header.Set("User-Agent", "dockchain-sidecar")
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/json-patch+json")
	}
	transport := &http.Transport{TLSClientConfig: config} // uses no proxy, and follows no redirects
	defer transport.CloseIdleConnections()
	res, err := transport.RoundTrip(req)
	if err == nil {
		defer res.Body.Close()
		err = read(res)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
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
	if code == http.StatusOK || code == http.StatusCreated {
		err = decoder.Decode(&o)
		return o, err
	}
	var failure struct {
		Message, Reason string
		Details         struct{ Name string }
	}
	if decoder.Decode(&failure) == nil && code == http.StatusNotFound && failure.Details.Name != "" {
		return o, errNotFound
	}
	if failure.Reason == "AlreadyExists" {
		return o, errExists
	}
	if isRefusal(code) {
		return o, fmt.Errorf("%w: %s", errRefused, failure.Message)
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
