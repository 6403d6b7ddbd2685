// These tests check the source tree, and run no node: which packages may import which, how sockets and blobs are
// opened, that parsers are fuzzed, and that the design's tables are current.
package rules_test

// root is the top folder of the repository.
const root = "../.."
