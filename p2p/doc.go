// Package p2p connects a node to its peers. It owns the libp2p host, the Kademlia DHT, gossip, the direct request
// protocol and the raw streams that carry BitTorrent. It knows nothing about images: callers supply the functions that
// validate records and messages.
//
// This folder holds the network protocols, which move opaque bytes. Start with [Host], and with package swarm for
// BitTorrent.
//
// # Transports
//
// The transports are TCP (TLS 1.3 or Noise, with yamux) and QUIC (RFC 9000). TLS carries the libp2p identity
// (github.com/libp2p/specs, tls). TCP is preferred, because QUIC takes twice the CPU for half the throughput. TLS is
// preferred to Noise: with hardware AES it costs a third of Noise's ChaCha20, and otherwise it uses ChaCha20 too.
//
// yamux loses half of a receive window that it grows, so yamux_window.go grows the windows itself. It writes an
// unexported field, which it looks up by name. An upgrade of yamux can thus compile and still lose the correction, so
// run TestWindowsGrow after one.
//
// # Discovery
//
// A node tries the nodes that it met before, its bootstrap nodes, and mDNS on every interface where it can be reached,
// including container bridges. It resolves bootstrap names again while it knows few nodes. If that finds fewer than
// four within seconds, it asks BitTorrent's DHT, where reachable nodes announce their TCP port. The first start enters
// that DHT through public routers, and later starts through the DHT nodes that answered last. Answers are untrusted, so
// the node dials only public addresses, one for each subnet, the most often named first (rendezvous.go).
//
// Anyone can announce any address there, also that of an uninvolved machine. So a node dials at most 64 such addresses
// an hour, including 16 retries, and skips a silent one for a day. A node without an outside peer cannot wait that
// long. It retries after two seconds, and waits four times as long after each failure (rendezvous_probes.go).
//
// A node may be reachable over only one of IPv4 and IPv6, so it announces them separately. With public IPv6 and NAT
// for IPv4, it may be a cloud server, or a machine at home behind a firewall: their addresses look the same. So it
// announces nothing until a peer has reached it. If it finds no server in 30 seconds, it assumes that it is the
// network's first, and announces both (rendezvous_announce.go).
//
// Nodes on one network can have enough peers among themselves, and yet no connection to the rest. So a node with only
// neighbours redials the outside nodes that it knows at least every five minutes. A site's members and peers at
// private addresses count as neighbours here, because they do not show that the node has reached the internet. Five or
// more such nodes take turns, so that together they search less than twice as often as a lone node (peer_census.go).
//
// CI jobs connect once and never return, so redialling them is wasted. A peer counts as a visitor if it opened all its
// connections itself, and stayed for under half an hour. The node dials visitors only for an hour after its own start
// or a change of its address. At other times they know where to find it. A site's members are always retried
// (peer_candidates.go).
//
// # Dialling and NAT traversal
//
// A peer is reached over the cheapest transport that works ([Road]): LAN TCP, TCP, QUIC, then relays. Dials are
// staggered by a fraction of a second, none waits for another to fail, and each times out within seconds.
//
// A node behind NAT detects that it is unreachable (AutoNAT v1 and v2), reserves slots at reachable members (circuit
// relay v2) and announces the relay addresses. A relayed connection triggers hole punching over TCP or QUIC (DCUtR,
// github.com/libp2p/specs, relay). For that, a node without a public address dials public addresses from its listening
// port. Requests use relays immediately. Raw streams wait briefly for a direct connection, then use the relay,
// rate-limited and within [Config.RelayBytes]. They are reset once a direct connection exists, so that the caller
// redials.
//
// A reachable node relays. AutoNAT needs a second public node, so until it has a verdict, a member that dials in from
// the internet counts as proof. Such members also tell a server behind 1:1 NAT its address (reachability.go).
//
// If there is no relay at all, the node of a magnet link and its reader meet through BitTorrent's DHT (meeting.go). A
// router stays open for minutes after such a meeting. So a QUIC connection proves reachability only if the node that
// accepted it announces a public TCP port.
//
// Outside the LAN, TCP uses BBR if the kernel has it, because 1% packet loss reduces the default congestion control to
// a few per cent of a link's capacity.
//
// # Private addresses
//
// Providers take packets for other people's private networks for a port scan. So the node dials a peer's private
// address only in these cases (dial_gate.go):
//
//   - This machine has a route to it other than the default route.
//   - The peer is behind the same public address. Nodes compare these when they meet through a relay.
//   - The user gave the address, or mDNS found it.
//   - The node already reaches another peer in that range through its router, as in a cluster. A range is a /16, or a
//     /24 within 192.168.0.0/16. If one of the two nodes has no contact with the internet, any private range counts.
//   - Neither node has contact with the internet.
//
// A BitTorrent client's private address needs such a route, a peer in that range, or a magnet link that names it.
//
// # Idle connections
//
// A connection is probed quickly only while it carries a request or a raw stream (liveness.go). Otherwise one end
// sends a yamux keep-alive (yamux.go). QUIC keeps libp2p's 15 seconds, because many NATs forget a UDP mapping after 30.
// A node with many peers closes the connections that it no longer needs (peer_plan.go).
//
// A connection in use is probed after 3 seconds of silence, and closed after 10. A dead idle one is closed after 45 to
// 70. With more than 32 peers, a node closes connections that it dialled and has not used for 5 to 10 minutes. It keeps
// neighbours, members, bootstrap nodes, relays, and the peers that gossip and the DHT need. An end that has sent nothing
// on a connection in use for 5 seconds sends a heartbeat: a stream that it resets at once.
//
// # Plain streams
//
// On the LAN and on loopback, a raw stream switches to a separate, unencrypted TCP connection, because encryption
// would cost more than the rest of the transfer. The data is public and the receiver verifies it. An eavesdropper can
// see who fetches what; [Config.EncryptLAN] prevents that. An attacker who alters packets can disconnect a peer but
// cannot get it blamed: a peer's data stays encrypted until it has sent valid data, and after corrupt unencrypted
// data, further streams with that peer stay encrypted.
//
// The dialler opens a stream of the "plain" protocol on the encrypted connection. Its messages are:
//
//	0x01 <port, 2 bytes> <dial token, 16> <reply token, 16>   offer, from the accepting side
//	0x02 <length, 4 bytes> <bytes>                            stream data
//	0x03                                                      you are trusted: switch
//	0x04                                                      further data is unencrypted
//
// The receiver of an offer connects to the peer's libp2p TCP port: the port that it dialled itself, or else the
// offered port. It sends "dcpl" and the dial token, and expects the reply token. Both tokens are random and
// single-use. Either end may then ask the other to switch; each direction switches independently, between two
// messages. The plain connection closes with the encrypted stream. If it cannot be opened, as behind a firewall, the
// stream stays encrypted and streams to that peer skip the offer for a while.
//
// # Private networks
//
// With [Config.Members], both ends of every connection prove that they know the network's secret and hold a member key
// (members_proof.go), on all transports (members_transport.go). Plain streams are disabled.
//
// # Protocols
//
// Protocol names include the network name, so that different networks do not mix. For the network "public":
//
//	/dockchain/public/kad/1.0.0    kad-dht (github.com/libp2p/specs, kad-dht)
//	/dockchain/public/ledger/1     gossipsub 1.1+ topic, StrictNoSign
//	/dockchain/public/evidence/1   gossipsub topic for evidence against authors
//	/dockchain/public/sync/1.0.0   direct requests, see below
//	/dockchain/public/bt/1.0.0     raw streams; all bytes are the application's
//	/dockchain/public/plain/2.0.0  raw streams that can switch to plain TCP
//
// # Gossip
//
// libp2p does not sign messages, because their content carries its own signatures. A message has at most [MaxGossip]
// bytes. Its ID is the SHA-256 of topic and content, so the same content from many peers is handled once.
//
// # DHT
//
// The key of a provider record is any byte string, looked up as the CIDv1 (raw codec) of its SHA-256. Value records
// have keys of the form "/namespace/rest" and values of at most [MaxValue] bytes. [Validator] checks them before they
// are stored, sent or returned.
//
// A node republishes its provider records every 12 hours, at up to 1 MiB/s. For 10,000 images that takes about two
// minutes, and some 100 MB in a network of 20 nodes or more. It stores up to 500,000 records for others, in about 60 MB
// of memory. Beyond that, the peer with the most records loses some.
//
// # Direct requests
//
// A stream carries one request and one response, each of two frames. A frame is a minimal unsigned varint length
// (github.com/multiformats/unsigned-varint) followed by that many bytes:
//
//	request:   frame(op) frame(payload)     then the client closes its side
//	response:  frame(code) frame(payload)   then the server closes its side
//
// op is 1-64 bytes of [a-z0-9./-]. code is "ok", or a [RemoteError] code with a short UTF-8 text as payload. For
// example, the request "heads" with payload "ab" and an empty "ok" response are
//
//	05 68 65 61 64 73 02 61 62
//	02 6f 6b 00
//
// Both sides set absolute deadlines, so a peer cannot hold resources by trickling bytes. Bytes after the second frame
// invalidate the message.
//
// The host itself handles "copies" and "instance", through which nodes that run from copies of one data directory
// detect each other (copies.go).
package p2p
