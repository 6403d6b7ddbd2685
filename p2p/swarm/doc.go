// Package swarm seeds and fetches content over BitTorrent. It knows nothing about images, names or signatures: the
// caller supplies an infohash and the digest that the content must have.
//
// # Torrents
//
// Package metainfo defines torrents, magnet links and .torrent files, and this package re-exports its names. A layer
// is a single-file torrent that includes intermediate states of the layer's hash. An image is a multi-file torrent.
//
// A node often needs only one platform of an image, so nodes use the torrents of layers. Other BitTorrent clients need
// one torrent for the whole image, which has the shape of an OCI layout. They get it from nodes that have all of the
// image. Such a node may have taken the piece hashes from a peer, so it hashes each piece before it serves it.
//
// SHA-1 piece hashes protect image torrents and transfers to standard BitTorrent clients. Dockchain nodes verify a
// layer's pieces, in any order, against the hash states, which verifies the digest once all pieces pass. The caller
// must not expose content unless [swarmdefs.Result].Digest matches its name. A layer's SHA-1 hashes are not checked on download;
// if they are wrong, standard clients cannot download the torrent.
//
// # Peers
//
// Dockchain nodes speak the peer wire protocol over libp2p streams that the caller opens and accepts, so each peer is
// authenticated and accountable. The dialler first writes a 25-byte preamble:
//
//	"dcbt" 0x01 <20 bytes infohash>
//
// It sends 0x02 instead of 0x01 if the content is being read sequentially as it arrives. The other side loads the
// torrent (Config.Resolve), and BEP 3 follows, with the extension protocol (BEP 10), metadata exchange (BEP 9) and the
// fast extension (BEP 6). Nodes request 256 KiB blocks, which are sent straight from the file, with sendfile where
// possible (wire_serve.go), and bypass anacrolix/torrent ("the library" in this package).
//
// Standard BitTorrent clients use a TCP listener, the mainline DHT (BEP 5), trackers and peer exchange (BEP 11), each
// of which is optional. The infohash in their handshake loads a torrent just as a preamble does. uTP is not supported.
//
// The pieces of a standard seeder are revealed to the library one by one, so that nodes downloading at the same time
// request different pieces. These nodes recognize each other by the dc_share extension, which has no messages. See
// package superseed.
//
// Connections with standard clients may be obfuscated (MSE).
//
// # Announcements
//
// New torrents are announced first, then those that too few nodes have. Each node of the mainline DHT gets at most 30 queries
// in ten seconds. All together get at most 400 packets a
// second. That repeats 10,000 torrents every half hour, which is how long that DHT remembers them. On the LAN, about
// one packet a minute names up to 24 torrents (BEP 14, also over IPv6; lsd.go).
//
// # Peers that misbehave
//
// A new peer is asked for one piece at a time, and for more as correct pieces arrive (peer_account.go). A wrong piece
// bans it from all torrents for an hour. Until then it can deliver one bad piece, or a thirty-second of the correct
// data that it has sent. A distant peer gets more requests at a time, or it would idle for most of each round trip, so
// there it can be more. If several peers sent parts of a wrong piece, each may be asked for another piece before it is
// clear who was wrong.
//
// If a peer is silent or refuses, others are asked for the same data after two seconds. After three, the peer is
// skipped and ranked lower, but not banned.
//
// # Slow links
//
// Downloading a block again is expensive on a slow link, so a broken connection costs only the bytes in flight
// (fragments.go). Ranges that were reused from local layers stay in the file. The received part of a block stays in
// memory, because in the file it could overwrite what another peer has sent. That part is not kept if it was
// compressed, if the connection ended because of corrupt data, or if the peer is so fast that copying costs more than
// losing a block. Nodes are then asked for the rest of the block, and standard clients for the whole block.
//
// A block can also wait for many seconds behind other streams. Dropping the peer or asking another would transfer the
// bytes in flight twice. So such a stream does not count as stalled, and a slow peer is not asked for a block that
// another is sending (busy_link.go).
//
// # Compression
//
// Outside the LAN, the dc_zstd extension compresses blocks. Nodes without it exchange plain piece messages. Blocks stay
// uncompressed if they shrink by less than an eighth, or if the link is faster than the compressor (package press).
//
// # Limits
//
// In each direction, traffic passes through a global token bucket and one per [swarmdefs.Class] of peers ([swarmdefs.Limits]). Waiting
// connections are served in turn and get equal shares. Short messages overtake blocks, up to an eighth of the rate.
// Changes apply immediately. LAN traffic is exempt from the global rates unless Limits.LimitLAN is set. An idle bucket
// saves up only 20 ms, so a rate holds to a few per cent over any second. Without limits, a message costs a few atomic
// operations.
//
// # Partial downloads
//
// A fetch writes the torrent's bytes in order to one file that the caller names. Existing data in that file is
// verified against the info dict when the fetch starts, not trusted from saved state, so a crash costs at most some
// pieces. A [LayerReader] needs no file.
//
// # Unexported fields of the library
//
// request_pacing.go and closed_conn.go correct the library by writing unexported fields of torrent.PeerConn. Each
// looks its fields up by name, and writes nothing if they are gone. An upgrade of the library can thus compile and
// still lose the correction, so run TestPeakRequestsIsFound and TestLibraryHasTheClaimsOfPeers after one.
package swarm
