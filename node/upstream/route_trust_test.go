package upstream

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// afterSetup returns a Client that has got hosts for registry, and can look up only myreg and real.example.
func afterSetup(t *testing.T, cfg Config, registry, hosts string) *Client {
	t.Helper()
	c, dir := newClient(t, cfg), filepath.Join(t.TempDir(), "registries")
	c.passedOn = machine.PassedOn{machinetest.Write(t, dir, map[string]string{"docker/" + registry + ".toml": hosts})}
	c.lookUp = func(_ context.Context, host string) ([]netip.Addr, error) {
		if known, ok := map[string]string{"myreg": "127.0.1.1", "real.example": "203.0.113.1"}[host]; ok {
			host = known
		}
		addr, err := netip.ParseAddr(host)
		if err != nil {
			return nil, err
		}
		return []netip.Addr{addr}, nil
	}
	return c
}

func TestRouteTrust(t *testing.T) {
	t.Parallel()
	const local = "'http://127.0.0.1:1'"
	for _, tc := range []struct {
		host, hosts                  string
		cfg                          Config
		verifies, isLocal, forOthers bool
	}{
		{host: "real.example", verifies: true, forOthers: true},
		{host: "real.example", hosts: "skip_verify = true", forOthers: true},
		{host: "real.example", hosts: "[host." + local + "]", forOthers: true},
		{host: "real.example", hosts: "[host." + local + "]\ncapabilities = ['pull']", verifies: true, forOthers: true},
		{host: "real.example", hosts: "server = " + local},
		{host: "real.example", cfg: Config{Insecure: []string{"real.example"}}, forOthers: true},
		{host: "gone.example", cfg: Config{Instead: map[string]string{"gone.example": "127.0.0.1:1"}}, forOthers: true},
		{host: "localhost:5001", isLocal: true},
		{host: "myreg:5001", verifies: true, isLocal: true},
		{host: "alias.example", hosts: "server = " + local, isLocal: true},
		{host: "hidden.example", hosts: "[host." + local + "]"},
		{host: "hidden.example", hosts: "[host.'http://10.0.0.1']", forOthers: true},
		{host: "kind.local", hosts: "[host." + local + "]", isLocal: true},
	} {
		c, ref := afterSetup(t, tc.cfg, tc.host, tc.hosts), Ref{Host: tc.host, Repo: "app"}
		forOthers := c.IsFor(t.Context(), ref, netip.Addr.IsPrivate)
		got := [3]bool{c.Verifies(ref), c.IsThisMachine(t.Context(), ref), forOthers}
		if want := [3]bool{tc.verifies, tc.isLocal, tc.forOthers}; got != want {
			t.Errorf("%s with %q: verifies, is this machine, is for others = %v, want %v", tc.host, tc.hosts, got, want)
		}
	}
}

func TestWritableSettingsAreIgnored(t *testing.T) {
	t.Parallel()
	for _, path := range []string{".", "docker", "docker/real.example.toml"} {
		c := afterSetup(t, Config{}, "real.example", "skip_verify = true")
		if err := os.Chmod(filepath.Join(c.passedOn[0], path), 0o770); err != nil {
			t.Fatal(err)
		}
		if !c.Verifies(Ref{Host: "real.example"}) {
			t.Errorf("a group that can write %s turns off verification", path)
		}
	}
}

func TestMissingAtAliasIsNoOutage(t *testing.T) {
	t.Parallel()
	alias := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte(`{"errors":[{"code":"MANIFEST_UNKNOWN"}]}`))
	}))
	defer alias.Close()
	closed := httptest.NewServer(nil)
	closed.Close()
	host := closed.Listener.Addr().String()
	c := afterSetup(t, Config{}, host, "[host.'"+alias.URL+"']")
	if _, _, err := c.Manifest(t.Context(), Ref{Host: host, Repo: "app"}); !errors.Is(err, api.ErrRegistryNotFound) {
		t.Error(err)
	}
	if !c.mayForward(host) || c.mayForward("real.example") {
		t.Error("only requests for the alias can loop")
	}
}

func TestFailingMirrorNeitherStallsNorDeletes(t *testing.T) {
	t.Parallel()
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	for name, handler := range map[string]http.HandlerFunc{
		"silent":  func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"page":    func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", "text/html") },
		"failing": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
	} {
		mirror := httptest.NewServer(handler)
		c := afterSetup(t, Config{}, "real.example", "server = '"+registry.URL+"'\n[host.'"+mirror.URL+"']")
		ref := Ref{Host: "real.example", Repo: "app"}
		r, _ := c.routeOf(ref)
		r.server.ns = "" // it stands for the registry itself
		ctx, cancel := context.WithTimeout(t.Context(), mirrorTimeout/2)
		_, err := c.askRoute(ctx, r, ref, apiCall{method: http.MethodHead, kind: "manifests", what: "1", header: http.Header{}})
		if got := response.Of(err); got.Status != http.StatusNotFound || !got.FromMirror {
			t.Errorf("%s: got %v, %+v", name, err, got)
		}
		cancel()
		mirror.Close()
	}
}

func TestPassedOnMirrorIsTracedAndSkipped(t *testing.T) {
	t.Parallel()
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	mirror := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer mirror.Close()
	c := afterSetup(t, Config{}, "real.example", "server = '"+registry.URL+"'\n[host.'"+mirror.URL+"']")
	ref := Ref{Host: "real.example", Repo: "app"}
	var trace login.Trace
	err := c.As(login.Identity{}, &trace).canRead(t.Context(), ref)
	if err != nil || trace.Sent() != login.ViaOtherHost|login.ViaPassedOnMirror|login.ViaUnverified {
		t.Errorf("with mirrors: %v, %b", err, trace.Sent())
	}
	if err := c.As(login.Identity{SkipMirrors: true}, nil).canRead(t.Context(), ref); !response.Of(err).SkippedMirrors {
		t.Errorf("without mirrors: %v", err)
	}
}

func TestListedMirrorSaysNothingAboutItsRegistry(t *testing.T) {
	t.Parallel()
	const hosts = "[host.'http://127.0.0.1:1']"
	for _, host := range []string{"real.example", "ghcr.io"} { // the latter does not resolve
		c, ref := afterSetup(t, Config{}, host, hosts), Ref{Host: host, Repo: "app"}
		got := c.Route(t.Context(), ref)
		if c.IsInner(t.Context(), ref) || got != (machine.Route{HasMirrors: true, HasFreeMirror: true, VerifiesServer: true}) {
			t.Errorf("%s counts as private, or has the route %+v", host, got)
		}
		drill := afterSetup(t, Config{Instead: map[string]string{host: "127.0.0.1:1"}}, host, hosts)
		if drill.Alias(ref) != c.Alias(ref) {
			t.Errorf("a drill changes the alias of %s", host)
		}
	}
}

func TestMirrorOfUnresolvedRegistry(t *testing.T) {
	t.Parallel()
	const host, mirror = "hidden.example", "[host.'https://m.example']\n"
	for own, want := range map[string]bool{mirror: false, "server = 'https://" + host + "'\n" + mirror: true} {
		etc := machinetest.Write(t, t.TempDir(), map[string]string{"certs.d/" + host + "/hosts.toml": own})
		c := afterSetup(t, Config{}, host, hoststoml.FolderPrefix+filepath.Join(etc, "certs.d", host)+"\n"+mirror)
		ref := Ref{Host: host, Repo: "app"}
		if r, err := c.markedRouteOf(t.Context(), ref); err != nil || r.hasPassedOnMirrors() != want {
			t.Errorf("%q: it is a mirror: %v, %v", own, !want, err)
		}
		if !c.Route(t.Context(), ref).HasMirrors {
			t.Errorf("%q: an upgrade without DNS would believe the old origins", own)
		}
	}
}
