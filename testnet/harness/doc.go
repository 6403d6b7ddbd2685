// Package testnet runs networks of real nodes for tests. It provides in-process nodes, nodes in separate
// processes, and malicious peers.
//
//	net := testnet.New(t, 5).Start().Connect()
//	net.AwaitPeers(4)
//	pub := net.Node(0).Publish("app:1.0", testnet.Image{Seed: 1, Layers: []int64{3 << 20}})
//	net.Node(4).AwaitSearch("app", pub.Digest)
//	got := net.Node(4).Fetch(pub.Magnet)
//
// Each node listens on free ports and stores its data in a temporary directory. Its log is captured, checked for
// panics, and printed if the test fails. The helpers poll conditions with a deadline instead of sleeping for a fixed
// time.
//
// Given a *testing.T, the nodes use real sockets and real time, and fetches get long timeouts, for busy machines. Most
// of this project's scenarios pass the T of testnet/internal/sim instead. Their nodes run in virtual time, on a network
// in memory, with the default timeouts. Processes and [Metric] need real time.
//
// A [Process] runs the built binary, and can be killed, paused and stopped. A [Hostile] peer speaks the network's
// protocols and sends whatever the test specifies. An [Author] signs arbitrary statements, including conflicting
// versions of its log.
package testnet
