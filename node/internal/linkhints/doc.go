// Package linkhints chooses the addresses in a node's magnet links, and saves them for commands that print links
// while the node is stopped.
package linkhints
