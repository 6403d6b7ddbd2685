// Package typed leniently parses and normalizes user input: pasted values with stray spaces and quotes, sizes,
// durations, addresses, and text files in various encodings. ("Typed" refers to the keyboard, not to Go types.) Its
// results are suitable for strict parsers. Ambiguous input yields an error that explains the alternatives.
//
// New programs should not use this package. It is part of dockchain's implementation, and stays public so that existing
// programs keep compiling. Use [github.com/dockchains/dockchain/node/api] to control a node, or
// [github.com/dockchains/dockchain/node] to run one.
package typed
