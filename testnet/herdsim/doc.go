// Command herdsim simulates how an image spreads from one seeder to as many as tens of thousands of nodes that want it
// at once. It uses virtual time and no sockets, but the real rules for selecting pieces.
//
//	go run ./testnet/herdsim [-nodes 10,100,1000] [-svg FILE] [-rtt 50ms] [-uplinks 10e6,50e6,100e6] …
//
// # Behaviour taken from real nodes
//
//   - The seeder runs package p2p/swarm/superseed, in virtual time, for up to 50 peers.
//   - A node requests pieces in the order that anacrolix/torrent uses: partial pieces first, then the rarest, then by
//     index. It sorts the first few of these by rarity and then by a random order of its own. Each request is for
//     256 KiB, and each connection has a few in flight. An idle connection takes over requests that another has not
//     served within 300 ms (one second in real nodes).
//   - A node connects to 30 random peers, and has at most 50 connections.
//   - A node announces and serves a piece only after it is complete and verified.
//
// # Simplifications
//
// A node serves one request at a time at its upload rate. It visits its connections round-robin, and picks a random
// request from each. Download rates and CPU are unlimited, and all round-trip times are equal. Cancellations take
// effect at once. Corrupt data is detected when its piece is verified, and its sender is always identified.
//
// # Comparison with measurements
//
// At this image size, real nodes and this command default to pieces of 256 KiB. Unless noted, the table is for 256 MiB
// in pieces of 1 MiB, at 50 MB/s per node. For 16 nodes, size and rate are a quarter of that and pieces are 256 KiB.
// Each pair is the last node's time relative to the ideal, and the number of copies that the seeder sent:
//
//	nodes                              4            8            16
//	measured, super-seeding        1.03  1.02   1.08  1.07   1.16  1.16
//	measured, pieces of 256 KiB    1.02  1.01   1.04  1.03
//	simulated                      1.04  1.04   1.05  1.04   1.06  1.06
//	simulated, pieces of 256 KiB   1.02  1.02   1.04  1.04
//
// The measurements come from prototypes with the same rules on two cores, which were too few for 17 processes. Without
// super-seeding (-plain) the simulation is too pessimistic, because all nodes keep choosing the same pieces, whereas
// random timing spreads real clients out. The simulated seeder then sends 2.1 copies to 4 nodes and 3.1 to 8, against
// 1.7 and 2.0 measured.
package main
