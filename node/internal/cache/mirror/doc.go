// Package mirror implements the pull-through cache for upstream registries. It resolves tags, exchanges blobs with
// nearby nodes, finds signatures, and shares selected images with the network.
//
// [Site] exchanges public blobs with neighbours. A neighbour is a node on the local network, or a member of the same
// site (a group of nodes with a shared secret) on any network. A node queries its neighbours before the registry. If
// several nodes want a blob at once, one downloads it from the registry and streams it to the others as it arrives.
//
// In a small site, a node asks all its neighbours. Those that want the blob too elect the one that uses the registry:
//
//	seek  {"digest":"sha256:…","at":0}    do you have this blob, or are you downloading it?
//	      {"state":"whole"}               stored; or "coming", "asking", "no"
//
// Blobs travel on separate streams (OpenBeside in package swarm). The downloader sends one line, reads one line, and
// then receives the bytes:
//
//	{"digest":"sha256:…","from":0,"sent":false}
//	{"size":3145728,"by":"","ask":null}   the bytes follow
//	{"size":0,"by":"","ask":["12D3K…"]}   redirect to these peers
//
// A request for a large blob also has "to", the end of its range. Earlier versions close such a stream, and are asked
// again without.
//
// After a request without "to", the sender checks its copy, unless the downloader sends the byte "+" as a receipt. So a
// request from the end of the blob reports wrong bytes.
//
// A node serves a blob to at most four downloaders at a time. It redirects others to those four, which relay what they
// have received so far. A relaying node is contacted only after a redirect or through a queue, which prevents cycles.
//
// With eight nodes or more, a node first turns to the blob's trackers: the three among itself and its neighbours that
// rank highest for the digest (rendezvous hashing; Thaler and Ravishankar, 1998). A tracker keeps a queue of the nodes
// that wanted the blob. The node joins one queue after another, until it can download from a node ahead of it:
//
//	track  {"key":"sha256:…","zone":"a","ticket":7}  → {"ahead":[{"peer":"12D3K…","ticket":3}]}
//	relay  {"digest":"sha256:…","at":0,"ticket":3}   → as for seek
//
// Only a node that finds no source there asks all neighbours. That finds holders that no tracker knows, such as earlier
// releases. So a tracker that fails, forgets or lies costs requests, but no copy from the registry.
//
// Members of a large site are connected to only some of the others, and downloads ignore the rest. Several of them may
// win an election. Each winner asks its members for their trackers, dials the best, and joins a second queue there.
// Only the first in that queue uses the registry. So no tracker needs a connection to every member.
//
//	trackers  {"key":"sha256:…"}                             → {"peers":["12D3K…"]}
//	card      {"peer":"12D3K…"}                              → the member's signed peer record
//	track     {"key":"sha256:…","registry":true,"ticket":7}  → as above
//
// A fan-out ([Site.AskMembers]) reaches all members without a new connection. It asks each for its roster, the members
// to which it is or recently was connected, and reaches those through it. A forwarder can read and alter what it
// forwards, so only reports and preheats travel that way, never tags, permits or blobs. Earlier releases answer
// forwarded requests, but forward none.
//
//	roster   {"version":7}                                          → {"name":"ci-3","version":9,"members":[…]}
//	forward  {"route":["12D3K…"],"op":"view","body":…,"timeout":…}  → an outcome byte, and the response
//
// Members may have a zone, which they exchange after the handshake and whenever it changes. If a layer is only in other
// zones, the members that want it elect one importer, as they would for the registry. The importer answers "coming"
// within its zone, and relays there without a redirect.
//
// Package access decides who gets a blob. Between members, a request also names its repository, and the response the
// origin of the bytes. Earlier versions close such a stream, and are asked again without:
//
//	{"digest":"sha256:…","from":0,"sent":false,"repository":"quay.io/org/app"}
//	{"size":3145728,"by":"","ask":null,"origin":"member public quay.io/org/app"}
//
// For a private blob, a member first sends a permit (permit.go), or shows a sample from its registry (sample.go).
//
// Every downloader verifies the blob's digest. A node that relays unverified bytes names their source, so that it is not
// banned for them at once. Clients that ask for a whole blob get members' bytes as they arrive, except for the end.
//
// [HolderFinder] finds the peers that have a blob of a released or shared image, and downloads small blobs from them.
// Its queries reveal what the user pulls, so it is used only for public images.
//
// [Tags] resolves the tags of upstream registries. It classifies the registry's response once (tags_classify.go),
// remembers the newest answer for each tag (tags_memory.go), and lets decideTag choose what a pull gets. An answer is
// an image, a deletion or a refusal. A request that a pull no longer waits for continues, for the next pull.
//
// Pulls with an old answer wait only briefly for a silent registry. A hash selects one member, the leader, to keep
// probing it. The others poll the leader, and probe once it has a response.
//
// In an outage, members exchange their answers:
//
//	answer  {"ref":"quay.io/org/app:1.0"}                  → {"root":DESCRIPTOR,"age":5000}, in milliseconds
//	                                                       → {"missing":true,"age":5000}
//	                                                       → {"refused":true,"reason":"…","age":5000}
//	        {"ref":"quay.io/org/app:1.0","ask":true}       → the same, after trying the registry
//	        {"ref":"quay.io/org/app:1.0","list":"cached"}  → {"tags":["quay.io/org/app:1.1"]}
//
// Earlier releases know only the request "tag", which has no lists, deletions or refusals.
//
// With eight members or more, a tracker asks them all once, and names the few with the newest results. Signatures are
// found in the same way:
//
//	survey  {"tag":"quay.io/org/app:1.0"} or {"signed":"sha256:…"}  → {"peers":["12D3K…"],"asked":39}
//
// Responses carry an age instead of a time because clocks differ. Only members exchange tags: otherwise anyone on the
// local network who can delay the registry could choose which image runs. Tags of private repositories are
// revealed only under a waiver.
//
// Authors who share an image record the tag's digest in their logs (ledger.Share). If the user opts in, these records
// resolve tags while a registry is unreachable, provided that all trusted authors agree and the record is newer than
// the cached result.
//
// [Puller] downloads upstream images. It merges concurrent downloads of a blob, and gives package blobfetch the
// registry, the neighbours and the swarm as sources (source_*.go).
//
// [Sharer] makes an upstream image public at the user's request: it downloads the image, records the tag's digest on
// that day in the author's log (ledger.Share), and seeds it. No other pulled image becomes public. Sharer also
// resolves names to images that others share.
//
// The bucket store.Sharing lists the images that this node currently shares:
//
//	docker.io/library/postgres:17 linux/amd64 -> shareRecord for one platform
//	docker.io/library/postgres:17 *           -> shareRecord for all platforms
//
// The log entries of past shares are permanent.
//
// [SignatureFinder] finds the signatures that cosign and similar tools store in upstream registries.
//
// # Outages
//
// A registry is in an outage if it is unreachable, silent or limited, if it answers 5xx, or if a proxy sends an error
// page for it. A local fault, such as a full disk, never leads to an old answer. Other responses mean this:
//
//   - 401 to the registry's own fresh token is an outage for up to 24 hours, if two more public repositories get it too
//     and none is served. A client with its own login gets its chance first.
//   - The registry's own 403, and Harbor's 412, are always refusals. The node then refuses the image's digest too.
//   - 404 is a deletion if it has a registry's error or no body, and /v2/ answers as a registry. A mirror's 404 is
//     none, because it may stand for an outage of the registry behind it.
//
// A node never serves an older answer than one that it remembers, even if nobody has the newer image. Answers outlive
// evictions, removals and restarts. In an outage, an index is served if any of its platforms is available.
//
// A pull with an old answer waits up to 10 seconds for the registry, so that a slow one causes no outdated image. In a
// known outage it waits at most 2.5. Its response has a Warning header with the answer's time and source.
//
// # Logins
//
// A node with a login also requests each new manifest without it. If that works, it downloads the layers anonymously.
// Otherwise the repository counts as private for an hour. A permit needs the manifest and one byte of each layer from
// the registry. A refusal of either withdraws it, by tag and by digest.
//
// Layers that containerd had before the node came may be private, so they need a sample. None can be taken in an
// outage, or of an uncompressed layer. The manifests and configs of such images come from the registry.
//
// # Waivers
//
// A waiver lets members and local clients read a private blob without a login. A holder gives one if its patterns match
// the blob's origin, the registry has not forbidden the image, and its own probes show an outage. A member asks with
// "waive":true, in a download or an answer request. It stores the bytes as private, and gives them to its client only
// if its own probes fail too.
//
// # Membership
//
// A proof of the site's secret is valid for one pair of peers. Only nodes on the local network and bootstrap nodes
// learn of the site and its name. DHT nodes see that members have something in common, but not what. After a partition
// of up to 5 minutes, members reconnect within seconds. After a longer one, that takes minutes.
//
// # Slow neighbours
//
// A neighbour that is silent for 3 seconds is replaced, and the download continues from the same byte. One that was
// relaying from a neighbour gets a second try. A short pull loses 0.2 s to slow peers, about 0.4 s to each of up to two
// slow neighbours, and 1 to 3 s to a frozen one. For a layer under 4 MiB a neighbour gets 3 s, so that busy machines
// still pass it on. Each tracker that hangs costs a second. Wrong bytes cost the time of one or two layers.
//
// If no neighbour has a released or shared layer, a pull races its seeders against the registry. A fetch of a shared
// image does not.
//
// A node without space passes layers on through memory; memory_download.go lists their sources. Manifests get another
// 64 MiB, with the usual access checks.
//
// Neighbours follow a download through memory with the same messages as any other (memory_relay.go). The node links a
// verified layer at once, so it counts as stored from the moment that containerd commits it.
//
// # Whole images
//
// A [Completer] gets the layers that a client skipped, and a [Copier] keeps copies of the site's images on several
// members. Both only list jobs, which the queue of package retention runs.
package mirror
