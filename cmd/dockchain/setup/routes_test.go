package setup

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// The running Engine's settings decide how Docker reaches a node on another machine.
func TestRoutesOfRunningDocker(t *testing.T) {
	t.Parallel()
	const mirrors = `"RegistryConfig": {"Mirrors": ["https://192.0.2.7:5005/"]`
	root := lay(t, map[string]string{"etc/docker/certs.d/192.0.2.7:5005/ca.crt": ""})
	for info, want := range map[string]string{
		``:            "setup docker --mirror 192.0.2.7:5005; then systemctl reload docker",
		mirrors + `}`: "skip=false CAs=1 <nil>",
		mirrors + `, "InsecureRegistryCIDRs": ["192.0.2.0/24"]}`:             "skip=true CAs=0 <nil>",
		mirrors + `, "IndexConfigs": {"192.0.2.7:5005": {"Secure": false}}}`: "skip=true CAs=0 <nil>",
		mirrors + `}, "HttpsProxy": "http://p:1", "NoProxy": "192.0.2.7"`:    "proxy=http://p:1 except=192.0.2.7",
	} {
		engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "{%s}", info) }))
		defer engine.Close()
		st := Standing{Client: "docker", Node: "192.0.2.7:5005"}
		r := dockerMirrors(Options{Root: root, engine: "tcp://" + hostOf(engine.URL)})[0].routes(st, []string{st.Node})[0]
		got := fmt.Sprintf("skip=%t CAs=%d %v proxy=%s except=%s", r.SkipVerify, len(r.CAs), r.Obstacle, r.HTTPSProxy, r.NoProxy)
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", info, got, want)
		}
	}
}

// Each client is set up to use TLS if the node needs it, and a fix never drops --strict.
func TestRoutesAfterSetup(t *testing.T) {
	t.Parallel()
	for client, strict := range map[string]bool{"docker": false, "buildkit": false, "containerd": true, "podman": true} {
		o := options(t.TempDir())
		o.TLS, o.Strict = true, strict
		apply(t, client, o)
		all := Surroundings{}.Routes(Options{Root: o.Root})
		if len(all) != 1 || !all[0].TLS || all[0].Obstacle != nil || strings.Contains(all[0].Setup, "--strict") != strict {
			t.Errorf("%s: %+v", client, all)
		}
	}
}
