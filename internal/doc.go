// Package internal holds general-purpose libraries that another product could use unchanged. They import nothing else
// of this module. Code that knows about images, logs or nodes belongs in the folder of its subject.
//
// Two packages are specific to dockchain: sentinel keeps heavy libraries out of test binaries, and testenv sets up
// tests.
//
// Start with kv, sockets and durable, through which a node uses its database, the network and files.
package internal
