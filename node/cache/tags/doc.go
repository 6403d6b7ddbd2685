// Package tags resolves the tags of upstream registries. It classifies the registry's response once (outcome.go),
// remembers the newest answer for each tag (memory.go), and lets decideTag choose what a pull gets. An answer is
// an image, a deletion or a refusal. A request that a pull no longer waits for continues, for the next pull.
//
// A pull that could use an old answer waits only briefly for a silent registry. Members are the nodes that share a site
// secret. For each registry, a hash selects one member, the leader, to keep probing it while it is silent. The others
// poll the leader, and probe the registry themselves once the leader has had a response.
//
// In this package, a parameter named who is the requester on whose behalf the node acts. Outsiders are the requesters
// that are neither local clients nor members, such as guests. Package access defines origins, approvals, restricted
// repositories and passed-on mirrors. An alias identifies the other servers that resolve a registry's tags on this
// machine (see [upstream.Client.Alias]).
//
// In an outage, members exchange their answers:
//
//	answer  {"ref":"quay.io/org/app:1.0"}                  → {"root":DESCRIPTOR,"age":5000}, in milliseconds
//	                                                       → {"missing":true,"age":5000}
//	                                                       → {"refused":true,"reason":"…","age":5000}
//	        {"ref":"quay.io/org/app:1.0","ask":true}       → the same, after trying the registry
//	        {"ref":"quay.io/org/app:1.0","list":"cached"}  → {"tags":["quay.io/org/app:1.1"]}
//
// Responses carry an age instead of a time because clocks differ. Only members exchange tags: otherwise anyone on the
// local network who can delay the registry could choose which image runs. Tags of private repositories are revealed
// only under a waiver (see below).
//
// A name such as localhost:5001 means another registry on each machine, so members on other machines get no answer
// about it. An answer that came over plain HTTP or with an unchecked certificate goes only to members that ask with
// "insecure":true. Members with different mirrors share only the answers of the registry itself, which have
// "direct":true. The answer of a passed-on mirror has "mirror":true, and comes with a second one, "outsiders":{…}, for
// machines that may not use such mirrors (outsiders.go).
//
// Authors who share an image record the tag's digest in their logs (ledger.Share). If the user opts in, these records
// resolve tags while a registry is unreachable, provided that all trusted authors agree and the record is newer than
// the cached result.
//
// # Outages
//
// A registry is in an outage if it is unreachable, silent or limited, if it answers 5xx, or if a proxy sends an error
// page for it. A local fault, such as a full disk, never leads to an old answer. A rejected certificate does so only
// for a client that cannot get the image from that server either, and never leads to a waiver.
// Other responses mean this:
//
//   - 401 to the registry's own fresh token is an outage for up to 24 hours, if two more public repositories get it too
//     and none is served. A client with its own login gets its chance first.
//   - The registry's own 403, another 4xx with the code DENIED, and Harbor's 412 are always refusals (see
//     [response.Error.Refusal]). The node then refuses the image's digest too. A token server's refusal covers the
//     repository's tags.
//   - 404 is a deletion if it has a registry's error or no body, and /v2/ answers as a registry. A mirror's 404 is
//     none, because it may stand for an outage of the registry behind it.
//
// A node never serves an older answer than one that it remembers, even if nobody has the newer image. Answers outlive
// evictions, removals and restarts. In an outage, an index is served if any of its platforms is available.
//
// A pull with an old answer waits up to 10 seconds for the registry, so that a slow one causes no outdated image. In a
// known outage it waits at most 2.5. Its response has a Warning header with the answer's time and source.
//
// # Waivers
//
// A waiver lets members and local clients read a private blob without a login while its registry is down. A node that
// has the blob gives a waiver on three conditions: its configured patterns match the repository that the blob came
// from, the registry has not forbidden the image, and the node's own probes show an outage. A member asks with
// "waive":true, in a download or an answer request. It stores the bytes as private, and gives them to its client only
// if its own probes fail too.
//
// An outage thus changes who may read an image, so the failures of clients and members do not count
// (outage_prober.go). Each probe fails after 5 seconds of silence. A connection error counts for the whole host, and
// any other failure for one repository. A registry may fail only behind its login, so probes also ask for a cached
// manifest. They use the node's login, or the last one that the registry accepted, which stays in memory.
//
// # The node's login
//
// A refusal does not prove that the node's login has stopped working, because registries also refuse mistyped names
// and single repositories. So after a refusal, the node tests its login on up to two private images that it has read
// before. It does so at most once in ten seconds (node_login.go).
package tags
