// Package swarm seeds and fetches content over BitTorrent. It knows nothing about images, names or signatures: the
// caller supplies an infohash and the digest that the content must have.
//
// # Torrents
//
// Package metainfo defines torrents, magnet links and .torrent files, and this package re-exports its names. A layer
// is a single-file torrent that includes intermediate states of the layer's hash. An image is a multi-file torrent.
//
// SHA-1 piece hashes protect image torrents and transfers to standard BitTorrent clients. Dockchain nodes verify a
// layer's pieces, in any order, against the hash states, which verifies the digest once all pieces pass. The caller
// must not expose content unless [Result].Digest matches its name. A layer's SHA-1 hashes are not checked on download;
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
// fast extension (BEP 6). Nodes request 256 KiB blocks, which are sent straight from the file and bypass
// anacrolix/torrent ("the library" in this package).
//
// Outside the LAN, the dc_zstd extension compresses blocks when that is faster. Nodes without it exchange plain piece
// messages.
//
// Standard BitTorrent clients use a TCP listener, the mainline DHT (BEP 5), trackers and peer exchange (BEP 11), each
// of which is optional. The infohash in their handshake loads a torrent just as a preamble does. uTP is not supported.
//
// The pieces of a standard seeder are revealed to the library one by one, so that nodes downloading at the same time
// request different pieces. These nodes recognize each other by the dc_share extension, which has no messages. See
// package superseed.
//
// # Limits
//
// In each direction, traffic passes through a global token bucket and one per [Class] of peers ([Limits]). Waiting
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
package swarm
