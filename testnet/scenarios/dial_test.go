package scenarios

import (
	"fmt"
	"io"
	"net"
	"testing"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// The harness retries a handshake that times out, before or during TLS.
func TestSlowHandshakeIsMadeAgain(t *testing.T) {
	t.Parallel()
	for name, answered := range map[string]int64{"silent": 0, "in TLS": 64} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				nodes := testnet.New(t, 2).Start()
				a, b := nodes.Node(0), nodes.Node(1)
				a.ConnectAddr(stallingOnce(t, b, answered))
				b.AwaitPeer(a.ID())
			})
		})
	}
}

// stallingOnce gives another address of a node, where the first caller gets only so many bytes of its answers.
func stallingOnce(t testing.TB, n *testnet.Node, answered int64) string {
	t.Helper()
	listens, _ := ma.SplitLast(ma.StringCast(n.Addr()))
	_, address, err := manet.DialArgs(listens)
	if err != nil {
		t.Fatal(err)
	}
	l := sim.Listen(t)
	go func() {
		for first := true; ; first = false {
			caller, err := l.Accept()
			if err != nil {
				return
			}
			defer caller.Close()
			called, err := sim.Dial(t, address)
			if err != nil {
				return
			}
			defer called.Close()
			var answers io.Reader = called
			if first {
				answers = io.LimitReader(called, answered)
			}
			go io.Copy(called, caller)
			go io.Copy(caller, answers)
		}
	}()
	return fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/%s", l.Addr().(*net.TCPAddr).Port, n.ID())
}
