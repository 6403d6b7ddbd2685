//go:build e2e

package network

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A registryFault is what a faultyRegistry does to a request.
type registryFault string

const (
	failing    registryFault = "fails"
	limiting   registryFault = "limits"
	hangingUp  registryFault = "stores, but hangs up"
	lagging    registryFault = "lags"
	corrupting registryFault = "sends wrong bytes"
	killing    registryFault = "stores, and kills the command"
	cutting    registryFault = "sends half an answer"
	stalling   registryFault = "does not answer"
)

// stallLimit is how long a stall lasts. A command must give up earlier, unless it waits for a layer.
const stallLimit = time.Minute

// registryFaults are the faults of the model.
var registryFaults = []registryFault{failing, limiting, hangingUp, lagging, corrupting, killing}

// A faultyRegistry is a real docker-registry behind a token server, whose faults a test schedules.
type faultyRegistry struct {
	t    *testing.T
	dir  string
	gate tokenGate

	uploaded atomic.Int64 // bytes in the bodies of requests

	mu          sync.Mutex
	fault       registryFault
	skip, count int    // the fault hits count requests after the next skip
	kill        func() // see killing
	hit         string // the last request that a scheduled fault has hit
	rule        registryRule
	logs        []string
	requests    []string
}

func newFaultyRegistry(t *testing.T) *faultyRegistry {
	t.Helper()
	r := &faultyRegistry{t: t, dir: t.TempDir()}
	r.gate.hub = fixture.ServeDockerRegistry(t, r.dir, "  relativeurls: true\nlog:\n  level: error\n  accesslog:\n    disabled: true\n")
	r.gate.isPublic.Store(true)
	return r
}

func (r *faultyRegistry) schedule(fault registryFault, skip, count int, kill func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault, r.skip, r.count, r.kill = fault, skip, count, kill
}

// impose applies rule to all requests, until heal is called.
func (r *faultyRegistry) impose(rule registryRule) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rule = rule
}

func (r *faultyRegistry) heal() {
	r.schedule("", 0, 0, nil)
	r.impose(nil)
}

// lastHit returns the last request that a scheduled fault has hit, or "".
func (r *faultyRegistry) lastHit() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hit
}

// countRequests returns the number of requests since takeRequests, including those for tokens.
func (r *faultyRegistry) countRequests() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.requests)
}

// takeRequests returns the requests since the last call, apart from those for tokens.
func (r *faultyRegistry) takeRequests() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.requests
	r.requests = nil
	return slices.DeleteFunc(all, func(s string) bool { return s == "GET /token" })
}

// faultOf returns what to do to req, and the digest of the log before the last one.
func (r *faultyRegistry) faultOf(req *http.Request) (_ registryFault, previousLog string, kill func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = append(r.requests, req.Method+" "+req.URL.Path)
	if r.skip > 0 || r.count == 0 {
		r.skip--
		return "", "", nil
	}
	r.count--
	r.hit = req.Method + " " + req.URL.Path
	if len(r.logs) > 1 {
		previousLog = r.logs[len(r.logs)-2]
	}
	return r.fault, previousLog, r.kill
}

// refusalOf returns the status with which the imposed rule refuses req, or 0.
func (r *faultyRegistry) refusalOf(req *http.Request) int {
	r.mu.Lock()
	rule := r.rule
	r.mu.Unlock()
	if rule == nil {
		return 0
	}
	return rule(req)
}

func (r *faultyRegistry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	sent, err := io.ReadAll(req.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r.uploaded.Add(int64(len(sent)))
	req.Body = io.NopCloser(bytes.NewReader(sent))

	fault, previousLog, kill := r.faultOf(req)
	refusal := r.refusalOf(req)
	repository, isLog := strings.CutSuffix(req.URL.Path, "/manifests/log")
	switch {
	case refusal != 0:
		refuse(w, req, refusal)
		return
	case fault == stalling:
		r.stall(req)
		panic(http.ErrAbortHandler)
	case fault == failing:
		http.Error(w, "<html>Bad Gateway</html>", http.StatusBadGateway)
		return
	case fault == limiting:
		w.Header().Set("Retry-After", "1")
		http.Error(w, `{"errors":[{"code":"TOOMANYREQUESTS"}]}`, http.StatusTooManyRequests)
		return
	case fault == lagging && isLog && req.Method != http.MethodPut && previousLog != "":
		req.URL.Path = repository + "/manifests/" + previousLog
	}
	res := httptest.NewRecorder()
	r.gate.guardRegistry(res, req)
	if isLog && res.Code == http.StatusCreated {
		r.mu.Lock()
		r.logs = append(r.logs, res.Header().Get("Docker-Content-Digest"))
		r.mu.Unlock()
	}
	body := bytes.Clone(res.Body.Bytes())
	switch {
	case fault == killing && kill != nil:
		kill()
		fallthrough
	case fault == hangingUp, fault == cutting && len(body) == 0:
		panic(http.ErrAbortHandler)
	case fault == cutting: // the server closes the connection, because the body is shorter than its header says
		res.Header().Set("Content-Length", strconv.Itoa(len(body)))
		body = body[:len(body)/2]
	case fault == corrupting && len(body) > 0:
		body[len(body)/2] ^= 1
	}
	maps.Copy(w.Header(), res.Header())
	w.WriteHeader(res.Code)
	_, _ = w.Write(body)
}

// stall waits until the client gives up on req, or for stallLimit.
func (r *faultyRegistry) stall(req *http.Request) {
	select {
	case <-req.Context().Done():
	case <-time.After(stallLimit):
		if !strings.Contains(req.URL.Path, "/blobs/") {
			r.t.Errorf("after %v, the command still waits for %s %s", stallLimit, req.Method, req.URL.Path)
		}
	}
}

// collect deletes the untagged manifests, and the blobs that only they have.
func (r *faultyRegistry) collect() {
	tool.New(r.t, "docker-registry").Must("garbage-collect", "--delete-untagged", filepath.Join(r.dir, "registry.yml"))
}

// pathOf returns the path of a file in Alice's repository.
func (r *faultyRegistry) pathOf(file string) string {
	return filepath.Join(r.dir, "storage/docker/registry/v2/repositories/alice/dockchain", file)
}

// untag removes a tag from Alice's repository.
func (r *faultyRegistry) untag(tag string) {
	if err := os.Rename(r.pathOf("_manifests/tags/"+tag), filepath.Join(r.t.TempDir(), tag)); err != nil {
		r.t.Fatal(err)
	}
}

func releaseTag(img *testnet.Layout) string { return "r-" + img.Root.Digest.Encoded() }

// deleteRelease removes the tag and the blobs of img from Alice's repository.
func (r *faultyRegistry) deleteRelease(img *testnet.Layout) {
	r.untag(releaseTag(img))
	r.collect()
}

// hasRelease reports whether Alice's repository has the tag of img.
func (r *faultyRegistry) hasRelease(img *testnet.Layout) bool {
	_, err := os.Stat(r.pathOf("_manifests/tags/" + releaseTag(img)))
	return err == nil
}

// deleteRepository deletes Alice's repository. Like the large registries, r answers 401 for it until a push creates it.
func (r *faultyRegistry) deleteRepository() {
	if err := os.RemoveAll(r.pathOf("")); err != nil {
		r.t.Fatal(err)
	}
	r.impose(func(req *http.Request) int {
		_, err := os.Stat(r.pathOf("_manifests"))
		isGone := err != nil && strings.HasPrefix(req.URL.Path, "/v2/alice/dockchain/")
		return statusIf(isGone && isAnonymous(req), http.StatusUnauthorized)
	})
}

// damage changes the stored bytes of blob d.
func (r *faultyRegistry) damage(d digest.Digest) {
	file := filepath.Join(r.dir, "storage/docker/registry/v2/blobs/sha256", d.Encoded()[:2], d.Encoded(), "data")
	b, err := os.ReadFile(file)
	if err != nil {
		r.t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.WriteFile(file, b, 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// snapshot returns a function that puts the registry back to what it has now.
func (r *faultyRegistry) snapshot() (rollBack func()) {
	storage, saved := filepath.Join(r.dir, "storage"), filepath.Join(r.t.TempDir(), "saved")
	replace := func(dir, with string) {
		if err := os.RemoveAll(dir); err != nil {
			r.t.Fatal(err)
		}
		if err := os.CopyFS(dir, os.DirFS(with)); err != nil {
			r.t.Fatal(err)
		}
	}
	replace(saved, storage)
	return func() { replace(storage, saved) }
}
