// Package multinet implements lookups and blocklists across all networks of a node. Each network has its own store and
// logs, but a digest or ID does not name its network. [Locate] finds that network, and [BlockList] applies each
// blocklist entry to all networks.
package multinet
