// Package retention sees to what stays on the disk: pins, followed repositories, fetches that nobody
// waits for, copies held for others, and what is collected.
//
// [Fetches] brings images that somebody asked for and did not wait for. Each stands on
// a list, as a record "fetching/ID" of the bucket store.Storage, from before it is answered
// until a day after its end:
//
//	{"id":"GQ2…","target":"alice/app:1.0","ref":"alice/app:1.0","digest":"sha256:…","state":"running","total":160011851,"started":"…","order":7}
//
// So it goes on after a restart, from the bytes that are here. What cannot be had now is
// tried again, ever more seldom, and when a peer connects.
//
// [Keeper] remembers what is to stay here: images that were pinned, the newest releases
// of repositories that are followed, and what is held for other nodes. It counts who else
// has them.
//
// [Loads] decides which followed images Docker gets, and when. A loader does the work (package
// internal/loader).
//
// [Collector] collects what nothing needs any more, and makes room: of what may go,
// that goes first which is missed least.
//
// [Donor] holds images of other registries that others share, in room that this node's user
// lends to everybody: those that few hold. Nobody waits for them, so they come one at a time, while
// nothing else does, and are the first to go.
//
// What is held so stands in the bucket store.Storage:
//
//	spare/2f72… -> record: whose word brought an image here, and the addresses it was to be had from
package retention
