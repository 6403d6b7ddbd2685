// Package metainfo builds and parses BitTorrent info dicts, infohashes, magnet links and .torrent files. It does no
// network I/O.
//
// Torrents are version 1 (BEP 3) and deterministic, so everyone with the same content joins the same swarm. A layer
// torrent has a single file (lines are broken here for display):
//
//	d6:lengthi1048576e4:name64:<hex of the digest>12:piece lengthi262144e
//	6:pieces80:<SHA-1 of each piece>6:states96:<see below>e
//
// An image torrent has several files in the given order, without padding:
//
//	d5:filesld6:lengthi30e4:pathl10:oci-layoutee…e4:name71:sha256-<hex>12:piece lengthi262144e6:pieces…e
//
// The dict has no other keys: no private flag, source, dates or trackers. The infohash is its SHA-1, and the protocol
// fixes the piece length ([PieceLength]).
//
// "states" concatenates the intermediate SHA-256 or SHA-512 states (H(i) in FIPS 180-4) at each piece boundary.
// Hashing a piece from the state before it must yield the state after it, or the digest for the last piece. A layer is
// therefore hashed only once, in any order and on all cores, and verifying all pieces verifies the digest
// ([Layout.Verify]). With forged states, some piece never verifies.
package metainfo
