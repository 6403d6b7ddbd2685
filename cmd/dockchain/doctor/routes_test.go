package doctor

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/testcert"
	"github.com/dockchains/dockchain/node/api"
)

// A listener describes a node's registry. Without a host, it speaks plain HTTP.
type listener struct {
	host        string
	from, until int // days
	clientAuth  tls.ClientAuthType
	status      int
}

var (
	plain   = listener{}
	valid   = listener{host: "127.0.0.1", from: -1, until: 90}
	expired = listener{host: "127.0.0.1", from: -90, until: -1}
	future  = listener{host: "127.0.0.1", from: 1, until: 90}
)

func (l listener) start(t *testing.T) (addr, cert, key string) {
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Server", "dockchain")
		w.Header().Set("Docker-Distribution-Api-Version", "registry/2.0")
		if l.status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Basic realm="dockchain"`)
		}
		w.WriteHeader(max(l.status, http.StatusOK))
	}))
	srv.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(srv.Close)
	if addr = srv.Listener.Addr().String(); l.host == "" {
		srv.Start()
		return addr, "", ""
	}
	cert, key = testcert.Write(t, t.TempDir(), l.host, l.from, l.until)
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: l.clientAuth}
	srv.StartTLS()
	return addr, cert, key
}

func wantLines(t *testing.T, lines []Line, pattern string) {
	t.Helper()
	var all []string
	for _, l := range lines {
		all = append(all, strings.TrimSpace(fmt.Sprintln(l.State, l.Text, l.Cause, l.Mend)))
	}
	if got := strings.Join(all, "\n"); !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		t.Errorf("got  %s\nwant %s", got, pattern)
	}
}

// A routeCase is a client's configuration, and the doctor's verdict. $ADDR, $CERT, $KEY and $PEM are the node's.
type routeCase struct {
	client string // it is set up with the defaults, and then gets the files
	node   listener
	files  map[string]string // "unreadable" makes a file so
	want   string
}

func routeCases() map[string]routeCase {
	type files = map[string]string
	const (
		daemon   = "etc/docker/daemon.json"
		hosts    = "etc/containerd/certs.d/docker.io/hosts.toml"
		k3sHosts = "var/lib/rancher/k3s/agent/etc/containerd/certs.d/docker.io/hosts.toml"
		dropIn   = "etc/containers/registries.conf.d/90-mine.conf"
		buildkit = "etc/buildkit/buildkitd.toml"

		newStore = `{"features": {"containerd-snapshotter": true}, "registry-mirrors": ["https://$ADDR"]}`
		https    = "# dockchain setup: begin\n[host.\"https://$ADDR\"]\n"
		withCA   = https + "ca = '$CERT'\n"
		secure   = "[[registry]]\nlocation = 'docker.io'\n[[registry.mirror]]\nlocation = '$ADDR/docker.io'\n"
		builder  = "registry.'docker.io'.mirrors = ['$ADDR']\n[registry.'$ADDR']\n"
		works    = "ok .*"
	)
	mutual, otherName := valid, valid
	mutual.clientAuth, otherName.host = tls.RequireAnyClientCert, "node.example"
	return map[string]routeCase{
		"docker":               {"docker", plain, nil, works},
		"docker, http to TLS":  {"docker", valid, nil, "warn .*speaks TLS.* setup docker; then systemctl reload.*"},
		"docker, loopback":     {"docker", expired, files{daemon: `{"registry-mirrors": ["https://$ADDR"]}`}, works},
		"docker, TLS to http":  {"docker", plain, files{daemon: `{"registry-mirrors": ["https://$ADDR"]}`}, "warn .*speaks plain.*"},
		"docker, mirror gone":  {"docker", plain, files{daemon: `{"registry-mirrors": []}`}, "warn .*$ADDR is not in.*"},
		"docker, new store":    {"docker", plain, files{daemon: newStore}, works},
		"docker, other mirror": {"docker", plain, files{daemon: newStore, "etc/docker/certs.d/_default/hosts.toml": "[host.'m.example']"}, "warn .*asks m.example first.*"},

		"containerd":         {"containerd", plain, nil, works},
		"http to TLS":        {"containerd", valid, nil, "warn .*speaks TLS.* containerd --host docker.io --ca $CERT"},
		"TLS to http":        {"containerd", plain, files{hosts: https}, "warn .*speaks plain.* --host docker.io"},
		"known CA":           {"containerd", valid, files{hosts: withCA}, works},
		"unknown CA":         {"containerd", valid, files{hosts: https}, "warn .*unknown authority.* --ca $CERT"},
		"expired":            {"containerd", expired, files{hosts: withCA}, "warn .*has expired: renew.*"},
		"not yet valid":      {"containerd", future, files{hosts: withCA}, "warn .*not valid yet.*"},
		"wrong name":         {"containerd", otherName, files{hosts: withCA}, "warn .*registry_cert for 127.0.0.1.*"},
		"TLS before http":    {"containerd", expired, files{hosts: "[host.'http://$ADDR']\nskip_verify = true"}, works},
		"client certificate": {"containerd", mutual, files{hosts: withCA + "client = [['$CERT', '$KEY']]"}, works},
		"none of the client": {"containerd", mutual, files{hosts: withCA}, "warn containerd does not use.*"},
		"missing CA":         {"containerd", valid, files{hosts: https + "ca = 'x'"}, "warn .*docker.io/x: no such file.*"},
		"unreadable CA":      {"containerd", valid, files{hosts: https + "ca = 'hosts.toml.ca'", hosts + ".ca": "unreadable"}, "warn cannot check.*sudo dockchain doctor"},
		"unreadable hosts":   {"containerd", plain, files{hosts: "unreadable"}, "warn cannot check.*sudo dockchain doctor"},
		"syntax error":       {"containerd", plain, files{hosts: https + "["}, "warn .*hosts.toml: line 3.*"},
		"no config_path":     {"containerd", plain, files{"etc/containerd/config.toml": "version = 2"}, "warn .*config_path.*restart containerd"},
		"login":              {"containerd", listener{status: 401}, nil, "warn cannot check.*requires a login.*"},
		"k3s":                {"containerd", plain, files{k3sHosts: https}, "warn k3s .*speaks plain.*restart k3s.*\nok containerd.*"},
		"k3s, not restarted": {"containerd", plain, files{"etc/rancher/k3s/config.yaml": ""}, "warn k3s .*is not in.*\nok containerd.*"},

		"remote":              {"containerd", plain, nil, works},
		"remote, not served":  {"containerd", listener{status: 403}, nil, "warn .*setting serve.*"},
		"remote, http to TLS": {"containerd", valid, nil, "warn .* --registry $ADDR --ca CA_FILE;.*"},
		"remote, TLS to http": {"containerd", plain, files{hosts: https}, "warn .* --node $ADDR"},

		"podman":             {"podman", plain, nil, works},
		"podman, insecure":   {"podman", expired, nil, works},
		"podman, unknown CA": {"podman", valid, files{dropIn: secure}, "warn .*install .*$CERT .*/etc/containers/certs.d/$ADDR/dockchain.crt"},
		"podman, known CA":   {"podman", valid, files{dropIn: secure, "etc/docker/certs.d/$ADDR/ca.crt": "$PEM"}, works},
		"podman, overridden": {"podman", plain, files{dropIn: "[[registry]]\nlocation = 'docker.io'"}, "warn .*90-mine.conf.*"},
		"podman, hidden":     {"podman", plain, files{"me/.config/containers/registries.conf": ""}, "ok .*\nwarn .* dockchain setup podman.*"},

		"buildkit":              {"buildkit", plain, nil, works},
		"buildkit, http to TLS": {"buildkit", valid, files{buildkit: builder}, "warn .*speaks TLS.*add ca = .*"},
		"buildkit, known CA":    {"buildkit", valid, files{buildkit: builder + "http = false\nca = ['$CERT']"}, works},
		"buildkit, insecure":    {"buildkit", plain, files{buildkit: builder + "insecure = true"}, works},
	}
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	for name, c := range routeCases() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr, cert, key := c.node.start(t)
			pem, _ := os.ReadFile(cert) // there is none for plain HTTP
			expand := strings.NewReplacer("$ADDR", addr, "$CERT", cert, "$KEY", key, "$PEM", string(pem)).Replace
			root := t.TempDir()
			plan, err := setup.For(c.client, setup.Options{Root: root, Registry: addr, Mirror: addr, Hosts: []string{"docker.io"}})
			if err == nil {
				err = plan.Apply()
			}
			if err != nil {
				t.Fatal(err)
			}
			for path, text := range c.files {
				mode := os.FileMode(0o600)
				if text == "unreadable" {
					mode = 0
				}
				write(t, filepath.Join(root, expand(path)), expand(text), mode)
			}
			p, n := well(t)
			p.Running, p.Files = !strings.HasPrefix(name, "remote"), map[string]string{"registry-cert": cert}
			if n.status.Addresses = (api.Addresses{Registry: addr}); c.client == "docker" {
				n.status.Addresses = api.Addresses{Mirror: addr}
			}
			p.Routes = func(own api.Addresses) []endpoint.Route {
				s := setup.Surroundings{User: setup.User{Home: "/me", Config: "/me/.config"}}
				return s.Routes(setup.Options{Root: root, Registry: own.Registry, Mirror: own.Mirror})
			}
			testenv.Unprivileged(t, func() { wantLines(t, checkClients(t.Context(), p), expand(c.want)) })
		})
	}
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	for l, want := range map[listener]string{
		plain:   "",
		valid:   "",
		expired: "(fail .* has expired .*\n?){4}",
		future:  "(fail .* is not valid yet .*\n?){4}",

		{host: "localhost", from: -90, until: 3}: "(warn .* expires soon .*\n?){4}",
		{host: "localhost", from: -3, until: 3}:  "",
	} {
		addr, cert, key := l.start(t)
		p, n := well(t)
		n.status.Addresses = api.Addresses{Registry: addr, API: addr, Events: addr}
		p.Files = map[string]string{"guests-cert": cert, "guests-key": key}
		wantLines(t, checkCertificates(t.Context(), p), want)
		if want != "" {
			wantLines(t, checkListeners(t.Context(), p), want) // no "ok registry"
		}
		p.Running = false
		for _, name := range []string{"registry", "api", "events"} {
			p.Files[name+"-cert"], p.Files[name+"-key"] = cert, key
		}
		wantLines(t, checkCertificates(t.Context(), p), want)
		if l == valid {
			write(t, key, "", 0)
			testenv.Unprivileged(t, func() { wantLines(t, checkCertificates(t.Context(), p), "(warn cannot check .*\n?){4}") })
		}
	}
}

func TestRouteThroughProxy(t *testing.T) {
	t.Parallel()
	r := endpoint.Route{Endpoint: endpoint.Insecure("192.0.2.7:5005"), HTTPSProxy: "http://me:secret@p:1"}
	if o := proxyObstacle(r); o == nil || !o.Unchecked || o.Cause != "it connects through the proxy p:1" {
		t.Errorf("got %+v", o)
	}
	if r.NoProxy = "192.0.2.7"; proxyObstacle(r) != nil {
		t.Error("NO_PROXY is ignored")
	}
}
