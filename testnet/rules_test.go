package main_test

import "slices"

// room is a row of the table: a package with all below it, what it does, and what of
// ours it may import besides what is inside itself: rows above it, and no others.
type room struct {
	name  string
	layer int
	does  string
	may   []string
}

// stores are the rows below node/exchange that its rooms may know.
var stores = []string{
	"ledger", "reputation", "reputation/runs", "index", "node/image", "node/blobs", "node/store", "node/kv",
	"node/upstream", // its references and what registries can answer
	"node/people",   // whom this user trusts
	"p2p/swarm/metainfo", "typed", "internal/units",
}

// on is what a room of the exchange may import: stores, and rooms below it.
func on(below ...string) []string {
	may := slices.Clone(stores)
	for _, name := range below {
		may = append(may, "node/internal/"+name)
	}
	return may
}

// andSwarm adds the swarm, for those who hand it work or hear of it.
func andSwarm(may []string) []string { return append(may, "p2p/swarm") }

// doors adds the rooms of the exchange, whose narrow interfaces and documents the doors use.
func doors(may ...string) []string {
	for _, name := range []string{"views", "domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy", "retention", "lazypull", "news", "claims", "members", "guests", "imagediff", "timestamps", "sealing", "talk", "journalcopies"} {
		may = append(may, "node/internal/"+name)
	}
	return may
}

// rooms is the table of the design, from which the map in docs/design.md is made. Change
// it when the house is better for it, in the same commit.
var rooms = []room{
	{"internal/diskspace", 0, "the size and free space of a file system", nil},
	{"internal/testenv", 0, "the environment of tests; below it throw-away Debian machines with two generations of clients", []string{"internal/diskspace"}},
	{"ledger", 0, "entries, logs, checkpoints, proofs, the rules of the verdict; below it C2SP notes, witnesses, policies and tiles, fork proofs, dates, sparse Merkle map, set reconciliation, limits and proof of work", []string{"internal/testenv"}},
	{"internal/lazyregexp", 0, "regular expressions, compiled at their first use", nil},
	{"internal/statusline", 0, "puts the reason for refusing a HEAD request into the status line", nil},
	{"internal/tomlfile", 0, "forgiving parser for TOML files that people edit, with line numbers of the keys", nil},
	{"internal/durable", 0, "replaces whole files so that they survive a power cut", nil},
	{"internal/passphrase", 0, "normalizes passphrases and other secrets, however they were typed or saved", nil},
	{"internal/units", 0, "writes sizes and times for people", nil},
	{"internal/gzipat", 0, "reads what a gzip file unpacks to from any place on", nil},
	{"internal/layerindex", 0, "lists the files in a layer's tar, and writes an EROFS image of that list", nil},
	{"typed", 0, "forgiving parsers for what people type and save: words, sizes, times, addresses, text files", nil},
	{"internal/nameproof", 0, "the names that authors can claim, and the files and images that prove them", []string{"ledger", "typed"}},
	{"reputation", 0, "turns observations of peers into scores; pure, clock injected", []string{"internal/units"}},
	{"reputation/runs", 0, "how images ran: events, kinds of ends, standing; pure", nil},
	{"p2p/lan", 0, "which addresses are on the local network", nil},
	{"p2p/mdns", 0, "multicast DNS that follows the network interfaces", []string{"p2p/lan"}},
	{"p2p", 0, "libp2p host, DHT, gossip, direct protocol; moves opaque bytes", []string{"p2p/lan", "p2p/mdns"}},
	{"p2p/reach", 0, "which addresses links and redirects may lead to; pure", nil},
	{"p2p/lanes", 0, "hashes several messages at once; pure", nil},
	{"p2p/swarm/metainfo", 0, "info dicts, infohashes, magnet links, .torrent files; pure", []string{"p2p/lanes"}},
	{"p2p/press", 0, "decides whether compressing pays, and how much of it at once", nil},
	{"p2p/swarm", 0, "BitTorrent behind a few functions", []string{"p2p/lan", "p2p/lanes", "p2p/press", "p2p/reach", "p2p/swarm/metainfo"}},
	{"node/image", 0, "references, manifests, file lists of torrents; no I/O", []string{"typed"}},
	{"node/markdown", 0, "parses Markdown by strangers into trees for the page, without HTML; pure", nil},
	{"node/blobs", 0, "content files: stage, verify, sync, rename; quota, garbage collection", nil},
	{"node/chunks", 0, "cuts layers into chunks that survive small changes, and finds them in old layers; pure", nil},
	{"node/kv", 0, "the part of the database that other packages see", nil},
	{"node/internal/login", 0, "answers login requests of registries: passwords and tokens by host", []string{"typed"}},
	{"node/internal/fsdiff", 0, "compares what two lists of layers unpack to; pure", nil},
	{"node/internal/clock", 0, "how reliable the clock is, so that nothing is deleted because it jumped", []string{"node/kv"}},
	{"index", 1, "catalogue and full-text search; can be rebuilt", []string{"ledger", "typed"}},
	{"node/bandwidth", 1, "the limits that apply now: configuration, schedule, the user's changes", []string{"node/kv", "p2p/swarm", "typed"}}, // its limits and classes
	{"node/upstream", 1, "requests manifests and blobs from other registries, in ranges", []string{"node/image", "node/internal/login", "p2p/reach", "typed"}},
	{"node/transport", 1, "imports and exports images: layouts, archives, registries", []string{"node/image", "node/internal/login", "node/upstream", "typed"}},
	{"node/people", 1, "`trust.toml`: people, their keys, and rules for signatures", []string{"ledger", "node/image", "node/upstream", "typed"}},
	{"node/gpg", 1, "signs with the user's own GnuPG, in the user's terminal", []string{"ledger", "typed"}},
	{"node/lent", 2, "files that a command opens and passes to the node over its unix socket", []string{"node/transport"}},
	{"node/store", 2, "the Badger database; each owner has a key prefix and a file", []string{"ledger", "index", "reputation", "node/kv"}},
	{"node/backup", 2, "writes data directories to encrypted files, and restores them", []string{"node/blobs", "node/store", "node/kv"}},

	{"node/journal", 3, "the journal of containers and images, which witnesses cosign", []string{"ledger", "reputation/runs", "node/kv", "typed"}},
	{"node/internal/domains", 3, "what all rooms use: stores, network, clock", on()},
	{"node/internal/errdefs", 3, "the errors that people can meet, with codes and hints", append(on(), "node/bandwidth", "node/transport")},
	{"node/internal/peers", 3, "requests to other nodes: wire format, effects on their reputation", andSwarm(on("domains", "errdefs"))},
	{"node/internal/transfers", 3, "transfers that several clients wait for; lists of fetches and pulls, and the bytes that registries did not have to send", andSwarm(on("domains", "errdefs"))},
	{"node/internal/sealed", 3, "formats of sealed documents and journals: age files, trustees' parts, disclosures", []string{"ledger"}},
	{"node/internal/authorlog", 3, "logs of all authors: verdict, names, quotas, gossip, forks, witnesses, and signing for this node's author", append(on("domains", "errdefs", "peers", "transfers"), "internal/nameproof", "node/internal/sealed")},
	{"node/internal/images", 3, "images on this node: publish, fetch, seed, load, and the documents attached to them", append(andSwarm(on("domains", "errdefs", "peers", "transfers", "authorlog")), "node/chunks", "p2p/press", "internal/layerindex", "internal/gzipat", "internal/durable")},
	{"node/internal/mirror", 3, "images of other registries: tags, neighbours, sites, signatures, sharing", andSwarm(on("domains", "errdefs", "peers", "transfers", "authorlog", "images"))},
	{"node/internal/trustpolicy", 3, "whether the user's rules allow an image; the standing of images", on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror")},
	{"node/internal/retention", 3, "what stays on the disk: pins, garbage collection, background fetches, space lent to others; which followed images Docker gets", on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy")},
	{"node/internal/lazypull", 3, "lets podman run an image before its layers are here: which layers are mounted, and the pieces that containers wait for", append(on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy"), "p2p/swarm", "internal/gzipat", "internal/layerindex")},
	{"node/internal/news", 3, "news of the images on this machine: revoked, frozen, newer, moved", append(on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy", "retention"), "node/journal")},
	{"node/internal/claims", 3, "checks the domains and accounts that authors claim, and remembers whom they name", append(on("domains", "errdefs", "peers", "transfers", "authorlog", "mirror", "trustpolicy"), "internal/nameproof", "p2p/reach")},
	{"node/internal/members", 3, "private networks: invitations, the list of members, and whose connections and logs are taken", append(on("domains", "errdefs", "peers", "transfers", "authorlog"), "p2p")},
	{"node/internal/attachments", 3, "small documents that logs name by digest, on the disk and between nodes", append(on("errdefs", "peers"), "internal/durable")},
	{"node/internal/talk", 3, "questions and answers about repositories: who sees which, and private texts", on("domains", "errdefs", "peers", "authorlog", "attachments")},
	{"node/internal/views", 3, "answers that concern several rooms: searches, status, repositories, statistics, events", on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy", "retention", "news", "claims", "members", "talk")},
	{"node/internal/guests", 3, "the door for people without a node: a registry that can only be read, pages, limits, its certificate", append(on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy", "views"), "node/markdown", "internal/nameproof")},
	{"node/internal/imagediff", 3, "compares images, finds their sources, and writes the scripts that build them again", append(on("domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy", "fsdiff"), "node/transport")},
	{"node/internal/timestamps", 3, "has timestamp authorities and Bitcoin date this node's log and journal", append(on("domains", "authorlog", "views"), "node/journal")},
	{"node/internal/sealing", 3, "seals, opens and discloses documents and the days of journals", append(on("domains", "errdefs", "peers", "authorlog", "attachments", "sealed"), "node/journal", "internal/durable")},
	{"node/internal/nodetest", 3, "stores and authors for the tests of these rooms", on("domains")},
	{"node/internal/authorlog/authorlogtest", 3, "the logs of an offline node, for tests of other packages", on("domains", "peers", "transfers", "authorlog", "nodetest")},
	{"node/internal/journalcopies", 3, "copies of this machine's journal on other nodes, and of theirs here", append(on("domains", "errdefs", "peers", "authorlog", "sealing"), "node/journal")},
	{"node/exchange", 3, "opens these rooms; has the names that released programs use, and gets no new ones", andSwarm(append(on(
		"domains", "errdefs", "peers", "transfers", "authorlog", "images", "mirror", "trustpolicy", "retention", "views", "journalcopies",
	), "node/journal", "node/chunks"))},

	{"node/registry", 4, "OCI `/v2`: pushes, pulls, pushed repositories", doors("node/image", "node/blobs", "node/kv", "node/upstream", "p2p/press", "typed")},
	{"node/api", 4, "JSON `/api/v1`: handlers, guards, Go client", doors("node/journal", "node/bandwidth", "node/people", "node/markdown", "ledger", "reputation/runs", "node/image", "p2p/swarm/metainfo", "typed")},
	{"node/web", 4, "the page: three files that use only `/api/v1`", nil},
	{"node/engine", 4, "the Docker Engine, and below it the watcher of its events", doors("node/image", "node/transport", "reputation/runs")},
	{"node/archive", 4, "signed archives of images: save and sign, check and load", []string{"ledger", "node/people", "node/image", "node/transport", "node/engine", "node/gpg", "typed"}},
	{"node/notify", 4, "registry notifications in and out, statistics", doors("node/kv", "typed")},
	{"internal/loader", 5, "has Docker pull the images that a node follows; can run apart from the node", []string{"node/api", "node/engine", "internal/diskspace"}},
	{"internal/mounts", 5, "the service that mounts layers for podman, as root: FUSE, loop devices, EROFS", []string{"node/api", "p2p/swarm/metainfo", "internal/layerindex", "internal/durable"}},
	{"node", 5, "Config, New, Run, Close: wiring only", doors(
		"ledger", "reputation", "p2p", "p2p/swarm", "index", "node/image", "node/blobs", "node/kv", "node/internal/clock", "node/transport", "node/lent", "node/store",
		"node/exchange", "node/journal", "node/registry", "node/api", "node/web", "node/engine", "node/notify", "node/upstream", "node/bandwidth", "node/backup", "typed", "p2p/reach", "internal/loader", "internal/nameproof",
	)},
	// quickstart runs the image that it loaded; a source is split as the node splits it.
	{"cmd/dockchain", 6, "the command; all but `run` are clients of the API", []string{"node", "node/api", "node/archive", "node/backup", "node/engine", "node/gpg", "node/lent", "node/transport", "node/people", "node/upstream", "typed", "internal/loader", "internal/mounts", "internal/diskspace", "internal/nameproof"}},
	{"cmd/release", 6, "release files: programs, packages, checksums", nil},
	// The harness plays every part, the hostile ones too.
	{"testnet/harness", 6, "real nodes for tests, and hostile ones", []string{
		"node", "node/api", "node/exchange", "node/image", "ledger", "p2p", "p2p/swarm",
	}},
	{"testnet/netns", 6, "small internets with NAT, DNS and web servers, in network namespaces", nil},
	{"testnet/browser", 6, "the page in a real browser, against real nodes", []string{"reputation/runs", "node", "node/api", "node/exchange", "node/image", "testnet/harness", "testnet/netns"}},
	// The bench measures parts of the ledger and of the swarm by themselves.
	{"testnet/bench", 6, "measurements, next to the fastest comparable programs", []string{
		"node", "node/api", "node/exchange", "node/store", "node/kv", "node/journal", "node/engine", "ledger", "reputation", "reputation/runs",
		"p2p", "p2p/swarm", "testnet/harness", "testnet/netns",
	}},
	{"testnet/herdsim", 6, "simulates the swarm's rules with thousands of nodes", []string{"p2p/swarm"}},
	{"cmd/release/image", 6, "writes the container image", nil},
	{"testnet/released", 6, "names, output and data of earlier releases", nil},
	{"testnet/internal", 6, "images, stand-in registries, clients and assertions that scenarios share", []string{"ledger", "p2p/swarm", "node", "node/api", "node/exchange", "testnet/harness", "testnet/netns"}},
	{"testnet/e2e", 6, "scenarios that need root, other programs or much time", nil},
	{"testnet", 6, "scenarios, and the rules for this table", []string{"reputation/runs", "node", "node/api", "node/exchange", "testnet/harness", "testnet/netns"}},
}
