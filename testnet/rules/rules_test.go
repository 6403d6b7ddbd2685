package rules_test

import (
	"path"
	"slices"
	"strings"
)

// A rule describes a package and those below it, and limits their imports.
type rule struct {
	name  string
	layer int
	does  string
	// imports lists the rows that the package may import, besides those below internal/. A tilde stands for
	// the folders before the name of a package below node/internal.
	imports string
}

func (r rule) allowed() []string {
	names := strings.Fields(r.imports)
	for _, row := range rules {
		if i := slices.Index(names, "~"+path.Base(row.name)); i >= 0 && within(row.name, "node/internal") {
			names[i] = row.name
		}
	}
	return names
}

// base is what every service may import.
const base = `
	index ledger node/store/blobs node/image internal/kv node/author/people node/store node/upstream p2p/swarm/metainfo
	reputation reputation/runs typed ~access ~bykind ~clock ~errdefs ~identity ~peers ~transfers `

// rules are the rows of all groups.
var rules = func() (all []rule) {
	for _, g := range groups {
		all = append(all, g.rules...)
	}
	return all
}()

// groups is the map of the code, from which the tables in docs/design.md are generated.
var groups = []struct {
	title string
	rules []rule
}{
	{"Programs and wiring", []rule{
		{"cmd/dockchain", 6, "the command; all but `run` are clients of the API", `
			node node/api node/trust/archive node/upkeep/backup node/transport/engine node/author/gpg node/image node/transport/lent node/author/people
			node/transport node/upstream p2p/swarm/metainfo typed`},
		{"cmd/dockchain-sidecar", 6, "`/dockchain-sidecar` in Kubernetes: containerd's files, taints, zones", `
			cmd/dockchain`},
		{"node", 5, "Config, New, Run, Close: wiring only", `
			index ledger node/api node/upkeep/backup node/traffic/bandwidth node/store/blobs node/transport/engine node/exchange node/image ~loss
			node/audit/journal internal/kv node/serve/notify node/serve/registry node/store node/upstream node/serve/web p2p p2p/swarm
			p2p/swarm/metainfo reputation typed ~access ~authorkeys ~authorlog ~claims ~clock ~datadir ~errdefs ~fetch ~gateway
			~guests ~healing ~identity ~imageio ~imagesearch ~journalcopies ~keeper ~keeperstate ~lazypull ~leakcheck ~linkhints
			~listeners ~machine ~members ~metrics ~mirror ~multinet ~news ~peers ~publish ~retention ~sealing ~seed
			~services ~signing ~site ~talk ~timestamps ~transfers ~trustpolicy ~views
			~delta ~accounts`},
		{"node/services", 3, "builds all services from the bottom up, and runs their goroutines", base + `
			node/image/chunks node/audit/journal ~actions ~authorlog ~claims ~contentstore ~delta ~documents ~donation ~fetch ~gateway
			~guests ~imagediff ~imagesearch ~journalcopies ~keeper ~lazypull ~listing ~machine ~members ~mirror ~news
			~notices ~overview ~preheat ~publish ~pull ~pulled ~remotesearch ~retention ~scrub ~sealing ~seed ~seeders
			~share ~signatures ~signing ~site ~tags ~talk ~timestamps ~trustpolicy ~views ~completion ~copies ~stick`},
		{"node/exchange", 3, "the earlier Go API; forwards to the services, and gets no new features", base + `
			node/audit/journal ~authorlog ~delta ~documents ~donation ~fetch ~journalcopies ~login ~machine ~mirror ~preheat ~publish
			~pull ~retention ~seed ~seeders ~services ~share ~signatures ~signing ~site ~tags ~trustpolicy ~views`},
		{"node/query/diagnosis", 5, "the problems that a node knows, for `status`, `doctor`, the page and the metrics", `
			node/api`},
		{"node/upkeep/loader", 5, "has Docker pull the images that a node follows; can run apart from the node", `
			node/api node/transport/engine`},
		{"node/early/mounts", 5, "the service that mounts layers for early starts, as root: FUSE, loop devices, EROFS", `
			p2p/swarm/metainfo node/early/snapshotter node/api p2p/swarm/metainfo`},
		{"node/early/snapshotter", 1, "a snapshotter and a differ for containerd, whose layers are mounted tars", ""},
		{"p2p/swarm/metainfo", 1, "compares a complete file with its piece hashes", "p2p/swarm/metainfo"},
		{"cmd/release", 6, "release files: programs, packages, checksums", "cmd/release/internal/licenses"},
		{"cmd/release/image", 6, "writes the container image", "cmd/release/internal/licenses"},
		{"cmd/release/internal/licenses", 0, "collects the licences of the linked modules", ""},
	}},
	{"Serving clients", []rule{
		{"node/serve/registry", 4, "OCI `/v2`: pushes, pulls, pushed repositories", `
			node/store/blobs node/image internal/kv node/upstream p2p/press ~access ~authorlog ~errdefs ~lazypull ~login ~mirror
			~gateway ~kvbatch ~publish ~pull ~retention ~seed ~transfers ~views`},
		{"node/api", 4, "JSON `/api/v1`: handlers, guards, Go client", `
			ledger node/traffic/bandwidth node/image node/audit/journal internal/markdown node/author/people p2p/swarm/metainfo reputation/runs
			typed ~authorlog ~claims ~documents ~errdefs ~fetch ~identity ~imagediff ~imagesearch ~journalcopies
			~lazypull ~members ~multinet ~news ~overview ~peers ~preheat ~publish ~retention ~sealing ~seed ~share
			~signing ~site ~stick ~talk ~transfers ~trustpolicy ~views`},
		{"node/serve/web", 4, "the page: three files that use only `/api/v1`", ""},
		{"node/serve/actions", 3, "requests with steps in several services, for the Go API and the HTTP API", base + `
			~authorlog ~claims ~guests ~imagediff ~imagesearch ~publish ~remotesearch ~retention ~signing ~talk
			~trustpolicy ~views`},
		{"node/query/views", 3, "queries that combine several services: status, statistics, proofs", base + `
			node/audit/journal ~authorlog ~claims ~journalcopies ~members ~mirror ~news ~retention ~seed ~signing ~site ~tags
			~keeper ~talk ~trustpolicy`},
		{"node/query/overview", 3, "problems, traffic and images at risk, for a node or its site", base + `
			~listing ~pulled ~retention ~site ~tags ~views`},
		{"node/serve/guests", 3, "a read-only registry and pages for people without a node", base + `
			internal/markdown ~authorlog ~documents ~mirror ~publish ~pulled ~seed ~views`},
		{"node/serve/listeners", 5, "sockets, and which remote clients they serve", `
			node/api node/upstream p2p p2p/reach typed ~errdefs`},
		{"node/serve/accounts", 0, "which account of this machine has connected, and whether it has the owner's rights", ""},
		{"node/serve/metrics", 5, "the Prometheus metrics, as tables", `
			ledger node/traffic/bandwidth node/transport/engine node/audit/journal node/serve/notify node/upstream p2p ~authorlog ~lazypull ~mirror
			~news ~retention ~site ~tags ~timestamps ~transfers ~views`},
		{"node/api", 3, "the errors that people can meet, with codes and hints", `
			ledger node/traffic/bandwidth node/store/blobs node/image node/author/people node/transport node/upstream p2p/swarm/metainfo
			typed`},
		{"internal/bykind", 0, "shortens lists so that one kind of item does not displace the others; pure", ""},
		{"node/release/gateway", 0, "the patterns of the setting publish_pushes; pure", ""},
		{"internal/markdown", 0, "parses Markdown by strangers into trees for the page, without HTML; pure", ""},
	}},
	{"Getting images", []rule{
		{"node/pull", 3, "the entry for every pull and fetch: name, blocks, rules, source", base + `
			~authorlog ~fetch ~share`},
		{"node/release/publish", 3, "imports images, and signs and announces their releases", base + `
			node/image/chunks ~authorlog ~delta ~documents ~fetch ~gateway ~keeper ~seed ~signing`},
		{"node/release/fetch", 3, "finds releases, and downloads, verifies, exports and loads their images", base + `
			~authorlog ~blobfetch ~delta ~docfetch ~documents ~remotesearch ~seed`},
		{"node/release/delta", 3, "fills a download with the chunks that local layers already have", base + `
			node/image/chunks p2p/press ~seed
			~gzipchunks ~gzipupdate`},
		{"node/release/documents", 3, "the READMEs and layer indexes that authors attach to images", base + `
			~authorlog ~descriptions ~docfetch ~seed ~signing`},
		{"node/release/seed", 3, "lists the stored images, announces them and serves them to peers", base + `
			~authorlog ~contentstore`},
		{"node/cache/mirror", 3, "the pull-through cache for other registries: access checks and downloads", base + `
			~authorlog ~blobfetch ~contentstore ~fetch ~listing ~login ~pulled ~relay ~response ~seed ~seeders
			~signatures ~site ~tags`},
		{"node/cache/completion", 3, "gets the layers, manifests and signatures that cached images lack", base + `
			~contentstore ~listing ~mirror ~pulled ~signatures ~tags`},
		{"node/cache/copies", 3, "keeps the images that a site uses on several members", base + `
			~completion ~contentstore ~listing ~pulled ~seed ~signatures ~site ~tags`},
		{"node/cache/site", 3, "members and neighbours, and the blobs that they exchange", base + `
			~blobfetch ~contentstore ~pulled ~relay ~seed ~signatures ~tags`},
		{"node/cache/tags", 3, "resolves tags, detects outages, and decides what a pull gets in one", base + `
			~authorlog ~login ~machine ~pulled ~response`},
		{"node/cache/pulled", 3, "records of the pulled images and tags, and an index of their blobs", base + `
			~authorlog ~seed`},
		{"node/cache/listing", 3, "lists and searches the cached images of a node and its site", base + `
			~authorlog ~contentstore ~pulled ~seed ~site`},
		{"node/cache/signatures", 3, "finds and caches cosign's signatures", base + `
			~login ~pulled ~response`},
		{"node/cache/share", 3, "makes another registry's image public, and fetches those that others share", base + `
			~authorlog ~contentstore ~fetch ~mirror ~publish ~pulled ~seed ~signing`},
		{"node/cache/seeders", 3, "finds the seeders of a layer that was released or shared", base + `
			~authorlog ~docfetch ~seed`},
		{"node/cache/relay", 3, "lets neighbours follow a download through memory", base + `
			~blobfetch`},
		{"node/traffic/blobfetch", 0, "schedules the ranges of a download between registry connections and peers", ""},
		{"node/traffic/access", 2, "who may read a blob: origins, requesters and the one check", `
			node/store/blobs node/image internal/kv node/upstream ~login ~machine ~response`},
		{"node/early/lazypull", 3, "early starts: which layers are mounted, and the pieces that containers wait for", base + `
			p2p/swarm/metainfo ~authorlog ~blobfetch ~documents ~fetch ~pull ~seed`},
		{"node/traffic/transfers", 3, "downloads that clients share; the lists of fetches and pulls; saved traffic", `
			node/store/blobs node/image internal/kv node/upstream ~access ~blobfetch ~clock ~errdefs ~login ~response`},
		{"node/traffic/docfetch", 3, "requests a small document from its holders, and verifies its digest", `
			reputation ~errdefs`},
		{"node/upstream", 1, "requests manifests and blobs from other registries, in ranges", `
			node/image p2p/reach typed ~login ~machine ~response`},
		{"node/upstream/response", 0, "reads the error responses of registries and of their proxies", ""},
		{"node/upstream/machine", 0, "a machine's name servers, CAs and containerd mirrors, from a pod or from `setup`", ""},
		{"node/upstream/login", 0, "answers login requests of registries: passwords and tokens by host", `
			typed ~response`},
		{"node/image/gzipchunks", 0, "rebuilds a gzip layer from the chunks of an earlier one; pure", `
			node/image/chunks`},
		{"node/image/gzipchunks", 0, "measures whether a link is slow enough for that, and encodes ranges", `
			ledger node/image/chunks`},
		{"node/image/chunks", 0, "cuts layers into chunks that survive small changes, and finds them in old layers; pure", ""},
		{"node/image/layerindex", 0, "lists the files in a layer's tar, and writes an EROFS image of that list", ""},
	}},
	{"Importing, exporting and comparing images", []rule{
		{"node/image", 0, "references, manifests, file lists of torrents; no I/O", `
			typed`},
		{"node/transport", 1, "imports and exports images: layouts, archives, registries", `
			node/image node/upstream ~login`},
		{"node/transport/engine", 4, "the Docker Engine, and below it the watcher of its events", `
			node/image node/transport reputation/runs ~clock ~daylist`},
		{"node/trust/archive", 4, "signed archives of images: save and sign, check and load", `
			ledger node/transport/engine node/author/gpg node/author/people node/transport ~authorlog ~trustpolicy`},
		{"node/transport/lent", 2, "files that a command opens and passes to the node over its unix socket", `
			node/transport`},
		{"node/serve/imageio", 5, "connects the services to layouts, archives, registries and the Docker Engine", `
			node/api node/store/blobs node/transport/engine node/image node/transport/lent node/transport node/upstream ~authorlog ~errdefs ~fetch
			~login ~publish ~seed ~stick ~transfers ~trustpolicy`},
		{"node/upkeep/stick", 3, "writes and imports sticks: images, signatures and logs for a site without a network", base + `
			node/transport ~authorlog ~documents ~fetch ~keeper ~mirror ~pull ~pulled ~retention ~seed ~share ~signatures ~tags`},
		{"node/query/imagediff", 3, "compares images, finds their sources, and writes the scripts that build them again", base + `
			node/transport ~authorlog ~fetch ~fsdiff ~mirror ~publish ~pull ~pulled ~seed ~trustpolicy`},
		{"node/image/fsdiff", 0, "compares what two lists of layers unpack to; pure", ""},
	}},
	{"Authors and their logs", []rule{
		{"ledger", 0, "Merkle logs, checkpoints, proofs and the verdict; below it witnesses, tiles, timestamps, quotas", ""},
		{"node/author/authorlog", 3, "logs of all authors: verdict, names, quotas, gossip, forks and witnesses", base + `
			~descriptions ~keeper ~notices ~sealed ~salvaged`},
		{"node/author/signing", 3, "appends to this node's own log without forking it, and changes the author's keys", base + `
			~authorlog ~keeper ~keeperstate ~notices`},
		{"node/author/keeper", 3, "uploads to the node that keeps an author's releases, and turns at signing", base + `
			node/image/chunks ~keeperstate
			~gzipchunks ~gzipupdate`},
		{"node/author/keeperstate", 1, "whether a node is a keeper, and which logs are confirmed after a restore", "ledger"},
		{"node/api/audiencerule", 0, "decides from flags, variables, keys and invitations whether an image may go to an open network", ""},
		{"node/api/keyadvice", 0, "what to do when a node cannot sign, by where its key came from", ""},
		{"node/author/keeper", 0, "the setting keeper, and the key for CI", "ledger typed"},
		{"node/author/descriptions", 3, "finds the title, description and README that a release inherits", base},
		{"node/author/notices", 3, "keeps heads, revocations and evidence of forks in the DHT", base},
		{"index", 1, "catalogue and full-text search; can be rebuilt", `
			ledger typed`},
		{"node/query/imagesearch", 3, "searches released, shared and cached images, and shows their details", base + `
			~authorlog ~documents ~fetch ~listing ~mirror ~remotesearch ~seed ~signatures ~trustpolicy`},
		{"node/author/remotesearch", 3, "asks index nodes about the logs that this node left out, and answers as one", `
			index ledger node/image internal/kv node/upstream reputation ~authorlog ~descriptions ~errdefs ~notices ~peers`},
		{"node/author/identity", 3, "this node's author, and other nodes that run with its keys", `
			ledger`},
		{"node/author/authorkeys", 4, "the author's key files, also for several key holders", `
			ledger node/audit/journal typed ~authorlog ~identity ~keeperstate`},
		{"node/trust/claims", 3, "checks the domains and accounts that authors claim, and remembers whom they name", base + `
			p2p/reach ~authorlog ~machine ~pulled ~signing`},
		{"node/author/nameproof", 0, "the names that authors can claim, and the files and images that prove them", `
			ledger typed`},
		{"ledger/intoto", 0, "finds in-toto statements in DSSE envelopes and Sigstore bundles", ""},
		{"node/audit/timestamps", 3, "gets this node's log and journal timestamped by authorities and Bitcoin", base + `
			node/audit/journal ~authorlog ~signing ~views`},
		{"node/author/talk", 3, "questions and answers about repositories: who sees which, and private texts", base + `
			~attachments ~authorlog ~signing`},
		{"node/audit/sealing", 3, "seals, opens and discloses documents and the days of journals", base + `
			node/audit/journal ~attachments ~authorlog ~sealed ~signing`},
		{"node/author/sealed", 3, "formats of sealed documents and journals: age files, trustees' parts, disclosures", `
			ledger`},
		{"node/author/attachments", 3, "stores and serves small documents that log entries name by digest", `
			reputation ~docfetch ~errdefs ~peers`},
	}},
	{"Trust and privacy", []rule{
		{"node/trust/trustpolicy", 3, "whether the user's rules allow an image; the standing of images", base + `
			node/transport ~authorlog ~fetch ~mirror ~pull ~remotesearch ~seed ~signing`},
		{"node/author/people", 1, "`trust.toml`: people, their keys, and rules for signatures", `
			ledger node/image node/upstream typed`},
		{"node/author/gpg", 1, "signs with the user's own GnuPG, in the user's terminal", `
			ledger typed`},
		{"reputation/runs", 0, "how images ran: events, kinds of ends, standing; pure", ""},
		{"node/private/members", 3, "private networks: invitations, the member list, admission of peers and logs", base + `
			~authorlog ~signing`},
		{"node/private/multinet", 3, "finds the network of a digest or an id, and applies blocks to all networks", `
			ledger node/store/blobs node/image node/store p2p/swarm/metainfo typed ~authorlog ~errdefs ~retention ~signing
			~talk ~trustpolicy`},
		{"node/private/leakcheck", 4, "keeps layers of private networks from being published", `
			node/store/blobs ~errdefs ~members ~retention`},
	}},
	{"Network", []rule{
		{"p2p", 0, "libp2p host, DHT, gossip, direct protocol; moves opaque bytes", `
			p2p/lan p2p/mdns p2p/reach`},
		{"p2p/swarm", 0, "BitTorrent behind a few functions", `
			p2p/lan p2p/lanes p2p/press p2p/reach p2p/swarm/metainfo`},
		{"p2p/swarm/metainfo", 0, "info dicts, infohashes, magnet links, .torrent files; pure", `
			p2p/lanes`},
		{"node/traffic/peers", 3, "requests to other nodes: wire format, effects on their reputation", `
			ledger node/image p2p/swarm/metainfo reputation ~clock ~errdefs`},
		{"reputation", 0, "turns observations of peers into scores; pure, clock injected", ""},
		{"node/traffic/bandwidth", 1, "the limits that apply now: configuration, schedule, the user's changes", `
			internal/kv typed`},
		{"node/traffic/linkhints", 4, "the node's addresses for magnet links", ""},
		{"p2p/swarm/swarmdefs", 0, "the swarm's jobs, events, limits and statistics, without the BitTorrent client", `
			p2p/swarm/metainfo`},
		{"p2p/peeraddr", 0, "parses the addresses of peers, without the libp2p host", ""},
		{"p2p/meeting", 0, "how two nodes behind NAT meet through BitTorrent's DHT", ""},
		{"p2p/lan", 0, "which addresses are on the local network", ""},
		{"p2p/mdns", 0, "multicast DNS that follows the network interfaces", `
			p2p/lan`},
		{"p2p/reach", 0, "which addresses links and redirects may lead to; pure", ""},
		{"p2p/lanes", 0, "multi-buffer SHA-256", ""},
		{"p2p/press", 0, "adaptive compression", ""},
	}},
	{"Storage", []rule{
		{"node/upkeep/retention", 3, "pins, garbage collection, background fetches, loading into Docker", base + `
			~authorlog ~completion ~contentstore ~fetch ~listing ~mirror ~publish ~pull ~pulled ~seed ~seeders
			~gateway ~trustpolicy`},
		{"node/upkeep/donation", 3, "fills donated space with shared images that few nodes hold", base + `
			~authorlog ~fetch ~pull ~seed`},
		{"node/upkeep/preheat", 3, "has the members of a site fetch images before a rollout", base + `
			~fetch ~pull ~site`},
		{"node/upkeep/scrub", 3, "finds damaged blobs in the background, and has them downloaded again", `
			node/store/blobs internal/kv ~contentstore`},
		{"node/store/contentstore", 2, "uses the layers in containerd's content store instead of the node's own copies", `
			node/store/blobs node/image internal/kv`},
		{"node/store/blobs", 0, "content files: stage, verify, sync, rename; quota, garbage collection", ""},
		{"node/store", 2, "the Badger database; each owner has a key prefix and a file; below it the check of its checksums", `
			ledger internal/kv reputation ~loss ~recordkind ~salvaged`},
		{"node/store/recordkind", 0, "the declaration of each kind of record", ""},
		{"node/store/loss", 1, "which keys a damaged database has lost", `
			~recordkind`},
		{"internal/kv", 1, "writes more records than one transaction holds", `
			internal/kv`},
		{"node/store/salvaged", 1, "the surviving parts of logs that have lost entries", `
			ledger internal/kv ~kvbatch`},
		{"internal/kv", 0, "the part of the database that other packages see", ""},
		{"node/upkeep/backup", 2, "writes data directories to encrypted files, and restores them", `
			node/store/blobs node/store`},
		{"node/upkeep/datadir", 4, "creates and restores data directories", `
			node/upkeep/backup node/store/blobs ~healing ~authorkeys ~keeperstate`},
		{"node/upkeep/healing", 4, "what a node does about damaged files and a lost database", `
			ledger node/upkeep/backup node/store/blobs node/image internal/kv node/store node/upstream p2p typed ~access ~authorkeys
			~keeperstate ~kvbatch ~loss ~recordkind ~salvaged`},
	}},
	{"Events", []rule{
		{"node/audit/journal", 3, "the journal of containers and images, which witnesses cosign", `
			ledger internal/kv reputation/runs typed ~daylist ~webhook`},
		{"node/audit/daylist", 1, "the entries that frame each day of the journal", "reputation/runs"},
		{"node/audit/journalcopies", 3, "copies of this machine's journal on other nodes, and of theirs here", base + `
			node/audit/journal ~authorlog ~sealing`},
		{"node/audit/news", 3, "news of the images on this machine: revoked, frozen, newer, moved", base + `
			node/audit/journal ~authorlog ~fetch ~seed`},
		{"node/serve/notify", 4, "registry notifications in and out, statistics", `
			internal/kv ~errdefs ~views ~webhook`},
		{"node/audit/webhook", 0, "the HTTP client that posts events to endpoints", ""},
	}},
	{"Small libraries", []rule{
		{"typed", 0, "forgiving parsers for what people type and save: words, sizes, times, addresses, text files", ""},
		{"internal/clock", 0, "the time and its possible skew, so that a jump expires nothing", `
			internal/kv`},
		{"internal/lru", 0, "a bounded LRU cache", ""},
		{"node/api/revision", 0, "numbers the changes in a node's behaviour that commands rely on", ""},
		{"internal/retry", 0, "exponential backoff, and a sleep that a context can cancel", ""},
		{"internal/sockets", 0, "where a node gets its sockets: the operating system, or a simulation", ""},
		{"internal/iolock", 0, "a lock that may be held while waiting for the network", ""},
		{"internal/congestion", 0, "chooses TCP's congestion control by the distance of the peer", ""},
		{"node/serve/ports", 0, "tests listen addresses, and finds free ports for a second node", ""},
		{"internal/tlsbatch", 0, "reads and writes several TLS records per system call", ""},
		{"internal/durable", 0, "replaces whole files so that they survive a power cut", ""},
		{"internal/sentinel", 0, "errors of `index`, `node/store` and `p2p`, for packages that only match them", ""},
		{"node/store/damage", 0, "the error for a damaged file, with the way back", ""},
		{"internal/filesys", 0, "walks and clears directories whose folders may be on other disks", ""},
		{"internal/filesys", 0, "file permissions, also on file systems that have none", ""},
		{"node/store/contentstore", 0, "finds files in containerd's content store", ""},
		{"internal/filesys", 0, "the size and free space of a file system", ""},
		{"internal/typed", 0, "finds the registry's host in an image name", ""},
		{"internal/versions", 0, "orders image tags as versions", ""},
		{"internal/units", 0, "formats sizes and durations", ""},
		{"node/early/mountpaths", 0, "the names and paths of the mount service", ""},
		{"internal/filetype", 0, "recognizes saved error pages, Git LFS pointers and other wrong files", ""},
		{"node/serve/theme", 0, "the style sheet that the page and guests' pages share", ""},
		{"internal/lazyregexp", 0, "regular expressions, compiled at their first use", ""},
		{"internal/inflate/gzipat", 0, "random access to the contents of a gzip file", ""},
		{"internal/inflate", 0, "a fast gzip decoder that can stop at the end of a block and resume there", ""},
		{"internal/keypair", 0, "loads TLS certificate chains, in any order, with their keys", `
			typed`},
		{"internal/passphrase", 0, "normalizes passphrases and other secrets, however they were typed or saved", ""},
		{"node/api/pushredirect", 0, "how the node redirects the pushes of clients that have no other host", ""},
		{"node/upstream/hoststoml", 0, "the keys of containerd's `hosts.toml` that the node understands", ""},
		{"node/api/health", 0, "the rules by which `doctor` and the page find problems", ""},
		{"node/api/podcheck", 0, "how the containers of a pod find out whether containerd uses the node", ""},
		{"node/serve/statusline", 0, "puts the reason for refusing a HEAD request into the status line", ""},
		{"internal/tomlfile", 0, "forgiving parser for TOML files that people edit, and an editor that keeps their comments", ""},
	}},
	{"Tests and benchmarks", []rule{
		{"testnet", 6, "scenarios with whole nodes, and a throwaway network to play with", `
			node node/exchange testnet/harness`},
		{"testnet/access", 6, "scenarios about who gets which image", ""},
		{"testnet/cache", 6, "scenarios about downloads, eviction and outages", ""},
		{"testnet/e2e", 6, "scenarios that need root, other programs or much time", ""},
		{"testnet/browser", 6, "the page in a real browser, against real nodes", ""},
		{"testnet/rules", 6, "checks of the source tree, such as the import rules", ""},
		{"testnet/released", 6, "the released commands, routes and output, and the data of earlier versions", ""},
		{"testnet/bench", 6, "measurements, next to the fastest comparable programs", `
			ledger node node/api node/transport/engine node/exchange node/image node/audit/journal internal/kv node/store p2p p2p/swarm
			p2p/swarm/metainfo reputation reputation/runs testnet/harness testnet/internal testnet/netns`},
		{"testnet/herdsim", 6, "simulates the swarm's rules with thousands of nodes", `
			p2p/swarm`},
		{"testnet/harness", 6, "real nodes for tests, and hostile ones", `
			ledger node node/api node/exchange node/image p2p p2p/swarm testnet/internal/sim`},
		{"testnet/netns", 6, "small internets with NAT, DNS and web servers, in network namespaces", ""},
		{"testnet/internal", 6, "images, stand-in registries, clients and assertions that scenarios share", `
			ledger node node/api node/exchange p2p/swarm testnet/harness testnet/internal/sim testnet/internal/simnet
			testnet/netns`},
		{"testnet/internal/robustness", 6, "random work and faults, checked against the manual", `
			node node/api testnet/harness testnet/internal testnet/internal/sim testnet/internal/simnet
			testnet/internal/world`},
		{"testnet/internal/sim", 6, "runs a scenario in virtual time", "testnet/internal/simnet"},
		{"testnet/internal/simnet", 6, "TCP in memory, with latency, bandwidth and partitions", ""},
		{"testnet/internal/world", 6, "simulated sites, a registry and clients, with their faults", `
			ledger node node/api node/transport/engine node/image testnet/harness testnet/internal testnet/internal/sim
			testnet/internal/simnet`},
		{"internal/testenv", 0, "the environment of tests; below it throw-away Debian machines with two generations of clients", ""},
		{"node/upstream/registrytest", 3, "a small upstream registry for unit tests", "node/image"},
		{"node/author/authortest", 3, "real stores and authors for unit tests", base},
		{"node/author/authorlog/authorlogtest", 3, "the logs of an offline node, for tests of other packages", `
			ledger ~authorlog ~clock ~nodetest ~notices ~peers ~signing ~transfers`},
		{"node/release/seed/seedtest", 3, "the seeder of an offline node, for tests of other packages", base + `
			~authorlogtest ~nodetest ~seed`},
	}},
}
