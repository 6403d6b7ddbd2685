// Package cmd holds the programs: dockchain, its Kubernetes sidecar, and the tool that builds releases. Flags,
// environment variables and terminal output belong here. Logic that a running node needs belongs below node.
//
// Start with cmd/dockchain, which has one file for each command.
package cmd
