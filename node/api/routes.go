package api

import (
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/api/health"
)

// This file declares every route. Each block is a section of docs/http-api.md, and the comments are its text. After a
// change, run go generate ./cmd/dockchain.

// Images
var (
	// RouteSearch searches the images that this node knows. Without `q`, it lists them all. `signer=trusted` finds
	// only images signed by you or by people you trust, `local=true` only images that are stored on this node, for at
	// least one platform. `group=true` returns one result for each repository. With it or `line=true`, `NAME:17` finds
	// `17.6` in a repository without the tag `17`. With `remote=true`, a node that has left logs out also sends the
	// query to up to three index nodes, and adds their verified results within two seconds. With `cached=true`, the
	// images that this node has pulled from other registries come first. With `site=true` too, members of the site see
	// the query, and add the images that only they have. If nothing matches on a node that has just started, it waits up
	// to five seconds for the logs of its first peer.
	RouteSearch = newRoute[SearchRequest, SearchPage]("GET /api/v1/search")
	// RouteShow describes one published, shared or cached image: its files and who has it. With `look=true`, the node
	// queries its peers for an unknown image, such as one from a pasted link.
	RouteShow = newRoute[ShowParams, Shown]("GET /api/v1/show")
	// RouteFullNames expands a short name. It lists the images that match a name with no author (`ref=hello:1`) or a
	// short author id (`ref=bafkreid…wu6y/hello:1`), or the authors that match a short id. With `look=true`, the node
	// also asks Docker Hub, whose image comes first. No other route accepts short names. Even a single match may come
	// from an untrusted author, so let the user choose.
	RouteFullNames = newRoute[FullNamesParams, FullNamesResponseBody]("GET /api/v1/names")
	// RouteContents describes an image's layers and configuration, for one platform. If its manifest or config is
	// missing, the node fetches them from peers and verifies them: at most 8 MiB, within 5 seconds.
	RouteContents = newRoute[ContentsRequest, Contents]("GET /api/v1/contents")
	// RouteAttachments lists the signatures, SBOMs and provenance that an author has attached to a release, and
	// summarizes her newest scans. The node asks peers for missing manifests and reports, for at most 5 seconds.
	RouteAttachments = newRoute[RefParams, Attachments]("GET /api/v1/attachments")
	// RouteReadme returns the README of an image, even if the image is not on this node: as text, and as a parsed
	// Markdown tree. `digest` is the digest of the text, and `entry` signs it. Links in the tree are absolute, with
	// `http`, `https`, `mailto` or `magnet`.
	RouteReadme = newRoute[RefParams, ReadmeResponseBody]("GET /api/v1/readme")
	// RoutePublish signs, announces and seeds an image.
	RoutePublish = newStream[PublishRequest, Published]("POST /api/v1/publish")
	// RouteAudience says whether the node would refuse to give images to its open network, and changes nothing.
	// Publishing and sharing apply the same rule, and return its warnings in the header `Warning`.
	RouteAudience = newRoute[audiencerule.Offer, audiencerule.Ruling]("POST /api/v1/audience")
	// RouteFetch fetches and verifies an image.
	RouteFetch = newStream[FetchRequest, Fetched]("POST /api/v1/fetch")
	// RouteAskFetch fetches an image in the background, and answers at once. The fetch continues after a restart, and
	// is retried until it succeeds. Asking twice for the same image starts one fetch.
	RouteAskFetch = newRoute[FetchAsked, FetchRecord]("POST /api/v1/fetches")
	// RouteFetches lists the background fetches, newest first, including those that ended in the last day.
	RouteFetches = newRoute[None, FetchesResponseBody]("GET /api/v1/fetches")
	// RouteStopFetch stops a fetch and removes it from the list. You can also name it by its target.
	RouteStopFetch = newRoute[IDParams, None]("DELETE /api/v1/fetches/{id}")
	// RouteEngine lets the node use the client's Docker Engine, for `fetch`, `publish`, `verify`, `diff` and `rebuild`
	// with the header `Dockchain-Engine: ID`. The request waits until the node needs the connection, then carries the
	// Engine's API.
	RouteEngine = newRaw[IDParams]("POST /api/v1/engine/{id}", "101, and the connection")
	// RouteFiles lets the node use a file or directory of the client, for `fetch`, `publish`, `verify`, `diff`,
	// `rebuild` and `ledger/export` with the header `Dockchain-Files: ID`. This works only over the unix socket. The
	// request waits until the node needs the files, then passes them as open file descriptors. `dockchain` does this;
	// otherwise the node opens the path with its own permissions.
	RouteFiles = newRaw[IDParams]("POST /api/v1/files/{id}", "101, and the connection")
	// RouteVerify checks whether an image is accepted, and lists the reasons. The target is a release, or any source
	// that `publish` accepts. A refusal is a normal result, not an error.
	RouteVerify = newStream[VerifyRequest, Verified]("POST /api/v1/verify")
	// RouteDiff compares two images, file by file. It fetches the layers that it needs. A difference is a normal
	// result, not an error.
	RouteDiff = newStream[DiffRequest, Diff]("POST /api/v1/diff")
	// RouteRebuild writes a script that builds an image again from its source. It runs nothing.
	RouteRebuild = newStream[RebuildRequest, Rebuild]("POST /api/v1/rebuild")
	// RouteVerifyAll checks every image in the Docker Engine: `trusted`, `refused`, `unknown`, `altered`, or `unread`
	// if its bytes could not be read.
	RouteVerifyAll = newStream[EmptyRequestBody, CheckedAll]("POST /api/v1/verify/all")
)

// Shared images
var (
	// RouteShares lists the images of other registries that the node shares.
	RouteShares = newRoute[None, SharesResponseBody]("GET /api/v1/shares")
	// RouteShare signs the digest that a tag in another registry points to, and shares the image with everyone. This
	// is public and permanent.
	RouteShare = newStream[ShareRequest, SharedImage]("POST /api/v1/shares")
	// RouteUnshare stops sharing an image. The signed entry stays in the log.
	RouteUnshare = newRoute[UnshareParams, None]("DELETE /api/v1/shares")
)

// Networks
var (
	// RouteNetworks lists the node's networks, starting with the primary one. All other routes apply to the primary
	// network, unless the header `Dockchain-Network` names another. Without the header, a statement about a digest or
	// an author's id goes to the network that has it. Blocks apply to all networks.
	RouteNetworks = newRoute[None, NetworksResponseBody]("GET /api/v1/networks")
	// RouteLocate finds the network of a digest, a link or an id. The purpose is `read`, `sign`, `revoke`, `remove` or
	// `talk`.
	RouteLocate = newRoute[LocateRequest, Location]("GET /api/v1/networks/locate")
	// RouteAddNetwork joins a private network with an invitation, or creates one.
	RouteAddNetwork = newRoute[NetworkRequest, Joined]("POST /api/v1/networks")
	// RouteLeave leaves a private network. remove also deletes its images, and force lets the founder leave.
	RouteLeave = newRoute[LeaveRequest, Left]("DELETE /api/v1/networks/{name}")
	// RouteMembers lists everyone who was invited to the network.
	RouteMembers = newRoute[NameParams, NetworkMembersResponseBody]("GET /api/v1/networks/{name}/members")
	// RouteInvite invites a member. Only the founder's node can do this.
	RouteInvite = newRoute[InviteParams, Invited]("POST /api/v1/networks/{name}/members")
	// RouteMissingImages lists a member's images that the founder's node lacks. Pin them before you remove the member.
	RouteMissingImages = newRoute[MemberParams, MissingImagesResponseBody](
		"GET /api/v1/networks/{name}/members/{member}/missing")
	// RouteRemoveMember removes a member. Only the founder's node can do this.
	RouteRemoveMember = newRoute[RemoveMemberParams, Said]("DELETE /api/v1/networks/{name}/members/{member}")
)

// Questions and answers
var (
	// RouteThreads lists a repository's threads, one thread or, by default, your inbox. To wait for a change, set
	// `after` to the `version` of an earlier response.
	RouteThreads = newRoute[ThreadsParams, ThreadsResponseBody]("GET /api/v1/talk")
	// RouteSay starts a thread, sends a private message, sets where a repository accepts questions, or mutes an
	// author.
	RouteSay = newRoute[SayRequest, TalkDone]("POST /api/v1/talk")
	// RouteReply writes in a thread, marks it as read, closes it or hides it.
	RouteReply = newRoute[ReplyParams, TalkDone]("POST /api/v1/talk/{thread}")
	// RouteTakeBack retracts your messages in a thread.
	RouteTakeBack = newRoute[TakeBackParams, TalkDone]("DELETE /api/v1/talk/{thread}")
)

// News
var (
	// RouteNews lists news about the images on the node's machine: an image was `revoked`, its author's log is
	// `frozen`, a `newer` version exists, or the tag `moved`. To get only later items, set `from` to the `next` of an
	// earlier response. With `wait`, the request waits for something new.
	RouteNews = newRoute[NewsRequest, NewsList]("GET /api/v1/news")
	// RouteReadNews marks an item as read.
	RouteReadNews = newRoute[IDParams, None]("DELETE /api/v1/news/{id}")
	// RouteMuteNews leaves a repository out of the news.
	RouteMuteNews = newRoute[NameParams, None]("PUT /api/v1/news/muted/{name...}")
	// RouteUnmuteNews includes the repository in the news again.
	RouteUnmuteNews = newRoute[NameParams, None]("DELETE /api/v1/news/muted/{name...}")
)

// Journal
var (
	// RouteJournal lists what happened on the node's machine: the last entries, or those before a number. With `from`,
	// the first entries from that number on. With `wait`, the request waits for a new entry. `next` is the `from` of
	// the next request.
	RouteJournal = newRoute[JournalRequest, JournalPage]("GET /api/v1/journal")
	// RouteAllJournals lists recent events on this machine, and on machines whose journals the node copies, by time.
	// To get only later events, set `from` to the `next` of an earlier response. With `wait`, the request waits for a
	// new event.
	RouteAllJournals = newRoute[AllJournalsParams, HostEntries]("GET /api/v1/journal/all")
	// RouteProveStretch returns a proof of all entries in a time range, from this machine's journal or a copy of
	// another's, and lists any gaps.
	RouteProveStretch = newRoute[StretchRequest, Stretch]("GET /api/v1/journal/stretch")
	// RouteProveJournal returns a proof of one entry (a C2SP tlog-proof). It can be checked without a node, and
	// reveals no other entry.
	RouteProveJournal = newRoute[JournalProofParams, JournalProof]("GET /api/v1/journal/proof")
	// RouteVerifyJournal checks the whole journal, and asks the witnesses what they saw. Tampering is reported in the
	// result, not as an error.
	RouteVerifyJournal = newRoute[None, JournalCheck]("GET /api/v1/journal/verify")
)

// The node
var (
	// RouteStatus returns the node's status. With `site=true`, it also describes all members of its site; those that
	// do not answer within two seconds are `silent`. With `brief=true`, only the network, addresses, reach, peers,
	// start time and index are filled in.
	RouteStatus = newRoute[StatusParams, Status]("GET /api/v1/status")
	// RouteOverview returns what the page opens on: problems, registries, members, traffic by source, and the images
	// of the last week that are at risk in an outage. It also describes your releases, and those that the node keeps.
	// With `site=true`, it covers the caches of all members instead.
	RouteOverview = newRoute[OverviewParams, Overview]("GET /api/v1/overview")
	// RouteForecast says which images all members could pull while their registries are down, and why not the others.
	RouteForecast = newRoute[ForecastRequest, Forecast]("POST /api/v1/outage")
	// RouteReports shows exactly what would become public about the images that ran on the node's machine in the last
	// four complete weeks. It signs nothing.
	RouteReports = newRoute[None, Reports]("GET /api/v1/journal/reports")
	// RouteShareReports publishes reports about the images that ran, now and every four weeks, or stops doing so.
	RouteShareReports = newRoute[ReportsRequest, Reports]("POST /api/v1/journal/reports")
	// RouteTop shows how images ran on the node's machine in the last 400 days, according to its journal: clean and
	// bad days, how containers ended, and how many are running. `image` is part of a name, or a digest.
	RouteTop = newRoute[TopParams, TopImages]("GET /api/v1/top")
	// RouteVersion returns the version of the program.
	RouteVersion = newRoute[None, VersionResponseBody]("GET /api/v1/version")
	// RouteActivity shows what the node is doing now.
	RouteActivity = newRoute[None, Activity]("GET /api/v1/activity")
	// RouteClock compares the node's clock with those of its peers.
	RouteClock = newRoute[None, ClockStatus]("GET /api/v1/clock")
	// RoutePeers lists the peers that the node knows, and their reputation.
	RoutePeers = newRoute[None, PeersResponseBody]("GET /api/v1/peers")
	// RouteConnect connects to a node by its multiaddr, which ends in `/p2p/ID`.
	RouteConnect = newRoute[ConnectRequestBody, None]("POST /api/v1/connect")
	// RouteLimits returns the current limits for the traffic with peers, and the current traffic.
	RouteLimits = newRoute[None, LimitsStatus]("GET /api/v1/limits")
	// RouteSetLimits changes the limits at once, or pauses the traffic.
	RouteSetLimits = newRoute[LimitsRequest, LimitsStatus]("POST /api/v1/limits")
	// RouteBackup returns the node's data, with its author's keys and the images that may exist nowhere else.
	// `images=true` adds the cache, and `images=false` leaves out all layers. Only the unix socket has this route, for
	// root and the user that runs the node. `dockchain backup` encrypts the answer.
	RouteBackup = newRaw[BackupParams]("GET /api/v1/backup", "a tar archive")
	// RouteLostBlobs lists the missing files of own, kept and pushed images.
	RouteLostBlobs = newRoute[None, health.LostBlobs]("GET /api/v1/lost-blobs")
	// RouteStop stops the node. The answer ends when its process has ended. Only the unix socket has this route, for
	// root and the user that runs the node.
	RouteStop = newRaw[None]("POST /api/v1/stop", "nothing")
	// RoutePushListener opens the loopback listener that redirects pushes over TLS for `dockchain setup --strict`, and
	// returns its certificate. The listener stays open, also after a restart.
	RoutePushListener = newRoute[None, PushListenerResponseBody]("POST /api/v1/push-listener")
	// RouteRebuildIndex rebuilds the search index from the logs.
	RouteRebuildIndex = newStream[RebuildRequestBody, RebuildResponseBody]("POST /api/v1/index/rebuild")
)

// Storage
var (
	// RouteImages lists the images on this node, largest first, and what fills the data directory. Kinds of images are
	// `published`, `pinned`, `fetched`, `lent` (kept for others) and `registry` (pulled from another registry). Other
	// space is used by images that are only `pushed` to the local registry, and by `unfinished`, `unneeded` and
	// `database`. Files that several images use count once in the sums.
	RouteImages = newRoute[ImagesRequest, ImagesHere]("GET /api/v1/images")
	// RouteRemove removes an image from the node's disk, and stops serving it. Files that other images need stay.
	// Images that you published, shared or pinned need `yes=true`. `preview=TARGET` in place of `image` only returns
	// the names that would go.
	RouteRemove = newRoute[RemoveParams, RemovedImage]("DELETE /api/v1/images")
	// RouteRemoveAll removes up to 1,000 images in the given order, which is much faster than a request for each. It
	// returns a result for each, with an `error` if that removal failed. It stops after the first image that needs
	// `yes`, and returns no results for the rest.
	RouteRemoveAll = newRoute[RemoveAllRequest, RemoveAllResponseBody]("POST /api/v1/images/remove")
	// RouteCacheDetails counts the stored signatures of up to 1,000 cached images, and asks the site which members
	// have them. The lists of images, pins and search results leave both out.
	RouteCacheDetails = newRoute[CacheDetailsRequestBody, CacheDetailsResponseBody]("POST /api/v1/cache/details")
	// RouteBlocks lists the images, repositories and authors that the node neither serves nor fetches, newest first.
	RouteBlocks = newRoute[None, BlocksResponseBody]("GET /api/v1/blocks")
	// RouteBlock blocks an image, a repository or an author, or changes the reason.
	RouteBlock = newRoute[BlockRequest, Block]("PUT /api/v1/blocks")
	// RouteUnblock removes a block.
	RouteUnblock = newRoute[TargetParams, Block]("DELETE /api/v1/blocks")
	// RoutePins lists the pinned images and followed repositories. They stay on disk regardless of the quota.
	RoutePins = newRoute[None, Pins]("GET /api/v1/pins")
	// RouteKeptReleases lists the current releases that a keeper's rules and pins keep. Other nodes list none.
	RouteKeptReleases = newRoute[None, RefsResponseBody]("GET /api/v1/kept-releases")
	// RoutePin pins an image, and fetches it if necessary.
	RoutePin = newStream[PinRequest, Pin]("POST /api/v1/pins")
	// RoutePreheat fetches images ahead of their use, on all nodes of the site or on some of them, and waits until they
	// finish.
	RoutePreheat = newStream[PreheatRequest, PreheatResponseBody]("POST /api/v1/preheat")
	// RouteExportStick fetches images, and writes them to a stick with their signatures and their authors' logs.
	RouteExportStick = newStream[StickExportRequest, StickResult]("POST /api/v1/sticks/export")
	// RouteImportStick imports the logs of a stick, and pins its images. It also reads the layouts of other tools.
	RouteImportStick = newStream[StickImportRequest, StickResult]("POST /api/v1/sticks/import")
	// RouteMounts lists the layers that are mounted for early starts.
	RouteMounts = newRoute[None, MountsStatus]("GET /api/v1/mounts")
	// RouteUnpin removes a pin, or stops following a repository.
	RouteUnpin = newRoute[TargetParams, None]("DELETE /api/v1/pins")
	// RouteCollect runs garbage collection, which removes unreferenced files.
	RouteCollect = newStream[CollectRequest, Collected]("POST /api/v1/gc")
)

// Local registry
var (
	// RouteUnpublished lists the pushes that no release contains, if the node has a key for CI.
	RouteUnpublished = newRoute[None, RefsResponseBody]("GET /api/v1/unpublished")
	// RouteRepos lists the repositories pushed to this node, without tags.
	RouteRepos = newRoute[None, RepositoriesResponseBody]("GET /api/v1/repositories")
	// RouteRepo describes one repository, with its tags.
	RouteRepo = newRoute[NameParams, Repository]("GET /api/v1/repositories/{name...}")
	// RouteSetRepo changes the settings of a repository, which need not exist yet.
	RouteSetRepo = newRoute[SetRepoParams, Repository]("PUT /api/v1/repositories/{name...}")
	// RouteRemoveRepo deletes a repository from the local registry. Published images stay published.
	RouteRemoveRepo = newRoute[NameParams, None]("DELETE /api/v1/repositories/{name...}")
	// RoutePulls lists the pulls through the local registry, newest first. With `site=true`, it lists the pulls
	// through all members of the site. With `running=true`, it lists only running pulls, with their progress and rate.
	RoutePulls = newRoute[PullsParams, PullsResponseBody]("GET /api/v1/pulls")
	// RouteSavings counts pulls by registry, where their bytes came from, and the upstream traffic saved. Days are
	// written like `2026-12-21`, in UTC; the default is the last 30. With `daily=true`, each day has its own rows.
	// With `site=true`, the figures are sums over all members of the site.
	RouteSavings = newRoute[SavingsParams, SavingsResponseBody]("GET /api/v1/stats/registries")
	// RouteStats counts pushes, pulls and stars. `last` is the `next` of the previous page, and `format=drec` returns
	// a list of [DRECStats], with the field names of the docker registry event collector.
	RouteStats = newRoute[StatsParams, StatsPage]("GET /api/v1/stats/repositories")
	// RouteRepositoryStats returns the statistics of one repository, by day, tag and actor.
	RouteRepositoryStats = newRoute[RepositoryStatsParams, RepositoryDetail]("GET /api/v1/stats/repositories/{name...}")
	// RouteStar gives a repository your star.
	RouteStar = newRoute[NameParams, None]("PUT /api/v1/stats/stars/{name...}")
	// RouteUnstar removes your star.
	RouteUnstar = newRoute[NameParams, None]("DELETE /api/v1/stats/stars/{name...}")
	// RouteKeptEvents lists notifications that the node did not understand (`odd`), or could not deliver (`dead`).
	// `after` is the `next` of the previous page.
	RouteKeptEvents = newRoute[KeptEventsRequest, KeptEventsPage]("GET /api/v1/events/{kind}")
	// RouteEvents receives the notifications that registries post.
	RouteEvents = newRaw[None]("/events", "nothing")
)

// Authors
var (
	// RouteAliases lists your names for authors.
	RouteAliases = newRoute[None, AliasesResponseBody]("GET /api/v1/aliases")
	// RouteSetAlias gives an author a short name.
	RouteSetAlias = newRoute[SetAliasParams, None]("PUT /api/v1/aliases/{name}")
	// RouteRemoveAlias removes an author's short name.
	RouteRemoveAlias = newRoute[NameParams, None]("DELETE /api/v1/aliases/{name}")
	// RouteAuthor returns an author's keys and the state of the log.
	RouteAuthor = newRoute[AuthorParams, AuthorStatus]("GET /api/v1/author")
	// RouteClaims lists the names that the node's author claims. With check, it first checks that claim's proof.
	RouteClaims = newRoute[ClaimsParams, ClaimsResponseBody]("GET /api/v1/author/claims")
	// RouteClaim claims a name in the author's log, unless it is already claimed, and checks the proof at the name's
	// host.
	RouteClaim = newRoute[ClaimRequest, Claimed]("POST /api/v1/author/claims")
	// RouteEndClaim withdraws the claim to a name.
	RouteEndClaim = newRoute[EndClaimParams, Said]("DELETE /api/v1/author/claims/{name...}")
	// RouteRotateKeys replaces the keys of the node's author with new ones.
	RouteRotateKeys = newRoute[EmptyRequestBody, AuthorStatus]("POST /api/v1/author/rotate")
	// RouteRecoverKeys replaces the keys after a theft or a fork, and revokes entries.
	RouteRecoverKeys = newRoute[RecoverRequest, Recovered]("POST /api/v1/author/recover")
	// RouteSync exchanges the entries of your log with your keeper. Without one, it asks whether a peer has them.
	RouteSync = newRoute[SyncRequest, Synced]("POST /api/v1/author/sync")
	// RouteChooseKeeper records in your log that a registry namespace is your keeper, or no longer is.
	RouteChooseKeeper = newRoute[KeeperChoice, Said]("POST /api/v1/author/keeper")
	// RouteMissingUploads reads your log in a registry without a login, and imports the entries that the node lacks. It
	// lists the images of releases and documents that you must push there.
	RouteMissingUploads = newRoute[MissingUploadsRequest, MissingUploads]("POST /api/v1/author/keeper/images")
	// RouteKeptLog reads your log in a registry in the same way, and returns the image to replace it with. Push that
	// after the other images, and ask again until there is none.
	RouteKeptLog = newRoute[KeptLogRequest, KeptLog]("POST /api/v1/author/keeper/log")
	// RouteStaged waits until a publish with that stage has passed its checks, and lists the images to push before it signs.
	// Push them, and ask again. Cancel the last request once the publish has ended.
	RouteStaged = newRoute[StagedRequest, Staged]("POST /api/v1/author/keeper/staged")
	// RouteCheckKeeper reads your log and releases in a registry as a stranger does, and names the releases that it lacks.
	RouteCheckKeeper = newRoute[KeeperCheckRequest, KeeperCheck]("POST /api/v1/author/keeper/check")
	// RouteKeptBlob sends a file of a listed image, or of any valid release if your log names a registry as your keeper.
	RouteKeptBlob = newRaw[KeptBlobParams]("GET /api/v1/author/keeper/blobs/{digest}", "the file")
	// RouteNobodyElse confirms that no other node has the author's log, so that a restored node can sign without
	// checking for newer entries.
	RouteNobodyElse = newRoute[EmptyRequestBody, AuthorStatus]("POST /api/v1/author/restored")
	// RouteRetireAuthor ends the log of the node's author permanently.
	RouteRetireAuthor = newRoute[EmptyRequestBody, AuthorStatus]("POST /api/v1/author/retire")
	// RouteProposeKeys proposes a change of keys, for others to sign.
	RouteProposeKeys = newRoute[KeyChange, Said]("POST /api/v1/author/propose")
)

// People you trust
var (
	// RouteTrusted returns the people you trust, and the signatures that images need.
	RouteTrusted = newRoute[None, TrustStatus]("GET /api/v1/trust")
	// RouteStandings lists the people whose judgement of images counts for you. With `author`, it also returns the
	// standing of that author's images, or of those in HOST/REPO.
	RouteStandings = newRoute[AuthorParams, Standings]("GET /api/v1/standing")
	// RouteTrustText returns the trust file with all people and rules, to copy to another machine.
	RouteTrustText = newRaw[None]("GET /api/v1/trust/file", "TOML")
	// RouteTrust adds keys to a person.
	RouteTrust = newRoute[TrustRequest, TrustStatus]("POST /api/v1/trust/people")
	// RouteDistrust removes a person, or only some of their keys.
	RouteDistrust = newRoute[DistrustParams, TrustStatus]("DELETE /api/v1/trust/people/{name}")
	// RouteRequire requires signatures for images.
	RouteRequire = newRoute[TrustRule, TrustStatus]("POST /api/v1/trust/rules")
	// RouteUnrequire removes the rule for an image pattern.
	RouteUnrequire = newRoute[UnrequireParams, TrustStatus]("DELETE /api/v1/trust/rules")
)

// What your author signs
var (
	// RouteRevoke revokes a release or a key.
	RouteRevoke = newRoute[RevokeRequest, Revoked]("POST /api/v1/revoke")
	// RouteEndorse vouches for an image in any registry.
	RouteEndorse = newRoute[EndorseRequest, Said]("POST /api/v1/endorse")
	// RouteAttest attaches a signed statement to an image, as an in-toto predicate.
	RouteAttest = newRoute[AttestRequest, Said]("POST /api/v1/attest")
	// RouteReaderKey generates and announces the key with which the node's author reads sealed documents.
	RouteReaderKey = newRoute[ReaderKeyRequest, Said]("POST /api/v1/author/reader-key")
	// RouteSeal attaches a statement to an image, encrypted for chosen readers.
	RouteSeal = newRoute[SealRequest, Said]("POST /api/v1/seal")
	// RouteOpen decrypts a sealed document, or returns the keys for some days of a sealed journal.
	RouteOpen = newRoute[OpenRequest, Opened]("POST /api/v1/open")
	// RouteDisclose lets more people read a sealed document, or days of a journal. This cannot be undone.
	RouteDisclose = newRoute[DiscloseRequest, Disclosed]("POST /api/v1/disclose")
	// RouteVouch vouches for another author until a given time.
	RouteVouch = newRoute[VouchRequest, Said]("POST /api/v1/vouch")
	// RouteTrustJudgement trusts another author's judgement of images until a given time.
	RouteTrustJudgement = newRoute[JudgementRequest, Said]("POST /api/v1/judgement")
	// RouteTransfer gives a repository to another author.
	RouteTransfer = newRoute[TransferRequest, Said]("POST /api/v1/transfer")
	// RouteAcceptRepository accepts a repository that its author transfers.
	RouteAcceptRepository = newRoute[AcceptRequest, Said]("POST /api/v1/accept")
	// RouteAppendProposal adds a proposal to the log, once enough people have signed it.
	RouteAppendProposal = newRoute[AppendParams, Said]("POST /api/v1/ledger/append")
)

// Logs and witnesses
var (
	// RouteLog lists entries of an author's log: by default, the last ones.
	RouteLog = newRoute[LogRequest, Log]("GET /api/v1/ledger/log")
	// RouteLogEntry returns one complete entry.
	RouteLogEntry = newRoute[LogEntryParams, LogEntry]("GET /api/v1/ledger/entry")
	// RouteProve returns a proof of a release that can be checked without a node. A proof by digest or link shows
	// whether the release is revoked. With `signatures=true`, it also proves who else signed the image. The format `tlog`
	// is a C2SP tlog-proof, which proves only that the release is in the log. `sigstore` is one bundle per line.
	RouteProve = newRoute[ProveParams, LedgerProof]("GET /api/v1/ledger/prove")
	// RouteAttachProof proves who signed an image of yours, and attaches the proof to the image in the registry.
	RouteAttachProof = newRoute[AttachParams, AttachedProof]("POST /api/v1/ledger/attach")
	// RouteExportLog writes a log as files for any web server, into a directory of the node's machine.
	RouteExportLog = newStream[ExportRequestBody, ExportedLog]("POST /api/v1/ledger/export")
	// RouteWitness describes this node as a witness: its key, and the logs that it cosigned.
	RouteWitness = newRoute[CosignedRequest, WitnessStatus]("GET /api/v1/witness")
	// RouteSighting shows what the node's witnesses have seen of a release, or of an author's log.
	RouteSighting = newRoute[TargetParams, Sighted]("GET /api/v1/witness/sighting")
	// RouteExplainPolicy explains a witness policy and, on request, asks its witnesses.
	RouteExplainPolicy = newRoute[PolicyRequest, PolicyStatus]("POST /api/v1/witness/policy")
)

// The page
var (
	// RoutePage is the node's web page, which `dockchain web` opens.
	RoutePage = newRaw[None]("GET /{$}", "HTML")
	// RoutePageScript is the page's script.
	RoutePageScript = newRaw[None]("GET /page.js", "JavaScript")
	// RoutePageStyle is the page's style sheet.
	RoutePageStyle = newRaw[None]("GET /page.css", "CSS")
	// RoutePageIcon is an empty response: the page has no icon.
	RoutePageIcon = newRaw[None]("GET /favicon.ico", "nothing")
	// RoutePageLink returns a login link for the page. It works once, within a minute. Only the unix socket has this
	// route.
	RoutePageLink = newRoute[None, PageLink]("POST /api/v1/page/link")
	// RoutePageOpened waits until a login link was opened or has expired. Only the unix socket has this route.
	RoutePageOpened = newRoute[PageCodeBody, PageOpenedBody]("POST /api/v1/page/opened")
	// RoutePageSession exchanges the code of a login link for a token that is valid for 30 days. This route needs no
	// token.
	RoutePageSession = newRoute[PageCodeBody, PageSessionBody]("POST /api/v1/page/session")
)

// For other programs
var (
	// RouteHealth shows whether the process answers.
	RouteHealth = newRaw[None]("GET /healthz", "text")
	// RouteReady shows whether the node is ready; if not, the status is 503. With `verbose`, it lists each condition.
	RouteReady = newRaw[ReadyParams]("GET /readyz", "text")
	// RouteMetrics returns metrics for Prometheus.
	RouteMetrics = newRaw[None]("GET /metrics", "text")
	// RouteTiles serves the logs of authors as C2SP tlog-tiles: `/ledger/AUTHOR-ID/checkpoint` and
	// `/ledger/AUTHOR-ID/tile/…`.
	RouteTiles = newRaw[None]("/ledger/", "tiles")
	// RouteAddCheckpoint asks this node to cosign a checkpoint (C2SP tlog-witness).
	RouteAddCheckpoint = newRaw[None]("POST /witness/add-checkpoint", "cosignatures")
	// RouteWebSeedFile is a file of an image that the node seeds, for BitTorrent clients (BEP 19).
	RouteWebSeedFile = newRaw[None]("GET /webseed/{name}/{path...}", "the file")
	// RouteWebSeedTorrent is the `.torrent` file of an image that the node seeds, as `sha256-….torrent`.
	RouteWebSeedTorrent = newRaw[None]("GET /webseed/{file}", "the file")
)

// Internal routes
//
// `dockchain loader` and `dockchain mounts` use these routes to work with the node. They are not meant for other
// programs.
var (
	// RouteNextLoad waits for the next followed image that a loader should have Docker pull. After 25 seconds without
	// one, the job is empty.
	RouteNextLoad = newRoute[Loader, LoadJob]("POST /api/v1/loads/next")
	// RouteReportLoad reports a load job's progress. Loaders must call this at least every 30 seconds.
	RouteReportLoad = newRoute[LoadReport, None]("POST /api/v1/loads/report")
	// RouteSyncMounts takes the report of `dockchain mounts`, and returns the layers to mount as soon as they change,
	// or after 20 seconds.
	RouteSyncMounts = newRoute[MountsReport, MountsPlan]("POST /api/v1/mounts/sync")
	// RouteMountSource returns the data needed to mount a layer.
	RouteMountSource = newRoute[IDParams, MountSource]("GET /api/v1/mounts/{id}")
	// RouteMountChain starts a layer early that containerd lacks, or answers 404 if containerd should download it.
	RouteMountChain = newRoute[ChainRequest, Mount]("POST /api/v1/mounts/chain")
	// RouteReadPiece fetches a piece of a mounted layer before all others, and returns when it is in the layer's file.
	RouteReadPiece = newRoute[PieceRequest, None]("POST /api/v1/mounts/read")
)
