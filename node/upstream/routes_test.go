package upstream

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

const defaultHosts = "certs.d/_default/hosts.toml"

// onMachine returns a Client whose machine has the given files, and resolves only example.com, to 127.0.0.1.
func onMachine(t *testing.T, files map[string]string) *Client {
	t.Helper()
	files["resolv.conf"] = machinetest.NameServer(t, "example.com.")
	c := newClient(t, Config{MachineDir: machinetest.Write(t, t.TempDir(), files)})
	c.proxy = http.ProxyURL(nil)
	return c
}

// named replaces the loopback address in s with the name in the certificate of package httptest.
func named(s string) string { return strings.Replace(s, "127.0.0.1", "example.com", 1) }

func TestMirrorOrder(t *testing.T) {
	t.Parallel()
	const pullOnly = "[host.'URL/200']\ncapabilities = ['pull']"
	const renamed = "\nrewrite = {'^' = 'approved/'}\n"
	for name, tc := range map[string]struct {
		hosts    string // the path after URL is the status that the host responds with
		byDigest bool
		asked    string
		err      error
	}{
		"first success":       {hosts: "[host.'URL/500']\n[host.'URL/403']\n[host.'URL/200']", asked: "500 403 200"},
		"rate limit":          {hosts: "[host.'URL/429']", asked: "429 v2"},
		"registry last":       {hosts: "[host.'URL/404']\n[host.'URL/403']", asked: "404 403 v2"},
		"server's error":      {hosts: "server = 'URL/404'\n[host.'URL/403']", asked: "403 404", err: api.ErrRegistryNotFound},
		"tag needs resolve":   {hosts: pullOnly, asked: "v2"},
		"digest needs pull":   {hosts: pullOnly, byDigest: true, asked: "200"},
		"server cannot pull":  {hosts: "server = 'URL/200'\ncapabilities = ['push']", err: api.ErrRegistryUnreachable},
		"mirror is unknown":   {hosts: "[host.'missing.example']", asked: "v2"},
		"mirror is this node": {hosts: "[host.'NODE']", asked: "v2"},
		"server is this node": {hosts: "server = 'NODE'", asked: "v2"},
		"unknown key":         {hosts: "[host.'URL/200']\nredirect = true", err: api.ErrRegistryDenied},
		"renamed, missing":    {hosts: "[host.'URL/404']" + renamed, asked: "404 v2"},
		"renamed, refused":    {hosts: "[host.'URL/403']" + renamed, asked: "403", err: api.ErrRegistryDenied},
		"renamed, down":       {hosts: "[host.'URL/500']" + renamed + "[host.'URL/200']", asked: "500", err: api.ErrRegistryUnreachable},
		"renamed twice":       {hosts: "[host.'URL/500']" + renamed + "[host.'URL/200']" + renamed, asked: "500 200"},
		"renamed, by digest":  {hosts: "[host.'URL/500']" + renamed, byDigest: true, asked: "500 v2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			var asked []string
			handler := func(w http.ResponseWriter, r *http.Request) {
				mu.Lock()
				defer mu.Unlock()
				first, status := strings.Split(r.URL.Path, "/")[1], http.StatusOK
				asked = append(asked, first)
				_, _ = fmt.Sscan(first, &status)
				w.WriteHeader(status)
				giveManifest(w)
			}
			ref, c := serve(t, handler), onMachine(t, map[string]string{})
			node := serve(t, c.RejectLoops(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				t.Error("the node asked itself")
			})).ServeHTTP)
			urls := strings.NewReplacer("URL", "http://"+serve(t, handler).Host, "NODE", "http://"+named(node.Host))
			machinetest.Write(t, c.cfg.MachineDir, map[string]string{defaultHosts: urls.Replace(tc.hosts)})
			if tc.byDigest {
				ref.Tag, ref.Digest = "", digest.FromString(manifest)
			}
			_, _, err := c.Manifest(t.Context(), ref)
			mu.Lock()
			defer mu.Unlock()
			if !errors.Is(err, tc.err) || !slices.Equal(asked, strings.Fields(tc.asked)) {
				t.Errorf("asked %v: %v; want %s: %v", asked, err, tc.asked, tc.err)
			}
		})
	}
}

func TestMirrorRequest(t *testing.T) {
	t.Parallel()
	storage := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Key") != "" {
			t.Error("a header from hosts.toml followed a redirect")
		}
		giveManifest(w)
	})
	mirror := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.RequestURI != "/api/hub/library/app/manifests/1.0?ns=docker.io" || r.Header.Get("X-Key") != "secret" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		http.Redirect(w, r, "http://"+named(storage.Host), http.StatusFound)
	})
	c := onMachine(t, map[string]string{"certs.d/docker.io/hosts.toml": fmt.Sprintf(
		"server = 'http://%s/api/hub'\noverride_path = true\nheader.x-key = 'secret'", named(mirror.Host))})
	ref := Ref{Host: "index.docker.io", Repo: "app", Tag: "1.0"}
	if _, _, err := c.Manifest(t.Context(), ref); err != nil {
		t.Fatal(err)
	}
	if open, err := c.IsOpen(t.Context(), ref); open || err != nil || !c.HasLogin(ref) || !c.IsInner(t.Context(), ref) {
		t.Errorf("an image behind a header on the intranet counts as public: %v", err)
	}
}

func TestRewrite(t *testing.T) {
	t.Parallel()
	mirror := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Query().Get("scope") == "repository:approved/app:pull":
			fmt.Fprint(w, `{"token": "approved"}`)
		case r.URL.Path == "/v2/approved/app/manifests/1.0" && r.Header.Get("Authorization") == "Bearer approved":
			giveManifest(w)
		default:
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/token"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	for _, table := range []string{"server = 'URL'\n[rewrite]", "[host.'URL'.rewrite]"} {
		hosts := strings.Replace(table, "URL", "http://"+mirror.Host, 1) + "\n'(' = 'x'\n'^library/(.*)' = 'approved/$1'"
		c := onMachine(t, map[string]string{defaultHosts: hosts})
		if _, _, err := c.Manifest(t.Context(), Ref{Host: "docker.io", Repo: "app", Tag: "1.0"}); err != nil {
			t.Errorf("%s: %v", table, err)
		}
	}
}

func TestUnreachableMirrorIsAskedLast(t *testing.T) {
	t.Parallel()
	mirror := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "mirrored") {
			t.Error("the mirror was asked before the registry")
		}
		giveManifest(w)
	})
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "mirrored") {
			w.WriteHeader(http.StatusNotFound)
		}
		giveManifest(w)
	})
	c := onMachine(t, map[string]string{})
	for _, step := range []struct{ dialTimeout, tag string }{{"1ns", "1.0"}, {"1m", "1.0"}, {"1m", "mirrored"}} {
		hosts := fmt.Sprintf("[host.'http://%s']\ndial_timeout = %q", mirror.Host, step.dialTimeout)
		machinetest.Write(t, c.cfg.MachineDir, map[string]string{defaultHosts: hosts})
		ref.Tag = step.tag
		if _, _, err := c.Manifest(t.Context(), ref); err != nil {
			t.Errorf("%+v: %v", step, err)
		}
	}
}

// The files appear after a first request has failed.
func TestMachineTLS(t *testing.T) {
	t.Parallel()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "mutual") && len(r.TLS.PeerCertificates) == 0 {
			w.WriteHeader(http.StatusForbidden)
		}
		giveManifest(w)
	}))
	s.TLS, s.Config.ErrorLog = &tls.Config{ClientAuth: tls.RequestClientCert}, quiet()
	s.StartTLS()
	defer s.Close()
	der, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
	secure, plain := refOf(t, s).Host, serve(t, func(w http.ResponseWriter, _ *http.Request) { giveManifest(w) }).Host
	const dir = "certs.d/_default/"
	type files = map[string]string
	for name, tc := range map[string]struct {
		repo  string
		files files
		err   error
	}{
		"machine's CAs":  {"app", files{"ca.crt": cert}, nil},
		"skip_verify":    {"app", files{defaultHosts: "skip_verify = true"}, nil},
		"ca and client":  {"mutual", files{defaultHosts: "ca = 'a'\nclient = 'b'", dir + "a": cert, dir + "b": cert + key}, nil},
		"Docker's files": {"mutual", files{dir + "ca.crt": cert, dir + "a.cert": cert, dir + "a.key": key}, nil},
		"no client":      {"mutual", files{"ca.crt": cert}, api.ErrRegistryDenied},
		"loopback":       {"app", files{defaultHosts: "server = '" + secure + "'"}, api.ErrRegistryUnreachable},
		"TLS first":      {"app", files{defaultHosts: "skip_verify = true\nserver = 'http://" + secure + "'"}, nil},
		"HTTP second":    {"app", files{defaultHosts: "skip_verify = true\nserver = 'http://" + plain + "'"}, nil},
		"no downgrade":   {"app", files{defaultHosts: "skip_verify = true\nserver = '" + plain + "'"}, api.ErrRegistryUnreachable},
	} {
		c, ref := onMachine(t, files{}), Ref{Host: named(secure), Repo: tc.repo}
		if _, _, err := c.Manifest(t.Context(), ref); err == nil {
			t.Fatal("an unknown CA was trusted")
		}
		machinetest.Write(t, c.cfg.MachineDir, tc.files)
		if _, _, err := c.Manifest(t.Context(), ref); !errors.Is(err, tc.err) {
			t.Errorf("%s: %v, want %v", name, err, tc.err)
		}
	}
}

func TestMachineResolvesTokenServer(t *testing.T) {
	t.Parallel()
	tokens := serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"token":%q}`, r.FormValue("scope"))
	})
	mirror := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer repository:hub/app:pull" {
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+named(tokens.Host)+`"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
		giveManifest(w)
	})
	c := onMachine(t, map[string]string{defaultHosts: "override_path = true\nserver = 'http://" + mirror.Host + "/v2/hub'"})
	if _, _, err := c.Manifest(t.Context(), Ref{Host: "hub.example", Repo: "app"}); err != nil {
		t.Error(err)
	}
}

func TestMachineResolvesProxy(t *testing.T) {
	t.Parallel()
	proxy := serve(t, func(w http.ResponseWriter, _ *http.Request) { giveManifest(w) })
	c := onMachine(t, map[string]string{defaultHosts: "server = 'http://hub.example'"})
	c.proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: named(proxy.Host)})
	if _, _, err := c.Manifest(t.Context(), Ref{Host: "hub.example", Repo: "app"}); err != nil {
		t.Error(err)
	}
}
