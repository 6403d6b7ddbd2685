package doctor

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

func TestPushLines(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	addr := server.Listener.Addr().String()
	trusted, untrusted := endpoint.Insecure(addr), endpoint.Endpoint{Addr: addr, TLS: true}
	for name, tt := range map[string]struct {
		pushes  setup.Pushes
		running bool
		want    string
	}{
		"old entry":        {setup.Pushes{Unsafe: []string{"quay.io"}}, false, Fail},
		"no TLS settings":  {setup.Pushes{LackTLS: []string{"quay.io"}}, true, Warn},
		"working listener": {setup.Pushes{Listener: &trusted}, true, ""},
		"another key":      {setup.Pushes{Listener: &untrusted}, true, Warn},
		"stopped node":     {setup.Pushes{Listener: &untrusted}, false, ""},
	} {
		tt.pushes.Fix = "setup"
		got := ""
		for _, l := range pushLines(t.Context(), tt.pushes, tt.running) {
			got += l.State
			if l.Mend != tt.pushes.Fix {
				t.Errorf("%s: the fix is %q", name, l.Mend)
			}
		}
		if got != tt.want {
			t.Errorf("%s: state %q, want %q", name, got, tt.want)
		}
	}
}
