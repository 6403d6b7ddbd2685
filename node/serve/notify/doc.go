// Package notify receives webhook notifications from container registries, derives push and pull statistics from them,
// and sends notifications of the local registry's events.
//
// # Envelopes
//
// Registries post envelopes in the format of CNCF Distribution
// (https://distribution.github.io/distribution/about/notifications/). Distribution v2 uses the content type
// application/vnd.docker.distribution.events.v1+json, and v3 uses …events.v2+json. The document is the same, also for
// application/json:
//
//	{"events":[{"id":"320678d8-…","timestamp":"2026-11-20T15:28:55.280967841Z","action":"push",
//	  "target":{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":"sha256:…","size":735,"length":735,
//	   "repository":"foo/bar","url":"http://h/v2/foo/bar/manifests/sha256:…","tag":"v2",
//	   "references":[{"mediaType":"…","digest":"sha256:…","size":1737}]},
//	  "request":{"id":"…","addr":"192.0.2.1:4711","host":"h","method":"PUT","useragent":"docker/28"},
//	  "actor":{"name":"alice"},
//	  "source":{"addr":"h:5000","instanceID":"…"}}]}
//
// Such a registry sends events in order and retries each until it is accepted. Malformed ("odd") events are therefore
// quarantined, not rejected. Nothing that an event names is ever fetched, including its URL.
//
// Harbor, Quay, Docker Hub, GitHub, Gitea, Azure and Amazon post single notifications in their own formats, which are
// converted to the same events (webhooks.go). A notification that cannot be converted is quarantined, and gets status
// 422 with the reason.
//
// # What is counted
//
// A push is a tagged manifest or index. A pull is one image that a client downloaded, however many requests that took
// (pull_window.go). HEAD requests do not count, and blobs count by size. Deletions are counted, but do not reduce
// other counts. A manifest and its tags are one deletion. Times are taken from the events.
//
// # Records
//
// All records are in one bucket, and are JSON unless noted. N is a 20-digit number from a single sequence. A space
// separates the parts of a key.
//
//	meta                   global counters
//	id/HASH                N of a seen event; HASH covers its ID, or the whole event if it has none
//	idq/N                  eviction queue of IDs: Unix seconds, a space, and HASH
//	repo/REPO              api.RepositoryStats
//	owner/REPO             the registry and repository that REPO counts (rows.go)
//	registries             the host names and processes of registries (registries.go)
//	day/REPO 2026-11-20    api.StatsDay
//	tag/REPO TAG           api.StatsTag
//	actor/REPO NAME        api.StatsActor
//	star/REPO USER         empty; the user starred the repository
//	win/REPO CLIENT        a client's recent requests (pull_window.go)
//	winq/TIME REPO CLIENT  empty; eviction queue of windows, accurate to an hour
//	odd/N                  a quarantined event, with time and reason
//	outbox/ENDPOINT        counters of queued and dead events
//	out/ENDPOINT N         a queued event, in its wire form
//	dead/ENDPOINT N        an undeliverable event, with time and reason
//
// One transaction marks an event as seen, counts it, and queues it for the endpoints. After a crash the sender
// retries, and known IDs are ignored. Local pulls are buffered and written later (pull_buffer.go), and are
// deduplicated by sequence number. An event leaves an outbox only after delivery, so delivery is at least once.
package notify
