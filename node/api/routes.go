package api

import (
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// router is an http.ServeMux that remembers its patterns.
type router struct {
	*http.ServeMux
	patterns []string
}

// Handle registers h and records the pattern.
func (r *router) Handle(pattern string, h http.Handler) {
	r.patterns = append(r.patterns, pattern)
	r.ServeMux.Handle(pattern, h)
}

// HandleFunc registers h and records the pattern.
func (r *router) HandleFunc(pattern string, h func(http.ResponseWriter, *http.Request)) {
	r.Handle(pattern, http.HandlerFunc(h))
}

// Route documents one route for the API reference.
type Route struct {
	Pattern string // http.ServeMux pattern: "GET /api/v1/search"
	Does    string // what the route does, as shown in the API reference
	Query   string // query parameters, with optional notes in parentheses: "ref=REF author=ID"
	Body    any    // a value of the request type; nil: no body
	Answer  any    // a value of the response type; nil: 204 No Content
	Or      any    // a value of an alternative response type, or nil
	Plain   string // description of a non-JSON response
	Stream  bool   // whether the response streams progress lines before its result
}

// RouteGroup is a section of related routes in the API reference.
type RouteGroup struct {
	Name   string
	Routes []Route
}

// ErrorCode documents an error code of the API.
type ErrorCode struct {
	Code   string
	Status int    // HTTP status
	Means  string // one-line explanation of what the error code means
}

// ErrorCodes returns all error codes, for the API reference.
func ErrorCodes() []ErrorCode {
	codes := []ErrorCode{{codeInternal, http.StatusInternalServerError, "any other error; see the message"}}
	for _, p := range errdefs.Problems() {
		if p.Code != "" && !slices.ContainsFunc(codes, func(c ErrorCode) bool { return c.Code == p.Code }) {
			codes = append(codes, ErrorCode{p.Code, p.Status, p.Err.Error()})
		}
	}
	return codes
}

// Routes returns the documentation of every route, for the API reference.
func Routes() []RouteGroup {
	return []RouteGroup{
		{"Images", []Route{
			{
				Pattern: "GET /api/v1/search",
				Does: "Searches the images that this node knows. Without `q`, it lists them all. `signer=trusted` " +
					"finds only images signed by you or by people you trust, `local=true` only images that are " +
					"stored on this node, for at least one platform.",
				Query:  "q=WORDS platform=OS/ARCH author=AUTHOR signer=trusted local=true limit=25 offset=0",
				Answer: searchResponse{},
			},
			{
				Pattern: "GET /api/v1/show",
				Does: "Describes one image: its release, its files and who has it. With `look=true`, the node " +
					"queries its peers for an unknown image, such as one from a pasted link.",
				Query:  "ref=TARGET look=true",
				Answer: Shown{},
			},
			{
				Pattern: "GET /api/v1/names",
				Does: "Expands a short name. It lists the images that match a name with no author (`ref=hello:1`) " +
					"or a short author id (`ref=bafkreid…wu6y/hello:1`), or the authors that match a short id. " +
					"With `look=true`, the node also asks Docker Hub, whose image comes first. No other route " +
					"accepts short names. Even a single match may come from an untrusted author, so let the user " +
					"choose.",
				Query:  "ref=NAME look=true author=SHORT-ID",
				Answer: fullNamesResponse{},
			},
			{
				Pattern: "GET /api/v1/contents",
				Does: "Describes an image's layers and configuration, for one platform. If its manifest or config " +
					"is missing, the node fetches them from peers and verifies them: at most 8 MiB, within 5 " +
					"seconds.",
				Query:  "ref=TARGET platform=OS/ARCH",
				Answer: Contents{},
			},
			{
				Pattern: "GET /api/v1/readme",
				Does: "Returns the README of an image, even if the image is not on this node: as text, and as a " +
					"parsed Markdown tree. `digest` is the digest of the text, and `entry` signs it. Links in " +
					"the tree are absolute, with `http`, `https`, `mailto` or `magnet`.",
				Query:  "ref=TARGET",
				Answer: readmeResponse{},
			},
			{
				Pattern: "POST /api/v1/publish",
				Does:    "Signs, announces and seeds an image.",
				Body:    PublishRequest{},
				Answer:  Published{},
				Stream:  true,
			},
			{
				Pattern: "POST /api/v1/fetch",
				Does:    "Fetches and verifies an image.",
				Body:    FetchRequest{},
				Answer:  Fetched{},
				Stream:  true,
			},
			{
				Pattern: "POST /api/v1/fetches",
				Does: "Fetches an image in the background, and answers at once. The fetch continues after a " +
					"restart, and is retried until it succeeds. Asking twice for the same image starts one fetch.",
				Body:   FetchAsked{},
				Answer: FetchRecord{},
			},
			{
				Pattern: "GET /api/v1/fetches",
				Does:    "Lists the background fetches, newest first, including those that ended in the last day.",
				Answer:  fetchesResponse{},
			},
			{
				Pattern: "DELETE /api/v1/fetches/{id}",
				Does:    "Stops a fetch and removes it from the list. You can also name it by its target.",
			},
			{
				Pattern: "POST /api/v1/engine/{id}",
				Does: "Lets the node use the client's Docker Engine, for `fetch`, `publish`, `verify`, `diff` and " +
					"`rebuild` with the header `Dockchain-Engine: ID`. The request waits until the node needs " +
					"the connection, then carries the Engine's API.",
				Plain: "101, and the connection",
			},
			{
				Pattern: "POST /api/v1/files/{id}",
				Does: "Lets the node use a file or directory of the client, for `fetch`, `publish`, `verify`, " +
					"`diff`, `rebuild` and `ledger/export` with the header `Dockchain-Files: ID`. This works " +
					"only over the unix socket. The request waits until the node needs the files, then passes " +
					"them as open file descriptors. `dockchain` does this; otherwise the node opens the path " +
					"with its own permissions.",
				Plain: "101, and the connection",
			},
			{
				Pattern: "POST /api/v1/verify",
				Does: "Checks whether an image is accepted, and lists the reasons. The target is a release, or any " +
					"source that `publish` accepts. A refusal is a normal result, not an error.",
				Body:   VerifyRequest{},
				Answer: Verified{},
				Stream: true,
			},
			{
				Pattern: "POST /api/v1/diff",
				Does: "Compares two images, file by file. It fetches the layers that it needs. A difference is a " +
					"normal result, not an error.",
				Body:   DiffRequest{},
				Answer: Diff{},
				Stream: true,
			},
			{
				Pattern: "POST /api/v1/rebuild",
				Does:    "Writes a script that builds an image again from its source. It runs nothing.",
				Body:    RebuildRequest{},
				Answer:  Rebuild{},
				Stream:  true,
			},
			{
				Pattern: "POST /api/v1/verify/all",
				Does: "Checks every image in the Docker Engine: `trusted`, `refused`, `unknown`, `altered`, or " +
					"`unread` if its bytes could not be read.",
				Body:   emptyRequest{},
				Answer: CheckedAll{},
				Stream: true,
			},
		}},
		{"Shared images", []Route{
			{
				Pattern: "GET /api/v1/shares",
				Does:    "Lists the images of other registries that the node shares.",
				Answer:  sharesResponse{},
			},
			{
				Pattern: "POST /api/v1/shares",
				Does: "Signs the digest that a tag in another registry points to, and shares the image with " +
					"everyone. This is public and permanent.",
				Body:   ShareRequest{},
				Answer: SharedImage{},
				Stream: true,
			},
			{
				Pattern: "DELETE /api/v1/shares",
				Does:    "Stops sharing an image. The signed entry stays in the log.",
				Query:   "name=HOST/REPO:TAG",
			},
		}},
		{"Networks", []Route{
			{
				Pattern: "GET /api/v1/networks",
				Does: "Lists the node's networks, starting with the primary one. All other routes apply to the " +
					"primary network, unless the header `Dockchain-Network` names another. Without the header, a " +
					"statement about a digest or an author's id goes to the network that has it. Blocks apply to " +
					"all networks.",
				Answer: networksResponse{},
			},
			{
				Pattern: "GET /api/v1/networks/locate",
				Does: "Finds the network of a digest, a link or an id. " +
					"The purpose is `read`, `sign`, `revoke`, `remove` or `talk`.",
				Query:  "target=TARGET purpose=PURPOSE default=NETWORK",
				Answer: Location{},
			},
			{
				Pattern: "POST /api/v1/networks",
				Does:    "Joins a private network with an invitation, or creates one.",
				Body:    NetworkRequest{},
				Answer:  Joined{},
			},
			{
				Pattern: "DELETE /api/v1/networks/{name}",
				Does:    "Leaves a private network. remove also deletes its images, and force lets the founder leave.",
				Query:   "remove=true force=true",
				Answer:  Left{},
			},
			{
				Pattern: "GET /api/v1/networks/{name}/members",
				Does:    "Lists everyone who was invited to the network.",
				Answer:  networkMembersResponse{},
			},
			{
				Pattern: "POST /api/v1/networks/{name}/members",
				Does:    "Invites a member. Only the founder's node can do this.",
				Body:    InviteRequest{},
				Answer:  Invited{},
			},
			{
				Pattern: missingImagesRoute,
				Does:    "Lists a member's images that the founder's node lacks. Pin them before you remove the member.",
				Answer:  missingImagesResponse{},
			},
			{
				Pattern: "DELETE /api/v1/networks/{name}/members/{member}",
				Does:    "Removes a member. Only the founder's node can do this.",
				Query:   "propose=true",
				Answer:  Said{},
			},
		}},
		{"Questions and answers", []Route{
			{
				Pattern: "GET /api/v1/talk",
				Does: "Lists a repository's threads, one thread or, by default, your inbox. To wait for a change, " +
					"set `after` to the `version` of an earlier response.",
				Query:  "repo=AUTHOR/REPO&thread=ID&nodes=true&after=VERSION&wait=30s",
				Answer: threadsResponse{},
			},
			{
				Pattern: "POST /api/v1/talk",
				Does: "Starts a thread, sends a private message, sets where a repository accepts questions, or " +
					"mutes an author.",
				Body:   SayRequest{},
				Answer: TalkDone{},
			},
			{
				Pattern: "POST /api/v1/talk/{thread}",
				Does:    "Writes in a thread, marks it as read, closes it or hides it.",
				Body:    ReplyRequest{},
				Answer:  TalkDone{},
			},
			{
				Pattern: "DELETE /api/v1/talk/{thread}",
				Does:    "Retracts your messages in a thread.",
				Query:   "propose=true",
				Answer:  TalkDone{},
			},
		}},
		{"News", []Route{
			{
				Pattern: "GET /api/v1/news",
				Does: "Lists news about the images on the node's machine: an image was `revoked`, its author's log " +
					"is `frozen`, a `newer` version exists, or the tag `moved`. To get only later items, set " +
					"`from` to the `next` of an earlier response. With `wait`, the request waits for something " +
					"new.",
				Query:  "since=TIME from=NEXT wait=20s",
				Answer: NewsList{},
			},
			{Pattern: "DELETE /api/v1/news/{id}", Does: "Marks an item as read."},
			{Pattern: "PUT /api/v1/news/muted/{name...}", Does: "Leaves a repository out of the news."},
			{Pattern: "DELETE /api/v1/news/muted/{name...}", Does: "Includes the repository in the news again."},
		}},
		{"Journal", []Route{
			{
				Pattern: "GET /api/v1/journal",
				Does: "Lists what happened on the node's machine: the last entries, or those before a number. With " +
					"`from`, the first entries from that number on. With `wait`, the request waits for a new " +
					"entry. `next` is the `from` of the next request.",
				Query:  "image=IMAGE container=CONTAINER since=TIME until=TIME limit=100 before=ENTRY from=ENTRY wait=20s",
				Answer: JournalPage{},
			},
			{
				Pattern: "GET /api/v1/journal/all",
				Does: "Lists recent events on this machine, and on machines whose journals the node copies, by " +
					"time. To get only later events, set `from` to the `next` of an earlier response. With " +
					"`wait`, the request waits for a new event.",
				Query:  "image=IMAGE container=CONTAINER since=TIME until=TIME limit=100 from=NEXT wait=20s",
				Answer: HostEntries{},
			},
			{
				Pattern: "GET /api/v1/journal/stretch",
				Does: "Returns a proof of all entries in a time range, from this machine's journal or a copy of " +
					"another's, and lists any gaps.",
				Query:  "since=TIME&until=TIME&host=AUTHOR",
				Answer: Stretch{},
			},
			{
				Pattern: "GET /api/v1/journal/proof",
				Does: "Returns a proof of one entry (a C2SP tlog-proof). It can be checked without a node, and " +
					"reveals no other entry.",
				Query:  "entry=ENTRY",
				Answer: JournalProof{},
			},
			{
				Pattern: "GET /api/v1/journal/verify",
				Does: "Checks the whole journal, and asks the witnesses what they saw. Tampering is reported in " +
					"the result, not as an error.",
				Answer: JournalCheck{},
			},
		}},
		{"The node", []Route{
			{
				Pattern: "GET /api/v1/status",
				Does: "Returns the node's status. With `site=true`, it also describes all members of its site; " +
					"those that do not answer within two seconds are `silent`.",
				Query:  "site=true",
				Answer: Status{},
			},
			{
				Pattern: "GET /api/v1/journal/reports",
				Does: "Shows exactly what would become public about the images that ran on the node's machine in " +
					"the last four complete weeks. It signs nothing.",
				Answer: Reports{},
			},
			{
				Pattern: "POST /api/v1/journal/reports",
				Does:    "Publishes reports about the images that ran, now and every four weeks, or stops doing so.",
				Body:    ReportsRequest{},
				Answer:  Reports{},
			},
			{
				Pattern: "GET /api/v1/top",
				Does: "Shows how images ran on the node's machine in the last 400 days, according to its journal: " +
					"clean and bad days, how containers ended, and how many are running. `image` is part of a " +
					"name, or a digest.",
				Query:  "order=worst image=IMAGE limit=20",
				Answer: TopImages{},
			},
			{Pattern: "GET /api/v1/version", Does: "Returns the version of the program.", Answer: versionResponse{}},
			{Pattern: "GET /api/v1/activity", Does: "Shows what the node is doing now.", Answer: Activity{}},
			{
				Pattern: "GET /api/v1/clock",
				Does:    "Compares the node's clock with those of its peers.",
				Answer:  ClockStatus{},
			},
			{
				Pattern: "GET /api/v1/peers",
				Does:    "Lists the peers that the node knows, and their reputation.",
				Answer:  peersResponse{},
			},
			{
				Pattern: "POST /api/v1/connect",
				Does:    "Connects to a node by its multiaddr, which ends in `/p2p/ID`.",
				Body:    connectRequest{},
			},
			{
				Pattern: "GET /api/v1/limits",
				Does:    "Returns the current limits for the traffic with peers, and the current traffic.",
				Answer:  LimitsStatus{},
			},
			{
				Pattern: "POST /api/v1/limits",
				Does:    "Changes the limits at once, or pauses the traffic.",
				Body:    LimitsRequest{},
				Answer:  LimitsStatus{},
			},
			{
				Pattern: "GET /api/v1/backup",
				Does: "Returns the node's data, with its author's keys and, on request, its images. Only the unix " +
					"socket has this route, for root and the user that runs the node. `dockchain backup` " +
					"encrypts the answer.",
				Query: "images=true",
				Plain: "a tar archive",
			},
			{
				Pattern: "POST /api/v1/stop",
				Does: "Stops the node. The answer ends when its process has ended. Only the unix socket has this " +
					"route, for root and the user that runs the node.",
				Plain: "nothing",
			},
			{
				Pattern: "POST /api/v1/index/rebuild",
				Does:    "Rebuilds the search index from the logs.",
				Body:    rebuildRequest{},
				Answer:  rebuildResponse{},
				Stream:  true,
			},
		}},
		{"Storage", []Route{
			{
				Pattern: "GET /api/v1/images",
				Does: "Lists the images on this node, largest first, and what fills the data directory. Kinds of " +
					"images are `published`, `pinned`, `fetched`, `lent` (kept for others) and `registry` " +
					"(pulled from another registry). Other space is used by images that are only `pushed` to the " +
					"local registry, and by `unfinished`, `unneeded` and `database`. Files that several images " +
					"share count once in the sums.",
				Query:  "kind=KIND limit=100 offset=0",
				Answer: ImagesHere{},
			},
			{
				Pattern: "DELETE /api/v1/images",
				Does: "Removes an image from the node's disk, and stops sharing it. Files that other images need " +
					"stay. Images that you published, shared or pinned need `yes=true`.",
				Query:  "image=TARGET yes=true",
				Answer: RemovedImage{},
			},
			{
				Pattern: "GET /api/v1/blocks",
				Does: "Lists the images, repositories and authors that the node neither serves nor fetches, newest " +
					"first.",
				Answer: blocksResponse{},
			},
			{
				Pattern: "PUT /api/v1/blocks",
				Does:    "Blocks an image, a repository or an author, or changes the reason.",
				Body:    BlockRequest{},
				Answer:  Block{},
			},
			{Pattern: "DELETE /api/v1/blocks", Does: "Removes a block.", Query: "target=TARGET", Answer: Block{}},
			{
				Pattern: "GET /api/v1/pins",
				Does: "Lists the pinned images and followed repositories. They stay on disk regardless of the " +
					"quota.",
				Answer: Pins{},
			},
			{
				Pattern: "POST /api/v1/pins",
				Does:    "Pins an image, and fetches it if necessary.",
				Body:    PinRequest{},
				Answer:  Pin{},
				Stream:  true,
			},
			{
				Pattern: "POST /api/v1/loads/next",
				Does: "Waits for the next followed image that a loader should have Docker pull. After 25 seconds " +
					"without one, the job is empty.",
				Body:   Loader{},
				Answer: LoadJob{},
			},
			{
				Pattern: "POST /api/v1/loads/report",
				Does:    "Reports a load job's progress. Loaders must call this at least every 30 seconds.",
				Body:    LoadReport{},
			},
			{
				Pattern: "GET /api/v1/mounts",
				Does:    "Lists the layers that are mounted for podman.",
				Answer:  MountsStatus{},
			},
			{
				Pattern: "POST /api/v1/mounts/sync",
				Does: "Takes the report of `dockchain mounts`, and returns the layers to mount as soon as they " +
					"change, or after 20 seconds.",
				Body:   MountsReport{},
				Answer: MountsPlan{},
			},
			{
				Pattern: "GET /api/v1/mounts/{id}",
				Does:    "Returns the data needed to mount a layer.",
				Answer:  MountSource{},
			},
			{
				Pattern: "POST /api/v1/mounts/read",
				Does: "Fetches a piece of a mounted layer before all others, and returns when it is in the layer's " +
					"file.",
				Body: PieceRequest{},
			},
			{
				Pattern: "DELETE /api/v1/pins",
				Does:    "Removes a pin, or stops following a repository.",
				Query:   "target=TARGET",
			},
			{
				Pattern: "POST /api/v1/gc",
				Does:    "Runs garbage collection, which removes unreferenced files.",
				Body:    CollectRequest{},
				Answer:  Collected{},
				Stream:  true,
			},
		}},
		{"Local registry", []Route{
			{
				Pattern: "GET /api/v1/repositories",
				Does:    "Lists the repositories pushed to this node, without tags.",
				Answer:  repositoriesResponse{},
			},
			{
				Pattern: "GET /api/v1/repositories/{name...}",
				Does:    "Describes one repository, with its tags.",
				Answer:  Repository{},
			},
			{
				Pattern: "PUT /api/v1/repositories/{name...}",
				Does:    "Changes the settings of a repository, which need not exist yet.",
				Body:    RepositorySettings{},
				Answer:  Repository{},
			},
			{
				Pattern: "DELETE /api/v1/repositories/{name...}",
				Does:    "Deletes a repository from the local registry. Published images stay published.",
			},
			{
				Pattern: "GET /api/v1/pulls",
				Does: "Lists the pulls through the local registry, newest first. With `site=true`, it lists the " +
					"pulls through all members of the site.",
				Query:  "limit=20 after=ID site=true",
				Answer: pullsResponse{},
			},
			{
				Pattern: "GET /api/v1/stats/registries",
				Does: "Counts pulls by registry, where their bytes came from, and the upstream traffic saved. Days " +
					"are written like `2026-12-21`, in UTC; the default is the last 30. With `daily=true`, each " +
					"day has its own rows. With `site=true`, the figures are sums over all members of the site.",
				Query:  "from=DAY to=DAY daily=true site=true",
				Answer: savingsResponse{},
			},
			{
				Pattern: "GET /api/v1/stats/repositories",
				Does: "Counts pushes, pulls and stars. `last` is the `next` of the previous page, and " +
					"`format=drec` returns a list of [DRECStats], with the field names of the docker registry " +
					"event collector.",
				Query:  "q=PART-OF-NAME sort=pulls order=desc n=100 last=NAME actors=true format=drec",
				Answer: StatsPage{},
			},
			{
				Pattern: "GET /api/v1/stats/repositories/{name...}",
				Does:    "Returns the statistics of one repository, by day, tag and actor.",
				Query:   "format=drec",
				Answer:  RepositoryDetail{},
				Or:      DRECStats{},
			},
			{Pattern: "PUT /api/v1/stats/stars/{name...}", Does: "Gives a repository your star."},
			{Pattern: "DELETE /api/v1/stats/stars/{name...}", Does: "Removes your star."},
			{
				Pattern: "GET /api/v1/events/{kind}",
				Does: "Lists notifications that the node did not understand (`odd`), or could not deliver " +
					"(`dead`). `after` is the `next` of the previous page.",
				Query:  "after=ID n=100",
				Answer: KeptEventsPage{},
			},
			{Pattern: "/events", Does: "Receives the notifications that registries post.", Plain: "nothing"},
		}},
		{"Authors", []Route{
			{Pattern: "GET /api/v1/aliases", Does: "Lists your names for authors.", Answer: aliasesResponse{}},
			{Pattern: "PUT /api/v1/aliases/{name}", Does: "Gives an author a short name.", Body: aliasRequest{}},
			{Pattern: "DELETE /api/v1/aliases/{name}", Does: "Removes an author's short name."},
			{
				Pattern: "GET /api/v1/author",
				Does:    "Returns an author's keys and the state of the log.",
				Query:   "author=AUTHOR",
				Answer:  AuthorStatus{},
			},
			{
				Pattern: "GET /api/v1/author/claims",
				Does:    "Lists the names that the node's author claims.",
				Answer:  claimsResponse{},
			},
			{
				Pattern: "POST /api/v1/author/claims",
				Does: "Claims a name in the author's log, unless it is already claimed, and checks the proof at " +
					"the name's host.",
				Body:   ClaimRequest{},
				Answer: Claimed{},
			},
			{
				Pattern: "DELETE /api/v1/author/claims/{name...}",
				Does:    "Withdraws the claim to a name.",
				Query:   "propose=true",
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/author/rotate",
				Does:    "Replaces the keys of the node's author with new ones.",
				Body:    emptyRequest{},
				Answer:  AuthorStatus{},
			},
			{
				Pattern: "POST /api/v1/author/recover",
				Does:    "Replaces the keys after a theft or a fork, and revokes entries.",
				Body:    RecoverRequest{},
				Answer:  Recovered{},
			},
			{
				Pattern: "POST /api/v1/author/restored",
				Does: "Confirms that no other node has the author's log, so that a restored node can sign without " +
					"checking for newer entries.",
				Body:   emptyRequest{},
				Answer: AuthorStatus{},
			},
			{
				Pattern: "POST /api/v1/author/retire",
				Does:    "Ends the log of the node's author permanently.",
				Body:    emptyRequest{},
				Answer:  AuthorStatus{},
			},
			{
				Pattern: "POST /api/v1/author/propose",
				Does:    "Proposes a change of keys, for others to sign.",
				Body:    KeyChange{},
				Answer:  Said{},
			},
		}},
		{"People you trust", []Route{
			{
				Pattern: "GET /api/v1/trust",
				Does:    "Returns the people you trust, and the signatures that images need.",
				Answer:  TrustStatus{},
			},
			{
				Pattern: "GET /api/v1/standing",
				Does: "Lists the people whose judgement of images counts for you. With `author`, it also returns " +
					"the standing of that author's images, or of those in HOST/REPO.",
				Query:  "author=AUTHOR",
				Answer: Standings{},
			},
			{
				Pattern: "GET /api/v1/trust/file",
				Does:    "Returns the trust file with all people and rules, to copy to another machine.",
				Plain:   "TOML",
			},
			{
				Pattern: "POST /api/v1/trust/people",
				Does:    "Adds keys to a person.",
				Body:    TrustRequest{},
				Answer:  TrustStatus{},
			},
			{
				Pattern: "DELETE /api/v1/trust/people/{name}",
				Does:    "Removes a person, or only some of their keys.",
				Query:   "key=ID",
				Answer:  TrustStatus{},
			},
			{
				Pattern: "POST /api/v1/trust/rules",
				Does:    "Requires signatures for images.",
				Body:    TrustRule{},
				Answer:  TrustStatus{},
			},
			{
				Pattern: "DELETE /api/v1/trust/rules",
				Does:    "Removes the rule for an image pattern.",
				Query:   "images=IMAGES as=ROLE",
				Answer:  TrustStatus{},
			},
		}},
		{"What your author signs", []Route{
			{
				Pattern: "POST /api/v1/revoke",
				Does:    "Revokes a release or a key.",
				Body:    RevokeRequest{},
				Answer:  Revoked{},
			},
			{
				Pattern: "POST /api/v1/endorse",
				Does:    "Vouches for an image in any registry.",
				Body:    EndorseRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/attest",
				Does:    "Attaches a signed statement to an image, as an in-toto predicate.",
				Body:    AttestRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/author/reader-key",
				Does:    "Generates and announces the key with which the node's author reads sealed documents.",
				Body:    ReaderKeyRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/seal",
				Does:    "Attaches a statement to an image, encrypted for chosen readers.",
				Body:    SealRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/open",
				Does:    "Decrypts a sealed document, or returns the keys for some days of a sealed journal.",
				Body:    OpenRequest{},
				Answer:  Opened{},
			},
			{
				Pattern: "POST /api/v1/disclose",
				Does:    "Lets more people read a sealed document, or days of a journal. This cannot be undone.",
				Body:    DiscloseRequest{},
				Answer:  Disclosed{},
			},
			{
				Pattern: "POST /api/v1/vouch",
				Does:    "Vouches for another author until a given time.",
				Body:    VouchRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/judgement",
				Does:    "Trusts another author's judgement of images until a given time.",
				Body:    JudgementRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/transfer",
				Does:    "Gives a repository to another author.",
				Body:    TransferRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/accept",
				Does:    "Accepts a repository that its author transfers.",
				Body:    AcceptRequest{},
				Answer:  Said{},
			},
			{
				Pattern: "POST /api/v1/ledger/append",
				Does:    "Adds a proposal to the log, once enough people have signed it.",
				Body:    appendRequest{},
				Answer:  Said{},
			},
		}},
		{"Logs and witnesses", []Route{
			{
				Pattern: "GET /api/v1/ledger/log",
				Does:    "Lists entries of an author's log: by default, the last ones.",
				Query:   "author=AUTHOR from=INDEX limit=25",
				Answer:  Log{},
			},
			{
				Pattern: "GET /api/v1/ledger/entry",
				Does:    "Returns one complete entry.",
				Query:   "author=AUTHOR index=INDEX",
				Answer:  LogEntry{},
			},
			{
				Pattern: "GET /api/v1/ledger/prove",
				Does: "Returns a proof of a release that can be checked without a node. With `signatures=true`, it " +
					"also proves who signed the image. The format `tlog` is a C2SP tlog-proof, and `sigstore` is " +
					"one bundle per line.",
				Query:  "ref=TARGET format=dockchain signatures=true",
				Answer: LedgerProof{},
			},
			{
				Pattern: "POST /api/v1/ledger/attach",
				Does:    "Proves who signed an image of yours, and attaches the proof to the image in the registry.",
				Body:    attachRequest{},
				Answer:  AttachedProof{},
			},
			{
				Pattern: "POST /api/v1/ledger/export",
				Does:    "Writes a log as files for any web server, into a directory of the node's machine.",
				Body:    exportRequest{},
				Answer:  ExportedLog{},
				Stream:  true,
			},
			{
				Pattern: "GET /api/v1/witness",
				Does:    "Describes this node as a witness: its key, and the logs that it cosigned.",
				Query:   "after=ORIGIN limit=100",
				Answer:  WitnessStatus{},
			},
			{
				Pattern: "GET /api/v1/witness/sighting",
				Does:    "Shows what the node's witnesses have seen of a release, or of an author's log.",
				Query:   "target=TARGET",
				Answer:  Sighted{},
			},
			{
				Pattern: "POST /api/v1/witness/policy",
				Does:    "Explains a witness policy and, on request, asks its witnesses.",
				Body:    PolicyRequest{},
				Answer:  PolicyStatus{},
			},
		}},
		{"The page", []Route{
			{Pattern: "GET /{$}", Does: "The node's web page, which `dockchain web` opens.", Plain: "HTML"},
			{Pattern: "GET /page.js", Does: "The page's script.", Plain: "JavaScript"},
			{Pattern: "GET /page.css", Does: "The page's style sheet.", Plain: "CSS"},
			{Pattern: "GET /favicon.ico", Does: "An empty response: the page has no icon.", Plain: "nothing"},
			{
				Pattern: "POST /api/v1/page/link",
				Does: "Returns a login link for the page. It works once, within a minute. Only the unix socket has " +
					"this route.",
				Answer: PageLink{},
			},
			{
				Pattern: "POST /api/v1/page/opened",
				Does:    "Waits until a login link was opened or has expired. Only the unix socket has this route.",
				Body:    pageCode{},
				Answer:  pageOpened{},
			},
			{
				Pattern: "POST " + sessionPath,
				Does: "Exchanges the code of a login link for a token that is valid for 30 days. This route needs " +
					"no token.",
				Body:   pageCode{},
				Answer: pageSession{},
			},
		}},
		{"For other programs", []Route{
			{Pattern: "GET /healthz", Does: "Shows whether the process answers.", Plain: "text"},
			{
				Pattern: "GET /readyz",
				Does: "Shows whether the node is ready; if not, the status is 503. With `verbose`, it lists each " +
					"condition.",
				Query: "verbose",
				Plain: "text",
			},
			{Pattern: "GET /metrics", Does: "Metrics for Prometheus.", Plain: "text"},
			{
				Pattern: "/ledger/",
				Does: "Logs of authors as C2SP tlog-tiles: `/ledger/AUTHOR-ID/checkpoint` and " +
					"`/ledger/AUTHOR-ID/tile/…`.",
				Plain: "tiles",
			},
			{
				Pattern: "POST /witness/add-checkpoint",
				Does:    "Asks this node to cosign a checkpoint (C2SP tlog-witness).",
				Plain:   "cosignatures",
			},
			{
				Pattern: "GET /webseed/{name}/{path...}",
				Does:    "A file of an image that the node seeds, for BitTorrent clients (BEP 19).",
				Plain:   "the file",
			},
			{
				Pattern: "GET /webseed/{file}",
				Does:    "The `.torrent` file of an image that the node seeds, as `sha256-….torrent`.",
				Plain:   "the file",
			},
		}},
	}
}
