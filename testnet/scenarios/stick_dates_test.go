package scenarios

import (
	"fmt"
	"strings"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func wantVerdictText(t *sim.T, when string, n *testnet.Node, name, want string) {
	t.Helper()
	v, err := fixture.APIOf(n).Verify(t.Context(), name, nil)
	if got := fmt.Sprint(v.Verdict.Reasons); err != nil || !strings.Contains(got, want) {
		t.Errorf("%s, the verdict says %s, %v; want %q", when, got, err, want)
	}
}

func TestStickDoesNotDateVerdictsNearAuthor(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, stick := testnet.New(t, 3).Start().Connect().AwaitPeers(2), "oci:"+t.TempDir()
		name := net.Node(0).Publish("app:1", fixture.TinyImage(1)).Author + "/app:1"
		exportStick(t, net.Node(0), stick, name)
		importStick(t, net.Node(1), stick)
		wantVerdictText(t, "with the author online", net.Node(2), name, "The DHT had no revocation")
	})
}
