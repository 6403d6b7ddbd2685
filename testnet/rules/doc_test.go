// Package rules checks the source tree, and runs no node. It checks the order of imports, how sockets and blobs are
// opened, that parsers are fuzzed, and that the design's tables are current.
package rules_test

// root is the top folder of the repository.
const root = "../.."
