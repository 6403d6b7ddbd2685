// Package node is the process of a dockchain node: its configuration, its listeners, and a list of networks.
//
// Use this package to run a node in your program, and [github.com/dockchains/dockchain/node/api] to
// control it. docs/go.md has examples.
//
// Each network is a [network.Network], with its own data directory, peers and services. The first is called primary,
// and the others secondary. They share the listeners of the API and the registry, which forward requests to them. Only
// this package knows which is which, and chooses the [network.Options] of each. The services are in the folders below
// it, one for each subject. Start with [New]. docs/design.md has the map.
//
// Damage is healed only while a data directory is opened. So a running node that finds some restarts; see [ErrRestart].
//
// A data directory holds:
//
//	blobs/ staging/   content files and unfinished downloads (package blobs)
//	db/               records (package store); its lock guards the whole directory
//	backup-format-1/  a copy of db/ from before its format was upgraded
//	journal/          this machine's event journal (package journal)
//	journal-copies/   replicas of other machines' journals (package replicas)
//	tally             per-image run statistics, computed from the journal
//	index/            the search index, which can be rebuilt from db/
//	network           the name of the directory's network
//	author/           the author's signing keys, first entry and proof of work, mode 0600
//	peer.key          the libp2p identity, mode 0600; peer.key.retired-TIME is one that a clone gave up
//	keeper/           markers about keepers and their logs (package keeperstate)
//	witness.key       the key that cosigns other authors' logs, mode 0600
//	mainline.nodes    mainline DHT nodes to bootstrap from at the next start
//	trust.toml        trusted people, and the signatures that images require
//	guests/           the guest listener's certificate and ACME account, mode 0600
//	registry.key      the key and certificate for Config.RegistryCA, mode 0600
//	push.key          the key and certificate of the push listener (package pushredirect), mode 0600
//	api.token         the token for TCP clients of the API, mode 0600
//	api.sock          the API socket that commands connect to
//	node.log          the log of a background node; node.log.1 is the previous log
//	links.json        addresses for the links and invitations of offline commands
//	mainline          a marker: images are announced to the mainline DHT by default
//	invitation        a private network's secret and this member's key, mode 0600
//	called, left      the private network's local name; a marker that the node left it
//	networks/NAME/    the data directory of a secondary network, with its peer port
//	networks/NAME.layers  the layers seen in a private network, primary or secondary
//	healed, unclaimed what was lost to damage, and the content that is kept since (package healing)
//	db.required, blobs.state  whether db/ and blobs/ may be empty
//	networks.required the secondary networks without which the node does not start (package datadir)
//	invitations.left  the invitations that a start does not use again
//	.restoring/       a backup that is being restored and is not in use yet
package node
