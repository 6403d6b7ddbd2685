package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/reach"
)

func TestAddressGuard(t *testing.T) {
	t.Parallel()
	const registry, files = "registry.example", "files.example"
	const public, private, linkLocal = "198.51.100.7:443", "10.1.0.7:443", "[fe80::1]:443"
	allow := func(of, entry string) Config { return Config{PrivateHosts: map[string][]string{of: {entry}}} }
	for name, tt := range map[string]struct {
		cfg        Config
		earlier    []string // where the registry was reached
		host, addr string
		want       bool
	}{
		"registry moves":           {Config{}, []string{public}, registry, private, true},
		"insecure registry moves":  {Config{Insecure: []string{registry}}, []string{public}, registry, private, false},
		"link-local registry":      {Config{}, nil, registry, linkLocal, false},
		"both private":             {Config{}, []string{private}, files, private, true},
		"private to loopback":      {Config{}, []string{private}, files, "127.0.0.1:443", false},
		"never reached":            {Config{}, nil, files, private, false},
		"redirect after moving in": {Config{}, []string{public, private}, files, private, false},
		"redirect after leaving":   {Config{}, []string{private, public}, files, private, false},
		"allowed name":             {allow(registry, "Files.Example."), []string{public}, files, private, true},
		"allowed address":          {allow(registry, "10.1.0.7"), []string{public}, files, private, true},
		"allowed range":            {allow(registry, "10.1.0.0/16"), []string{public}, files, private, true},
		"another range":            {allow(registry, "10.2.0.0/16"), []string{public}, files, private, false},
		"another registry":         {allow("other.example", files), []string{public}, files, private, false},
		"allowed but link-local":   {allow(registry, files), []string{public}, files, linkLocal, false},
	} {
		g := newClient(t, tt.cfg).hostClient(endpoint{host: registry}).guard
		for _, text := range tt.earlier {
			addr := netip.MustParseAddrPort(text)
			if err := g.checkRegistry(registry, addr); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			g.reached(distanceOf(addr))
		}
		check := g.checkTarget
		if tt.host == registry {
			check = g.checkRegistry
		}
		if err := check(tt.host, netip.MustParseAddrPort(tt.addr)); (err == nil) != tt.want {
			t.Errorf("%s: got %v, want allowed: %t", name, err, tt.want)
		}
	}
}

func TestPrivateTokenServerNeedsSetting(t *testing.T) {
	t.Parallel()
	tokens := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"token":"T"}`) })
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer T" {
			giveManifest(w)
			return
		}
		w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+tokens.Host+`/token"`)
		w.WriteHeader(http.StatusUnauthorized)
	})
	pull := func(cfg Config) error {
		c := newClient(t, cfg)
		pretend(c, ref)
		_, _, err := c.Manifest(t.Context(), ref)
		return err
	}
	err, want := pull(Config{}), fmt.Sprintf(`private_hosts = { %q = ["127.0.0.1"] }`, ref.Host)
	if !errors.Is(err, api.ErrPrivateAddress) || IsAccessDenied(err) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %s", err, want)
	}
	if err := pull(Config{PrivateHosts: map[string][]string{ref.Host: {"127.0.0.1"}}}); err != nil {
		t.Errorf("with the setting: %v", err)
	}
}

// viaProxy returns a client that reaches only the returned registry through the proxy at host.
func viaProxy(t *testing.T, host string) (*Client, Ref) {
	ref := Ref{Host: "registry.example", Repo: "org/app", Tag: "1"}
	c := newClient(t, Config{Instead: map[string]string{ref.Host: "http://" + ref.Host}})
	c.proxy = func(r *http.Request) (*url.URL, error) {
		if r.URL.Host != ref.Host {
			return nil, nil
		}
		return url.Parse("http://me:hunter2@" + host)
	}
	return c, ref
}

func TestLocalProxyDoesNotMakeRegistryLocal(t *testing.T) {
	t.Parallel()
	inside := serve(t, func(w http.ResponseWriter, _ *http.Request) { giveManifest(w) })
	proxy := serve(t, http.RedirectHandler("http://"+inside.Host, http.StatusFound).ServeHTTP)
	c, ref := viaProxy(t, proxy.Host)
	if _, _, err := c.Manifest(t.Context(), ref); !errors.Is(err, api.ErrPrivateAddress) {
		t.Errorf("got %v, want %v", err, api.ErrPrivateAddress)
	}
}

func TestProxyDown(t *testing.T) {
	t.Parallel()
	c, ref := viaProxy(t, "127.0.0.1:0")
	_, _, err := c.Manifest(t.Context(), ref)
	if !IsAway(err) || !strings.Contains(err.Error(), "proxy http://127.0.0.1:0") {
		t.Errorf("got %v, want an outage that names the proxy without its password", err)
	}
}

// A registry that moves into a VPN stops counting as public long before the cached lookup expires.
func TestMovedRegistryIsInner(t *testing.T) {
	t.Parallel()
	ref := serve(t, func(w http.ResponseWriter, _ *http.Request) { giveManifest(w) })
	nothingNear := func(netip.Addr) bool { return false }
	for name, notices := range map[string]func(*Client) bool{
		"by connecting": func(c *Client) bool {
			_, err := c.As(c.identity.Anonymous(), nil).Head(t.Context(), ref)
			return err == nil
		},
		"before serving another machine": func(c *Client) bool { return !c.IsFor(t.Context(), ref, nothingNear) },
	} {
		now, addr := time.Now(), "198.51.100.7"
		c := newClient(t, Config{Now: func() time.Time { return now }})
		c.distance = func(netip.AddrPort) reach.Distance { return reach.Site }
		c.lookUp = func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr(addr)}, nil
		}
		if !c.IsFor(t.Context(), ref, nothingNear) {
			t.Fatal("the registry is not public at first")
		}
		now, addr = now.Add(recheckInterval), "10.1.0.7"
		if !notices(c) || !c.IsInner(t.Context(), ref) {
			t.Errorf("the move is not noticed %s", name)
		}
	}
}

func FuzzPrivateHosts(f *testing.F) {
	for _, entry := range []string{"files.example", "10.0.0.0/8", "[fd00::1]", "*", "10.0.0.0/33", ""} {
		f.Add("docker.io", entry)
	}
	f.Fuzz(func(t *testing.T, registry, entry string) {
		all, err := parsePrivateHosts(map[string][]string{registry: {entry}})
		for _, h := range all {
			if n := len(h.names) + len(h.networks); (n == 1) != (err == nil) {
				t.Errorf("%q gives %d entries and the error %v", entry, n, err)
			}
		}
	})
}
