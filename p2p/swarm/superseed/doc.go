// Package superseed implements super-seeding (BEP 16): it decides which pieces a seeder reveals to each downloader
// ([Visitor]). It has no I/O, clock or locks, so the swarm and simulations run the same code.
//
// # Why
//
// When many nodes fetch an image from one seeder at once, plain BitTorrent has them all request the same pieces, and
// the seeder, which is the bottleneck, sends each piece several times. A super-seeder pretends to have nothing and
// then reveals a few different pieces to each downloader. Each piece leaves the seeder about once, and the downloaders
// trade the rest.
//
// # The rules
//
//   - Pieces are revealed until a downloader's revealed but unsent bytes reach its credit. The credit is its share of
//     what the seeder sends in queueTime (at most maxQueue) plus one round trip (three for a sole downloader), and at
//     least one piece. A sole downloader of a fast seeder is refilled when half its credit is used.
//   - The rarest piece is revealed next, counting pieces already revealed to others. A claim to have a piece counts
//     less unless the seeder sent that piece, so a liar can delay a piece but not make it rare.
//   - While the seeder is saturated, a downloader with 1.5 times the average number of exclusive pieces gets no more.
//     Peers with little upload bandwidth thus get little to pass on.
//   - A downloader that ignores its revealed pieces for stallTimeout loses them to others, and gets no more until it
//     downloads or announces a piece.
//   - A downloader that receives nothing from anyone for starveTimeout is shown all pieces.
//   - A downloader that reads sequentially ([Visitor.Reads]) gets the first unassigned piece after its read position,
//     so readers divide the pieces ahead of them. If it waits for a piece assigned to others, that piece and the next
//     few are revealed after a delay.
//   - A sole downloader with no other source gets the pieces in order, so that it can hash the content as it arrives.
//
// Measured with 256 MiB, 50 MB/s upload per node and no latency, eight downloaders finish in 1.08 times the time of
// one, and the seeder sends 1.07 copies. Without super-seeding the figures are 2.2 and 2.0.
//
// # Seeders that do not super-seed
//
// Standard BitTorrent clients and HTTP servers offer every piece, so the downloaders divide the pieces among
// themselves ([Share]):
//
//   - Ranges of pieces are assigned evenly by rendezvous hashing of peer IDs. Nodes that know the same peers compute
//     the same assignment.
//   - A node requests its own share first, then pieces that no peer has, then rare pieces. No source idles while
//     pieces are missing, so a dead, slow or lying peer costs at most some duplicate transfers.
//   - Outside its share, a node queues few requests and picks pieces at random, because their owner fetches them in
//     order.
//   - A piece that readers wait for is requested immediately by the best-ranked node, minRankDelay later by the
//     second, and so on.
//
// # Example
//
//	s := superseed.New(superseed.Shape{Pieces: 256, PieceLength: 1 << 20, Size: 256 << 20}, 17)
//	v := s.Join(now, func(piece int) { … send HAVE piece … })
//	v.Sent(17, 1<<20, now)  // the downloader received the piece
//	v.Has(17, now)          // and announced it, so another is revealed
package superseed
