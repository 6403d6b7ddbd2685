package overview

import (
	"crypto/x509"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func healthyNode() nodeState {
	return nodeState{
		status: api.Status{
			Storage:    &api.StorageStatus{Used: 1e9, Quota: 1e9, Free: 1e11, Pins: []api.Pin{{Whole: true}}},
			RateLimits: []api.RateLimit{{Registry: "docker.io", Limit: 100, Remaining: 90}},
		},
		disk:         &filesys.Space{Free: 1e11, Files: 1e6},
		certificates: map[string]*x509.Certificate{"api_cert": {NotAfter: now.AddDate(1, 0, 0)}},
		registries:   []tags.RegistryContact{{Host: "docker.io", AnsweredLately: true}},
		now:          now,
	}
}

func TestEachFaultIsOneProblem(t *testing.T) {
	t.Parallel()
	if got := healthyNode().problems(); got != nil {
		t.Errorf("a healthy node has %+v", got)
	}
	for want, fault := range map[string]func(*nodeState){
		"fail the disk is full":       func(n *nodeState) { n.disk.Free, n.isFull, n.status.Storage.Fault = 0, true, "full" },
		"fail the node cannot write":  func(n *nodeState) { n.status.Storage.Fault = "read-only" },
		"warn the storage quota":      func(n *nodeState) { n.status.Storage.Used, n.isFull = 2e9, true },
		"warn some images do not fit": func(n *nodeState) { n.isFull = true },
		"warn pinned images":          func(n *nodeState) { n.status.Storage.Pins[0].Whole = false },
		"api_cert has expired":        func(n *nodeState) { n.certificates["api_cert"].NotAfter = earlier },
		"api_cert expires soon":       func(n *nodeState) { n.certificates["api_cert"].NotAfter = now.Add(time.Hour) },
		"fail trust.toml":             func(n *nodeState) { n.policyErr = errors.New("line 3") },
		"fail docker.io is failing":   func(n *nodeState) { n.registries[0].Symptom = "errors" },
		"warn docker.io limits pulls": func(n *nodeState) { n.registries[0].IsRateLimited = true },
		"warn docker.io allows 0": func(n *nodeState) {
			n.registries[0].IsRateLimited, n.status.RateLimits[0].Remaining = true, 0
		},
		"warn cached images of quay.io wait": func(n *nodeState) { n.unchecked = []string{"quay.io"} },
		"allow files in the proxy": func(n *nodeState) {
			n.failures = []transfers.Failure{{Registry: "quay.io", Kind: transfers.CauseBlocked, Host: "files", Pulls: 3}}
		},
		"add its authority": func(n *nodeState) {
			n.registries[0].Symptom, n.registries[0].Cause.Kind = "errors", transfers.CauseCertificate
			n.failures = []transfers.Failure{{Registry: "docker.io", Kind: transfers.CauseCertificate, Pulls: 1}}
		},
	} {
		n := healthyNode()
		fault(&n)
		got := n.problems()
		if len(got) != 1 || got[0].Fix == "" || !strings.Contains(got[0].State+" "+got[0].Text+got[0].Fix, want) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestFullCacheIsNoProblem(t *testing.T) {
	t.Parallel()
	n := healthyNode()
	n.disk.Free, n.status.Storage.Free, n.status.Storage.KeepFree = 99e7, 99e7, 1e9
	if got := n.problems(); got != nil {
		t.Errorf("got %+v", got)
	}
}

func TestMembersGetOnlyTheCachesProblems(t *testing.T) {
	t.Parallel()
	var all []health.CacheProblem
	for _, check := range []string{"images", "author", "releases", "own keeper", "members", "networks", "new", "disk"} {
		all = append(all, health.CacheProblem{Check: check})
	}
	if got := sharedProblems(all); len(got) != 1 || got[0].Check != "disk" || all[0].Check != "images" {
		t.Errorf("got %+v of %+v", got, all)
	}
}
