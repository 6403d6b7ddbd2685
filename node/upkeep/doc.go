// Package upkeep holds the work that maintains a node's data: pins, garbage collection, preheating, repair, backups and
// transfers to offline sites.
//
// Start with retention, which decides which images stay on the disk.
package upkeep
