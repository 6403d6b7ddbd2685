package main

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/api/revision"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// A revisionNode is a fake node that fails every request to change something.
type revisionNode struct {
	home    string
	changes atomic.Int32 // the number of such requests
}

func serveRevision(t *testing.T, has int) *revisionNode {
	t.Helper()
	n := &revisionNode{home: t.TempDir()}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/version", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"version":"devel","revision":%d}`, has)
	})
	mux.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })
	mux.HandleFunc("POST /api/v1/stop", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		n.changes.Add(1)
		w.WriteHeader(http.StatusBadRequest)
	})
	l, err := net.Listen("unix", datadir.SocketPath(n.home))
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{Handler: mux}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close() })
	return n
}

// run executes a command line with the data directory of n.
func (n *revisionNode) run(t *testing.T, line string) (output string, code int) {
	env := func(name string) (string, bool) {
		if name == "HOME" || name == "DOCKCHAIN_HOME" {
			return n.home, true
		}
		return "", false
	}
	var out strings.Builder
	code = execute(t.Context(), strings.Fields(line), newUI(&out, &out), env)
	return out.String(), code
}

func TestOlderNodeIsRefused(t *testing.T) {
	t.Parallel()
	refusal, root := olderNodeError().Error(), " --root "+t.TempDir()
	for _, has := range []int{0, revision.Oldest - 1, revision.Oldest} {
		for line, isChecked := range map[string]bool{
			"publish oci:" + t.TempDir() + " --as me/app:1": true,

			"share reg.example/app:1":        true,
			"revoke me/app:1 --yes":          true,
			"search app":                     true,
			"run --detach":                   true,
			"setup podman" + root:            true,
			"setup containerd --undo" + root: false,
			"stop":                           false,
			"restart":                        false,
			"status":                         false,
		} {
			n := serveRevision(t, has)
			out, code := n.run(t, line)
			got, want := strings.Contains(out, refusal), isChecked && has < revision.Oldest
			if got != want {
				t.Errorf("%s with revision %d: refused = %t, want %t\n%s", line, has, got, want, out)
			}
			if changes := n.changes.Load(); want && (code != 1 || changes > 0) {
				t.Errorf("%s with revision %d: exit code %d after %d changes, want 1 after none", line, has, code, changes)
			}
		}
	}
}

// The user restarts the node next, and it must then know that the job meant a private network.
func TestRefusedDetachRemembersNetwork(t *testing.T) {
	t.Parallel()
	n := serveRevision(t, revision.Oldest-1)
	out, code := n.run(t, "run --detach --invitation "+n.home+"/missing")
	if signs := audiencerule.RememberedRequest(n.home); code == 0 || len(signs) == 0 {
		t.Errorf("got exit code %d and the signs %v, want a failure and a sign\n%s", code, signs, out)
	}
}

func TestIsOlder(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		revision  int
		node, own string
		want      bool
	}{
		{revision.Current - 1, "devel", "devel", true},
		{revision.Current + 1, "v1.0.0", "v1.1.0", false},
		{revision.Current, "v1.9.0", "v1.10.0", true},
		{revision.Current, "v1.1.0", "v1.1.0", false},
		{revision.Current, "devel", "v1.1.0", false},
		{revision.Current, "v1.1.0", "devel", false},
	} {
		if got := isOlder(tt.revision, tt.node, tt.own); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
