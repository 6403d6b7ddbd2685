package world

import testnet "github.com/dockchains/dockchain/testnet/harness"

// AwaitLog waits until m has indexed the whole log of author.
func (m *Member) AwaitLog(author *Member) {
	m.w.t.Helper()
	x := author.Node.Services()
	testnet.Await(m.w.t, "an author's log", func() bool {
		head, err := x.Deps.Ledger.Head(x.Deps.Me.ID)
		return err == nil && m.Node.Services().Deps.Index.Applied()[x.Deps.Me.ID] == head.Size
	})
}
