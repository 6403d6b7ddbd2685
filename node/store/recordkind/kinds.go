package recordkind

// Prefixes of the kinds for which a repair or a backup has a step of its own.
const (
	Block          = "storage/block/"
	DomainClaim    = "storage/claims/"
	DomainOwner    = "storage/claimed/"
	LocalImage     = "held/"
	LogFault       = "ledger/fault/"
	LogHead        = "ledger/head/"
	Notice         = "storage/notice/"
	Pin            = "storage/pin/"
	PlatformSubset = "storage/part/"
	PushedTag      = "registry/tag/"
	Refusal        = "upstream/refused/"
	RegistryAnswer = "upstream/answer/"
	RejectedHead   = "storage/rejected-head/"
	RestrictedName = "upstream/restricted/"
	Salvaged       = "storage/salvaged/"
	Sharing        = "sharing/"
	Tombstone      = "registry/gone/"
	TorrentInfo    = "info/"
)

// Prefixes that several kinds share.
const (
	Ledger   = "ledger/"
	Registry = "registry/"
	Storage  = "storage/"
	Torrents = "torrent"
	Upstream = "upstream/"
)

var kinds = []Kind{
	// The report of a repair has this order. It leaves out the records that the node derives from others.
	{PushedTag, "pushed tags", Dated | Reported | Named},
	{"registry/manifest/", "pushed images without a tag", Reported | Named},
	{"registry/repo/", "publish-on-push settings", Reported | Named},
	{"registry/pending/", "pushes that were not yet published", Reported | Named},
	{Tombstone, "deletions of your releases", Restricts | Reported},
	{"storage/removed/", "deletions of your releases", Disposable | Reported},
	{Block, "blocks", Restricts | Reported | Named},
	{"alias/", "aliases", Dated | Reported | Named},
	{DomainOwner, "owners of domains", Restricts | Reported | Named}, // package store treats unused ones as disposable
	{Pin, "pins", Restricts | Reported | Named},
	{"storage/pinnames/", "pins", Restricts | Reported | Named},
	{"storage/follow/", "followed images", Restricts | Reported | Named},
	{"storage/followset/", "followed images", Restricts | Reported | Named},
	{"storage/followtag/", "followed images", Restricts | Reported | Named},
	{"storage/load/", "options of pins", Reported},
	{"storage/platforms/", "options of pins", Reported},
	{"storage/immutable/", "rules for immutable tags", Restricts | Reported},
	{"storage/copied/", "options of pins", Reported},
	{"storage/lent/", "copies for peers", Restricts | Reported},
	{Sharing, "shared images", Reported},
	{"storage/proposed/", "proposed releases", Reported},
	{LogHead, "the newest entries of logs", Disposable | Verified | Reported | Named},
	{Notice, "revocations and forks that peers reported", Disposable | Restricts | Reported},
	{LogFault, "revocations and forks that peers reported", Disposable | Restricts | Verified | Reported},
	{PlatformSubset, "releases of which some platforms were fetched", Disposable | Restricts | Reported},
	{RegistryAnswer, "cached images", Disposable | Reported | Named},
	{"upstream/image/", "cached images", Disposable | Reported | Named},
	{"upstream/tag/", "cached images", Disposable | Reported | Named},
	{"upstream/origins/", "permissions for cached images", Disposable | Reported},
	{RestrictedName, "permissions for cached images", Disposable | Reported}, // an outdated one may lift a restriction
	{Refusal, "permissions for cached images", Disposable | Restricts | Reported},
	{"upstream/permit/", "permissions for cached images", Disposable | Reported},
	{"upstream/signed/", "permissions for cached images", Disposable | Reported},
	{"bandwidth/", "limits from dockchain limits", Disposable | Reported},
	{"peer/", "known peers", Disposable | Reported},
	{"reputation/", "known peers", Disposable | Reported},
	{"notify/", "statistics and notifications", Disposable | Reported},
	{"upstream/day/", "statistics and notifications", Disposable | Reported},
	{"upstream/pull/", "statistics and notifications", Disposable | Reported},
	{"storage/log-file/", "dates of imported logs", Disposable | Reported},
	{"storage/news/", "statistics and notifications", Disposable | Reported},

	// Logs, and what follows from them.
	{"ledger/leaf/", "entries of logs", Disposable | Verified}, // package store makes an exception for the author's own
	{"ledger/hash/", "Merkle hashes of logs", Disposable | Verified},
	{"ledger/item/", "the state of logs", Disposable | Verified},
	{"ledger/redo/", "pending changes of that state", Disposable | Verified},
	{"ledger/apply/", "logs with pending changes", Disposable | Verified},
	{"ledger/replaced/", "logs that were replaced", Disposable | Verified},
	{"ledger/swap/", "entries that will replace a log", Disposable | Verified},
	{"ledger/swapping/", "logs that are being replaced", Disposable | Verified},
	{"ledger/stage/", "sizes of uncommitted entries", Disposable | Verified},
	{"ledger/target/", "checkpoints of uncommitted entries", Disposable | Verified},
	{"ledger/forget/", "logs that are being deleted", Disposable | Verified},
	{"release-of/", "the index of releases", Disposable | Lookup},
	{"share-of/", "the index of shares", Disposable | Lookup},
	{"about/", "the index of endorsements, attestations and vouches", Disposable | Lookup},
	{"usage/", "the usage of logs", Disposable},
	{"storage/custody/", "authors whose notices the node republishes", Disposable},
	{"storage/seen/", "the earliest cosignatures of entries", Disposable},
	{RejectedHead, "rejected heads of logs", Disposable | Restricts},
	{"storage/log-budget/", "the state of the budget for logs", Disposable},
	{"storage/excerpt/", "excerpts of logs", Disposable},
	{DomainClaim, "claims to domains", Disposable},
	{"storage/sealed-wanted/", "sealed content that waits for its download", Disposable},
	{Salvaged, "the surviving parts of damaged logs", Disposable | Restricts},

	// A witness that was rolled back could cosign a conflicting history. One that loses its records gets a new key.
	{"witness/", "checkpoints that this node has cosigned", Disposable | NoBackup},
	{"cosigned/", "cosignatures of other witnesses", Disposable | NoBackup}, // they go stale, and are requested again

	// The user's own work.
	{"storage/own-keeper", "the address of your keeper", Restricts},
	{"storage/own-registry", "the state of the registry that is your keeper", Restricts},
	{"storage/stick-holders", "which sticks need the pinned digests", Restricts},
	{"storage/own-known-head", "the newest known head of your log", Restricts},
	{"storage/own-unanswered", "entries that your keeper may have appended", Restricts},
	{"storage/log-size", "the compressed size of your log", Disposable | NoBackup},
	{"storage/journal", "the identity of the journal", Restricts},
	{"storage/confirmed/", "releases that your keeper has confirmed", Disposable},
	{"storage/readme-copy/", "READMEs that you signed", 0},
	{"storage/indexes-copy/", "layer indexes that you signed", 0},
	{"storage/talk/", "marks on messages and their authors", 0},
	{"standing/share", "the setting for sharing reports", 0},
	{"registry/link/", "blobs of pushed repositories", 0},
	{"registry/used/", "repositories of pushed blobs", 0},
	{"registry/referrer/", "referrers of pushed images", 0},

	// Fetched and mounted images.
	{LocalImage, "local images", Disposable | Verified | NeedsFiles},
	{"torrent/", "torrents", Disposable | Verified | NeedsFiles},
	{TorrentInfo, "info dictionaries of torrents", Disposable | Verified | NeedsFiles},
	{"torrent-of/", "the index of torrents", Disposable | Verified | NeedsFiles},
	{"storage/used/", "when images were last used", Disposable},
	{"storage/name/", "names of local images", Disposable},
	{"storage/beside/", "parent indexes of local images", Disposable},
	{"storage/fetching/", "unfinished fetches", Disposable},
	{"storage/spare/", "images in donated space", Disposable},
	{"storage/readme/", "READMEs of images", Disposable},
	{"storage/indexes/", "layer indexes of images", Disposable},
	{"storage/containerd/", "layers in containerd's store", Disposable},
	{"storage/loaded/", "repositories of images loaded into Docker", Disposable},
	{"storage/loaded-root/", "digests of images loaded into Docker", Disposable},
	{"storage/mounted/", "mounted layers", Disposable},
	{"storage/loop-held/", "unmounted layers that containers still read", Disposable},
	{"storage/order/", "read orders of layers", Disposable},
	{"storage/false-claim/", "false claims of peers about layers", 0},

	// The cache of other registries.
	{"upstream/referrers/", "lists of referrers of cached images", Disposable},
	{"upstream/consent/", "consents to the download of mounted layers", Disposable},
	{"upstream/partial/", "origins of partial files", Disposable},
	{"upstream/unproven/", "partial files with neighbours' bytes", Disposable},
	{"upstream/open/", "marks of public blobs", Disposable},
	{"upstream/inner/", "marks of intranet blobs", Disposable},
	{"upstream/login/", "marks of blobs that needed a login", Disposable},
	{"upstream/checked/", "origins that need no further check", Disposable},

	// Peers, statistics and the progress of background work.
	{"upstream/site-members", "members of the site", Disposable},
	{"upstream/history/", "the history of the site", Disposable},
	{"upstream/hour/", "hourly statistics", Disposable},
	{"upstream/recent/", "recently used images", Disposable},
	{"storage/members-seen", "when members of the private network were last seen", 0},
	{"storage/guests/", "the traffic of guests", Disposable},
	{"storage/clock", "the last known time", Disposable},
	{"storage/scrub", "the progress of checking blobs", Disposable},
	{"storage/dating/", "the progress of timestamping", Disposable},
	{"storage/journal-endpoint/", "the progress of forwarding the journal", Disposable | Restricts},
	{"standing/order", "the seed that orders equal search results", Disposable},
	{"standing/ran/", "repositories of releases that ran", Disposable},
	{"standing/named/", "repositories of other registries' images that ran", 0},

	// The database itself. A backup stores the format version separately.
	{"meta/version", "the format version", Disposable | Restricts | NoBackup},
	{"meta/migrating", "an unfinished migration", Disposable | NoBackup},
	{"meta/committed", "the last commit", Disposable | NoBackup},
	{"meta/synced", "the last commit of unsynced writes", Disposable | NoBackup},
}

// fallbacks give traits to undeclared keys, such as those that a newer version has written.
var fallbacks = []Kind{
	{Prefix: Ledger, Traits: Disposable | Verified},
	{Prefix: Upstream, Traits: Disposable},
	{Prefix: "meta/", Traits: Disposable | NoBackup},
	{Prefix: "storage/own-", Traits: Restricts},
	{Prefix: "storage/pin", Traits: Restricts},
	{Prefix: "storage/follow", Traits: Restricts},
}
