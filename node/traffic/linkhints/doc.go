// Package linkhints chooses the addresses in a node's magnet links, and saves those that commands need for links and
// invitations while the node is stopped.
//
// A link names up to three nodes that are known to hold the image; show and verify search for them for half a second.
// Public addresses are preferred, including a forwarding router's, then the local network's, then loopback and
// container bridges. A node behind a router adds an address that leads through a reachable peer.
package linkhints
