// Package membership reads and writes the files that say which private networks a data directory belongs to: the
// invitation, the network's local name, and the markers of leaving. It opens no database, so commands can use it while
// a node runs.
package membership
