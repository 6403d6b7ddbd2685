package machine

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

func TestRefuseUnknown(t *testing.T) {
	t.Parallel()
	dir := Dir(machinetest.Write(t, t.TempDir(), map[string]string{
		"certs.d/_default/hosts.toml": "alias = 'x'",
		"certs.d/ghcr.io/hosts.toml":  "[host.'m.example'.alias]",
		"certs.d/quay.io/hosts.toml":  "[host.'m.example']\nSkip_Verify = true\nheader.alias = 'x'",
	}))
	for ns, want := range map[string]int{"": 404, "quay.io": 404, "ghcr.io": 403, "docker.io": 403} {
		w := httptest.NewRecorder()
		dir.RefuseUnknown(http.NotFoundHandler()).ServeHTTP(w, httptest.NewRequest("GET", "/v2/a/manifests/1?ns="+ns, nil))
		if w.Code != want || strings.Contains(w.Body.String(), "alias") != (want == 403) {
			t.Errorf("%q: status %d: %s", ns, w.Code, w.Body)
		}
	}
}
