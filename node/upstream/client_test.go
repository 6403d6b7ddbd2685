package upstream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/reach"
)

const manifest = `{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a","size":2},"layers":[]}`

// serve answers on loopback, and gives the reference of org/app:1.0 there.
func serve(t *testing.T, h http.HandlerFunc) Ref {
	t.Helper()
	s := httptest.NewUnstartedServer(h)
	s.Config.ErrorLog = quiet() // it is asked over TLS first
	s.Start()
	t.Cleanup(s.Close)
	return refOf(t, s)
}

func quiet() *log.Logger { return log.New(io.Discard, "", 0) }

func refOf(t *testing.T, s *httptest.Server) Ref {
	t.Helper()
	r, err := ParseRef(s.Listener.Addr().String() + "/org/app:1.0")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func giveManifest(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
	_, _ = io.WriteString(w, manifest)
}

func newClient(t *testing.T, cfg Config) *Client {
	t.Helper()
	if cfg.CertDirs == nil {
		cfg.CertDirs = []string{}
	}
	c := New(cfg)
	c.pause = func(ctx context.Context, _ time.Duration) bool { return ctx.Err() == nil }
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// pretend makes a registry on loopback one that is on the internet; all other
// addresses are where they are.
func pretend(c *Client, public Ref) {
	own := netip.MustParseAddrPort(public.Host)
	c.distance = func(ap netip.AddrPort) reach.Distance {
		if ap == own {
			return reach.Public
		}
		return distanceOf(ap)
	}
}

// A public registry's redirect to loopback is refused without connecting.
func TestCVE202015157RedirectToLoopback(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	inside := serve(t, func(http.ResponseWriter, *http.Request) { asked.Add(1) })
	_, port, _ := strings.Cut(inside.Host, ":")
	for _, to := range []string{
		"http://" + inside.Host + "/secret", "http://localhost:" + port + "/secret", "http://[::1]:" + port + "/secret",
		"http://0.0.0.0:" + port + "/", "http://[::ffff:127.0.0.1]:" + port + "/", "file://" + t.TempDir(), "http://user:pw@" + inside.Host + "/",
	} {
		ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", to)
			w.WriteHeader(http.StatusTemporaryRedirect)
		})
		c := newClient(t, Config{})
		pretend(c, ref)
		d := digest.FromString("x")
		if body, err := c.Blob(t.Context(), ref, d, 0, 1); !errors.Is(err, api.ErrRegistryDenied) && !errors.Is(err, api.ErrRegistryUnreachable) {
			t.Errorf("redirected to %s: %v %v", to, body, err)
		}
		if _, _, err := c.Manifest(t.Context(), ref); err == nil {
			t.Errorf("redirected to %s: a manifest", to)
		}
	}
	if n := asked.Load(); n != 0 {
		t.Errorf("%d requests were led to this machine", n)
	}
}

// Redirects to private networks and cloud metadata addresses are refused without connecting.
func TestCVE202015157Distances(t *testing.T) {
	t.Parallel()
	g := newClient(t, Config{}).hostClient(endpoint{scheme: "http", host: "registry.example"}).guard
	if err := g.checkRegistry("registry.example", netip.MustParseAddrPort("93.184.216.34:443")); err != nil {
		t.Fatal(err)
	}
	g.reached(reach.Public)
	for to, allowed := range map[string]bool{
		"93.184.216.35": true, "1.1.1.1": true,
		"127.0.0.1": false, "0.0.0.0": false, "::1": false, "::ffff:127.0.0.1": false,
		"10.0.0.1": false, "192.168.1.1": false, "100.100.100.200": false, "fd00::1": false, "64:ff9b::10.0.0.1": false,
		"169.254.169.254": false, "fe80::1": false,
	} {
		at := netip.AddrPortFrom(netip.MustParseAddr(to), 443)
		for name, err := range map[string]error{
			"redirect":              g.checkTarget("files.example", at),
			"rebinding without TLS": g.checkRegistry("registry.example", at),
		} {
			if (err == nil) != allowed || err != nil && !errors.Is(err, api.ErrRegistryDenied) {
				t.Errorf("%s: %s: %v", to, name, err)
			}
		}
	}
}

// A public registry cannot use a token server on loopback.
func TestCVE202015157TokenServerOnLoopback(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	inside := serve(t, func(http.ResponseWriter, *http.Request) { asked.Add(1) })
	ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+inside.Host+`/token",service="x"`)
		w.WriteHeader(http.StatusUnauthorized)
	})
	c := newClient(t, Config{Credentials: func(string) (string, string) { return "user", "secret" }})
	pretend(c, ref)
	if _, err := c.Head(t.Context(), ref); !errors.Is(err, api.ErrRegistryDenied) {
		t.Errorf("led to a token server on this machine: %v", err)
	}
	if n := asked.Load(); n != 0 {
		t.Errorf("the token server was asked %d times", n)
	}
}

// Credentials do not follow a redirect to another host (CVE-2020-15157).
func TestCVE202015157CredentialsStay(t *testing.T) {
	t.Parallel()
	var leaked atomic.Value
	content := []byte("content")
	elsewhere := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if a := r.Header.Get("Authorization") + r.Header.Get("Cookie"); a != "" {
			leaked.Store(a)
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
	})
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "user" || password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="here"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		http.Redirect(w, r, "http://"+elsewhere.Host+"/storage", http.StatusTemporaryRedirect)
	})
	c := newClient(t, Config{Credentials: func(host string) (string, string) {
		if host != ref.Host {
			t.Errorf("asked for the password of %s", host)
		}
		return "user", "secret"
	}})
	body, err := c.Blob(t.Context(), ref, digest.FromBytes(content), 2, 7)
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if b, err := io.ReadAll(body); err != nil || string(b) != "ntent" {
		t.Errorf("read %q, %v", b, err)
	}
	if l := leaked.Load(); l != nil {
		t.Errorf("%q went along", l)
	}
}

// A bearer token is requested once, with the scope and password, and then reused.
func TestBearerToken(t *testing.T) {
	t.Parallel()
	var tokens atomic.Int32
	var host string
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/token":
			tokens.Add(1)
			if u, p, _ := r.BasicAuth(); u != "user" || p != "secret" || r.URL.Query().Get("scope") != "repository:org/app:pull" || r.URL.Query().Get("service") != "a, b" {
				t.Errorf("asked for a token with %s", r.URL)
			}
			fmt.Fprint(w, `{"token":"t0ken","expires_in":300}`)
		case r.Header.Get("Authorization") != "Bearer t0ken":
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+host+`/token",service="a, b",scope="repository:org/app:pull"`)
			w.WriteHeader(http.StatusUnauthorized)
		default:
			giveManifest(w)
		}
	})
	host = ref.Host
	c := newClient(t, Config{Credentials: func(string) (string, string) { return "user", "secret" }})
	for range 3 {
		d, b, err := c.Manifest(t.Context(), ref)
		if err != nil || string(b) != manifest || d.Digest != digest.FromString(manifest) || d.Size != int64(len(manifest)) {
			t.Fatalf("%v %q %v", d, b, err)
		}
	}
	if n := tokens.Load(); n != 1 {
		t.Errorf("%d tokens were asked for", n)
	}
}

func TestAnswers(t *testing.T) {
	t.Parallel()
	other := digest.FromString("other")
	for name, tt := range map[string]struct {
		answer func(w http.ResponseWriter, r *http.Request)
		want   error
	}{
		"not found":    {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(404) }, api.ErrRegistryNotFound},
		"forbidden":    {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(403) }, api.ErrRegistryDenied},
		"unauthorized": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(401) }, api.ErrRegistryDenied},
		"broken":       {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(500) }, api.ErrRegistryUnreachable},
		"rate limit":   {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(429) }, api.ErrRegistryRateLimited},
		"a web page":   {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") }, api.ErrRegistryUnreachable},
		"endless": {func(w http.ResponseWriter, _ *http.Request) {
			for range image.MaxManifest/4096 + 2 {
				_, _ = w.Write(make([]byte, 4096))
			}
		}, api.ErrRegistryUnreachable},
		"another digest": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Docker-Content-Digest", other.String())
			giveManifest(w)
		}, api.ErrRegistryUnreachable},
		"in circles": {func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, r.URL.String(), http.StatusFound) }, api.ErrRegistryUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ref := serve(t, tt.answer)
			if _, b, err := newClient(t, Config{}).Manifest(t.Context(), ref); !errors.Is(err, tt.want) {
				t.Errorf("%d bytes, %v; want %v", len(b), err, tt.want)
			}
		})
	}
	ref := serve(t, func(w http.ResponseWriter, _ *http.Request) { giveManifest(w) })
	ref.Tag, ref.Digest = "", other
	if _, _, err := newClient(t, Config{}).Manifest(t.Context(), ref); err == nil {
		t.Error("a manifest of another digest than was asked for")
	}
}

// No request is sent before Retry-After has passed.
func TestRetryAfter(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var asked atomic.Int32
	ref := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.Header().Set("Retry-After", "100")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	c := newClient(t, Config{Now: func() time.Time { return now }})
	for range 3 {
		_, err := c.Head(t.Context(), ref)
		var re *RateError
		if !errors.As(err, &re) || !re.Until.Equal(now.Add(100*time.Second)) {
			t.Errorf("%v", err)
		}
	}
	if asked.Load() != 1 {
		t.Errorf("asked %d times", asked.Load())
	}
	now = now.Add(101 * time.Second)
	_, _ = c.Head(t.Context(), ref)
	if asked.Load() != 2 || c.Stats().RateLimited != 2 {
		t.Errorf("asked %d times, %+v", asked.Load(), c.Stats())
	}
}

// Blob returns the requested range even if the registry ignores Range, and rejects a wrong range.
func TestRanges(t *testing.T) {
	t.Parallel()
	content := "0123456789"
	for name, h := range map[string]http.HandlerFunc{
		"none": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, content) },
		"right": func(w http.ResponseWriter, r *http.Request) {
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
		},
		"other": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Range", "bytes 2-8/10")
			w.WriteHeader(http.StatusPartialContent)
		},
	} {
		c := newClient(t, Config{PerHost: 1, InAll: 1, BytesPerSecond: 1 << 20})
		ref := serve(t, h)
		for range 2 { // the transfer before was left
			body, err := c.Blob(t.Context(), ref, digest.FromString(content), 3, 8)
			if name == "other" {
				if err == nil {
					t.Error("another part was taken")
				}
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			if b, err := io.ReadAll(body); err != nil || string(b) != "34567" {
				t.Errorf("%s: %q, %v", name, b, err)
			}
			if err := body.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// A registry on loopback may be asked over HTTP, others may not.
func TestPlainHTTP(t *testing.T) {
	t.Parallel()
	c := newClient(t, Config{Insecure: []string{"Registry.lan:5000", "http://other.lan/", "10.1.0.0/16"}})
	for host, want := range map[string]bool{
		"127.0.0.1:5000": true, "localhost": true, "localhost:80": true, "127.8.9.1": true, "[::1]:5000": true, "[::1]": true,
		"quay.io": false, "127.0.0.1.nip.io": false, "10.0.0.1:5000": false, "registry.lan:5000": true, "registry.lan": false,
		"other.lan": true, "10.1.2.3:5000": true, "10.2.0.1": false,
	} {
		if got := c.isInsecure(host); got != want {
			t.Errorf("%s may be asked in the clear: %t", host, got)
		}
	}
}

func TestParseRef(t *testing.T) {
	t.Parallel()
	d := digest.FromString("x").String()
	for in, want := range map[string]string{
		"quay.io/org/app":                "quay.io /v2/org/app latest",
		"quay.io/org/app:1.0":            "quay.io /v2/org/app 1.0",
		"localhost:5001/app@" + d:        "localhost:5001 /v2/app " + d,
		"docker.io/nginx:1":              "registry-1.docker.io /v2/library/nginx 1",
		"docker.io/bitnami/nginx:1@" + d: "registry-1.docker.io /v2/bitnami/nginx " + d,
		"registry-1.docker.io/nginx:1":   "registry-1.docker.io /v2/library/nginx 1",
		"127.0.0.1:4000/a/b/c:x":         "127.0.0.1:4000 /v2/a/b/c x",
		"alice/app":                      "", "quay.io": "", "quay.io/": "", "quay.io/App": "", "Quay.IO/a": "quay.io /v2/a latest", "-a.io/x": "", "a..b/x": "",
		"quay.io/../x": "", "quay.io/a:b:c": "", "quay.io/a@sha256:../x": "", "quay.io:123456/a": "", "[::1]:5/a": "[::1]:5 /v2/a latest", "[::1/a": "", "::1/a": "", "a.b@c/d": "",
	} {
		r, err := ParseRef(in)
		got := ""
		if err == nil {
			got = fmt.Sprintf("%s /v2/%s %s", r.apiHost(), r.path(), r.reference())
		}
		if got != want {
			t.Errorf("%s: %q, want %q (%v)", in, got, want, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("quay.io/org/app:1.0@" + digest.FromString("x").String())
	f.Add("bytes 5-9/10")
	f.Add("Fri, 27 Nov 2026 00:00:00 GMT")
	f.Add("https://harbor.example:8443/v2/hub/")
	f.Add("10.0.0.0/8")
	f.Fuzz(func(t *testing.T, s string) {
		if r, err := ParseRef(s); err == nil {
			again, err := ParseRef(r.String())
			if err != nil || again != r || strings.ContainsAny(r.Host+r.Repo, " \n\"%?#\\") || strings.Contains(r.Repo, "..") {
				t.Errorf("%q is read as %+v, and that as %+v (%v)", s, r, again, err)
			}
		}
		if n, ok := rangeStart(s); ok && n < 0 {
			t.Errorf("%q begins at %d", s, n)
		}
		if p, err := parseEndpoint(s); err == nil && strings.ContainsAny(p.host+p.base+p.prefix, " \n\"%?#\\@") {
			t.Errorf("%q is asked at %+v", s, p)
		}
		_, _ = parseNet(s)
		now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		if w := retryAfter(s, now); w < time.Second || w > maxWait {
			t.Errorf("%q: %v", s, w)
		}
	})
}
