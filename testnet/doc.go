// Command testnet runs a throwaway network of nodes on loopback, in one process, for experiments.
//
//	go run ./testnet -nodes 10
//
// It publishes a sample image on the first node, and prints each node's addresses and some example commands. Ctrl-C
// stops it and removes all data.
//
// The folders below hold the tests and benchmarks that need whole nodes or the whole source tree. Start with harness,
// which runs the nodes, and then read a test in scenarios.
package main
