// Package datadir creates and restores a node's data directory, and records which network it belongs to. Package
// node documents the layout.
package datadir
