//go:build e2e

package network

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A registryRule is a lasting fault of a faultyRegistry. It returns the status that refuses a request, or 0.
type registryRule func(*http.Request) int

func statusIf(isRefused bool, status int) int {
	if isRefused {
		return status
	}
	return 0
}

// refuse answers with an error status. Like Docker Hub and ECR, it sends no Retry-After.
func refuse(w http.ResponseWriter, req *http.Request, status int) {
	code := "UNKNOWN"
	switch status {
	case http.StatusUnauthorized:
		code = "UNAUTHORIZED"
		w.Header().Set("Www-Authenticate", `Bearer realm="https://`+req.Host+`/token",service="registry"`)
	case http.StatusTooManyRequests:
		code = "TOOMANYREQUESTS"
	}
	http.Error(w, fmt.Sprintf(`{"errors":[{"code":%q,"message":%q}]}`, code, http.StatusText(status)), status)
}

func isAnonymous(req *http.Request) bool { return req.Header.Get("Authorization") == "Bearer anybody" }

func isAnonymousPull(req *http.Request) bool {
	return isAnonymous(req) && strings.Contains(req.URL.Path, "/manifests/")
}

// completesUpload reports whether req is the last request of the upload of blob d.
func completesUpload(req *http.Request, d digest.Digest) bool {
	return req.URL.Query().Get("digest") == d.String()
}

// spentLimit is Docker Hub for an address that has used its anonymous pulls. HEAD and blobs still work.
func spentLimit(req *http.Request) int {
	return statusIf(isAnonymousPull(req) && req.Method == http.MethodGet, http.StatusTooManyRequests)
}

// onePullASecond returns the limit that ECR Public has for anonymous readers.
func onePullASecond() registryRule {
	var mu sync.Mutex
	var last time.Time
	return func(req *http.Request) int {
		if !isAnonymousPull(req) {
			return 0
		}
		mu.Lock()
		defer mu.Unlock()
		if time.Since(last) < time.Second {
			return http.StatusTooManyRequests
		}
		last = time.Now()
		return 0
	}
}

// A heldRequest delays the requests that match, so that a test can act in the middle of a command.
type heldRequest struct {
	matches  func(*http.Request) bool
	arrived  chan struct{}
	released chan struct{}
}

func (r *faultyRegistry) hold(matches func(*http.Request) bool) *heldRequest {
	h := &heldRequest{matches: matches, arrived: make(chan struct{}, 1), released: make(chan struct{})}
	r.impose(h.rule)
	return h
}

func (h *heldRequest) rule(req *http.Request) int {
	if !h.matches(req) {
		return 0
	}
	select {
	case h.arrived <- struct{}{}:
	default:
	}
	select {
	case <-h.released:
		return 0
	case <-req.Context().Done():
		return http.StatusBadGateway
	}
}

func (h *heldRequest) await(t *testing.T) {
	t.Helper()
	select {
	case <-h.arrived:
	case <-time.After(testnet.Patience):
		t.Fatal("the command never sends the request that the test waits for")
	}
}

func (h *heldRequest) release() { close(h.released) }
