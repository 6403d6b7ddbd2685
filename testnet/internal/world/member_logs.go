package world

import testnet "github.com/dockchains/dockchain/testnet/harness"

// AwaitLog waits until m has indexed the whole log of author.
func (m *Member) AwaitLog(author *Member) {
	m.w.t.Helper()
	x := author.Node.Primary()
	testnet.Await(m.w.t, "an author's log", func() bool {
		head, err := x.Ledger.Head(x.Me.ID)
		return err == nil && m.Node.Primary().Index.Applied()[x.Me.ID] == head.Size
	})
}
