// Package multinet does what concerns all networks of a node. Each network has its own store and its own logs, but
// a digest or an id does not say to which one it belongs. [Locate] finds that network, and [BlockList] applies each
// block to all of them.
package multinet
