//go:build e2e

package network

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

const companyRegistry, companyFiles = "registry.example.org", "files.example.org"

// companyLab is a hostLab with a company's registry, which has org/app:1 to org/app:3.
type companyLab struct {
	*hostLab
	redirects atomic.Bool // the registry sends all requests to companyFiles
}

func newCompanyLab(t *testing.T) *companyLab {
	l, origin := &companyLab{hostLab: newHostLab(t)}, fixture.NewOrigin(t)
	for i, image := range []testnet.Image{{Seed: 1}, {Seed: 2}, {Seed: 3}} {
		image.Layers = []int64{1000}
		origin.Push(image.Lay(t), fmt.Sprint(i+1))
	}
	l.web.Handle(companyFiles, origin.Server.Config.Handler)
	l.web.Handle(companyRegistry, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close") // so that each request resolves the name again
		if l.redirects.Load() {
			http.Redirect(w, r, "https://"+companyFiles+r.URL.Path, http.StatusTemporaryRedirect)
			return
		}
		origin.Server.Config.Handler.ServeHTTP(w, r)
	}))
	return l
}

// pull has skopeo pull a tag through u's node.
func (l *companyLab) pull(u hostUser, tag string, code int, words ...string) {
	l.t.Helper()
	u.types(fmt.Sprintf("skopeo --insecure-policy copy -q --src-tls-verify=false docker://%s/%s/org/app:%s dir:%s",
		u.Addresses.Registry, companyRegistry, tag, l.t.TempDir()), code, words...)
}

// serveProxy starts a proxy on p that tunnels to target for me:hunter2, and returns its address.
func serveProxy(t *testing.T, p *netns.Place, target string) string {
	listener, err := p.Listen(p.Addr.String() + ":3128")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Authorization", r.Header.Get("Proxy-Authorization"))
		if _, password, _ := r.BasicAuth(); password != "hunter2" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		far, err := p.DialContext(r.Context(), "tcp", target)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer far.Close()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer near.Close()
		fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(far, near) }()
		_, _ = io.Copy(near, far)
	})}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return listener.Addr().String()
}

// A registry may move to a private address. Redirects to one need a setting, but cached images do not.
func TestVPN(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l, private := newCompanyLab(t), netip.MustParseAddr("10.1.0.7")
	if out, err := l.servers.Command("ip", "addr", "add", private.String(), "dev", "lo").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	l.dns.Set(companyRegistry, l.servers.Addr)
	l.dns.Set(companyFiles, private)
	u := l.userAt(l.servers)
	l.pull(u, "1", 0)

	l.dns.Set(companyRegistry, private)
	l.pull(u, "1", 0)
	l.pull(u, "2", 0)

	l.dns.Set(companyRegistry, l.servers.Addr)
	l.redirects.Store(true)
	l.pull(u, "1", 0)
	l.pull(u, "3", 1, "private_hosts")
	setting := fmt.Sprintf("private_hosts = { %q = [%q] }", companyRegistry, companyFiles)
	u.types("dockchain publish --yes --as me/app:3 docker://"+companyRegistry+"/org/app:3", 1, setting, "if you trust")

	l.write("config.toml", "[upstream]\n"+setting)
	l.pull(l.userAt(l.servers, "--config", l.dir+"/config.toml", "--peer", "127.0.0.1:0"), "3", 0)
}

// Only the proxy can reach the registry, whose name is not in the DNS.
func TestProxy(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newCompanyLab(t)
	proxy := serveProxy(t, l.place(), l.servers.Addr.String()+":443")
	says := func(u hostUser, line string, words ...string) {
		t.Helper()
		out, _ := u.command("env DOCKER_HOST=unix://" + l.dir + "/none HTTPS_PROXY=me:hunter2@" + proxy +
			" dockchain " + line).CombinedOutput()
		fixture.WantWords(t, line, string(out), words...)
		if strings.Contains(string(out), "hunter") {
			t.Errorf("%s shows the password: %s", line, out)
		}
	}
	image, u := companyRegistry+"/org/app:1", l.user()
	for _, line := range []string{"fetch " + image, "publish --yes --as me/app:1 docker://" + image, "doctor"} {
		says(u, line, "this shell sets HTTPS_PROXY", "config set proxy http://"+proxy)
	}

	l.write("config.toml", `proxy = "http://me:hunter2@`+proxy+`"`)
	u = l.user("--config", l.dir+"/config.toml")
	l.pull(u, "1", 0)
	says(u, "doctor", "the node uses http://"+proxy)
	says(u, "status -o json", proxy)

	says(l.user("--proxy", "me:hunter3@"+proxy), "fetch "+image, "proxy http://"+proxy, "Authentication Required")
	says(l.user("--config", l.dir+"/config.toml", "--no-proxy", "example.org"), "fetch "+image, "no such host")
}
