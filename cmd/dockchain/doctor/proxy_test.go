package doctor

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

type proxiedNode struct {
	Node
	proxy string
}

func (n proxiedNode) Status(context.Context) (api.Status, error) {
	return api.Status{Proxy: n.proxy}, nil
}

func TestCheckProxy(t *testing.T) {
	t.Parallel()
	proxy := httptest.NewServer(nil)
	defer proxy.Close()
	for name, tt := range map[string]struct{ node, shell, want string }{
		"none":           {"", "", "[]"},
		"only the shell": {"", proxy.URL, "warn this shell sets HTTPS_PROXY"},
		"only the node":  {proxy.URL, "", "ok the node uses " + proxy.URL},
		"different":      {proxy.URL, "http://other.example", "different: http://other.example"},
		"down":           {"http://127.0.0.1:0", "", "fail cannot connect"},
		"invalid":        {"(invalid URL)", "", "no valid host"},
	} {
		p := &Patient{Running: true, Node: proxiedNode{proxy: tt.node}, ShellProxy: tt.shell}
		if got := fmt.Sprint(checkProxy(t.Context(), p)); !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %q", name, got, tt.want)
		}
	}
}
