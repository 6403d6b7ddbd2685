package main

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/revision"
	"github.com/dockchains/dockchain/node"
)

// serveRevision serves a fake node of the given revision, and returns its data directory. It answers the routes that
// it has no canned response for with the error "reached".
func serveRevision(t *testing.T, has int) string {
	t.Helper()
	failure := func(text string) string { return fmt.Sprintf(`{"error":{"code":"bad_request","message":%q}}`, text) }
	responses := map[string]string{
		"GET version":               `{"version":"devel"}`,
		"GET status":                `{}`,
		"GET networks":              `{"networks":[{"name":"acme","first":true,"private":true}]}`,
		"GET networks/locate":       `{}`,
		"GET networks/acme/members": `{"members":[{"name":"bob","state":"removed"},{"name":"eve","state":"expired"}]}`,
		"GET show alice/app:1":      `{"ref":"alice/app:1","author":"a"}`,
		"POST verify":               `{"result":{"ref":"alice/app:1","verdict":{"accepted":true}}}`,
	}
	if has < revision.Lockout {
		responses["GET networks/locate"] = failure("no such route")
		responses["GET networks/acme/members/eve/missing"] = failure("no such route")
		responses["POST revoke"] = failure(`reading the body: json: unknown field "new"`)
	} else if has > revision.Lockout {
		responses["GET version"] = fmt.Sprintf(`{"version":"devel","revision":%d}`, has)
	}
	home := t.TempDir()
	l, err := net.Listen("unix", node.SocketPath(home))
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key := r.Method + " " + strings.TrimPrefix(r.URL.Path, "/api/v1/") + " " + r.URL.Query().Get("ref")
		body := cmpOr(responses[strings.TrimSpace(key)], failure("reached"))
		if strings.HasPrefix(body, `{"error"`) {
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprintln(w, body)
	})}
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close() })
	return home
}

// homeEnv returns an environment in which commands use the data directory home.
func homeEnv(home string) func(string) (string, bool) {
	return func(name string) (string, bool) {
		if name == "HOME" || name == "DOCKCHAIN_HOME" {
			return home, true
		}
		return "", false
	}
}

func TestOlderNode(t *testing.T) {
	t.Parallel()
	for has := range revision.Current + 2 {
		home, root := serveRevision(t, has), " --root "+t.TempDir()
		env := homeEnv(home)
		for line, need := range map[string]int{
			"stop":                             revision.Any,
			"status":                           revision.Current,
			"author rotate":                    revision.Lockout,
			"author recover":                   revision.Lockout,
			"setup containerd --strict" + root: revision.Lockout,
			"setup containerd --undo" + root:   revision.Any,
			"search app":                       revision.Any,
			"search app --group":               revision.Lockout,
			"revoke me/app:1 --yes":            revision.Lockout,
			"network rm eve --fetch":           revision.Lockout,
			"network invite carol":             revision.Any,
			"network invite eve":               revision.Lockout,
			"network invite Bob":               revision.LocalCopies,
			"network invite bob --read-only":   revision.Any,
			"verify alice/app:1":               revision.Any,
			"verify reg.example/alice/app:1":   revision.LocalCopies,
			"verify --all":                     revision.LocalCopies,
		} {
			var out strings.Builder
			code := execute(t.Context(), strings.Fields(line), newUI(&out, &out), env)
			says := strings.Contains(out.String(), errOlderNode.Error()) && strings.Contains(out.String(), "dockchain restart")
			if says != (has < need) || says && (code == 0) != (line == "status") {
				t.Errorf("%s with revision %d, needs %d: exit code %d\n%s", line, has, need, code, &out)
			}
		}
	}
}

// On a terminal, an older node's answer must not suggest that an image is not cached.
func TestOlderNodeLeavesOutCache(t *testing.T) {
	t.Parallel()
	for has := range revision.Current + 1 {
		home := serveRevision(t, has)
		env := homeEnv(home)
		for _, line := range []string{"search postgres", "show postgres:17"} {
			var out strings.Builder
			u := newUI(&out, &out)
			u.forceTTY = true
			execute(t.Context(), strings.Fields(line), u, env)
			if strings.Contains(out.String(), "cached images are left out") != (has < revision.CachedImages) {
				t.Errorf("%s with revision %d:\n%s", line, has, &out)
			}
		}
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
