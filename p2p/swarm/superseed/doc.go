// Package superseed decides which pieces a node that holds a whole torrent lets
// each of its visitors know of. It is pure: no I/O, no clock and no lock of its
// own, so that a swarm and a simulation run the same rules.
//
// # Why
//
// When many nodes want the same image at once from one source, plain BitTorrent
// has all of them ask the source for the same pieces in the same order, and the
// source, the one narrow place, sends each piece several times. A super-seeder
// (BEP 16) pretends to have nothing, and then announces to each visitor a few
// pieces that it announced to nobody else. So each piece leaves the source about
// once, and the visitors give them to one another.
//
// # The rules
//
//   - A visitor is told of pieces until what it was told of and was not sent yet
//     is worth its credit: its share of what the source sends in queueTime, at most
//     maxQueue, and in a round trip (three where it is alone), and at least one piece.
//     So the credit follows the rate of the source, the number of visitors and their
//     distance. One that is alone with a quick source is told again when half is used.
//   - The next piece is the one that fewest others have or were told of. What a
//     visitor claims to have counts for half unless the source sent it that piece:
//     who lies about what it has delays a piece, and cannot make it rare.
//   - A visitor with half as many pieces again that nobody else has as the others have
//     in the mean is told of none while the others take as much as the source can send:
//     it passes them on more slowly than they do. So who has little upload is given
//     little to pass on.
//   - A visitor that takes nothing of what it was told of for stallTimeout loses
//     these pieces to others, and is told of none until it takes or announces one.
//   - A visitor that got nothing at all for starveTimeout, neither from the source
//     nor from others, is told of everything: better twice than never.
//   - A visitor where somebody reads in order (Reads) is told next of the piece that he
//     comes to first of those that nobody was told of: so those who read the same
//     divide what lies ahead of them. The piece that he waits for, if others were told
//     of it, they have a while to pass on, and then he is told of it and what follows.
//   - A visitor that is alone, and has nothing but what was sent from here, is told of
//     pieces from the first on: it hashes the whole while it comes, in order.
//
// Measured without network delay, with 256 MiB and 50 MB/s upload a node: eight
// visitors have all of it after 1.08 times what one needs, and the source sends
// 1.07 copies. Without super-seeding these are 2.2 and 2.0.
//
// # Sources that hide nothing
//
// Ordinary clients and HTTP servers do not super-seed. There each downloader keeps to
// a share of its own (Share), and for that knows the others that do the same:
//
//   - Stretches of pieces are dealt out to downloaders by rendezvous hashing of their
//     peer ids, to all the same number. Who knows the same fellows deals alike.
//   - A source is asked for the own share first, then for what nobody has, then for
//     what few have. No source is idle while something is missing, so a fellow that is
//     gone, slow, silent or lying costs at most some pieces that are sent twice.
//   - Of what is not its share a node asks for little ahead, and for any piece: the
//     one that comes next is what its owner asks for.
//   - What somebody reads next in order is asked for at once by who has the best
//     claim to it, by the second minRankDelay later, and so on.
//
// # Example
//
//	s := superseed.New(superseed.Shape{Pieces: 256, PieceLength: 1 << 20, Size: 256 << 20}, 17)
//	v := s.Join(now, func(piece int) { … send HAVE piece … })
//	v.Sent(17, 1<<20, now)  // the visitor asked for the piece and got it
//	v.Has(17, now)          // and announced it: it is told of another
package superseed
