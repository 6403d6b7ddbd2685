// Package transfers coordinates downloads that several clients share. It allows one download per digest at a time,
// lets clients read blobs as they arrive, and keeps the lists of fetches and pulls that users see.
//
// [Savings] counts, per registry and day, what clients pulled, where the bytes came from, and how much upstream
// traffic was avoided.
//
// Bytes are counted as they are received and as they are served. Served bytes count as saved only once they exceed the
// bytes received from the registry. A client that reconnects and resumes therefore saves nothing, and n clients that
// stream one download save n-1 copies.
//
// A container engine or BuildKit may depend on an image of which it reads nothing, because it has the layers already.
// So each name that they ask for counts as in use, and status --outage lists it. A request by any other tool counts
// only once that tool reads a layer (engine.go).
//
// A new node would sync all logs of the peer that it connects to, before the one that its user waits for. So
// [Priority] delays the syncing of other logs during a user's request, for at most half a second.
//
// Syncing each cached layer would compete for the disk with the client that unpacks it. So cached layers and their
// records stay unsynced until pulls pause, 30 seconds pass or the node stops (cache_sync.go). The layers wait in
// staging/unsynced, and the records in db/unsynced-records and db/unsynced-origins. Refusals, restrictions and moved
// tags are synced at once.
package transfers
