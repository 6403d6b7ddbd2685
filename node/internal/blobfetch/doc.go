// Package blobfetch schedules the download of a blob from several sources at once.
//
// A source is the blob's registry or a peer. A peer is a holder, which has the whole blob; a relay, which is still
// downloading it; or a BitTorrent swarm. A transfer is one request to one source. Its claim is the range that it is
// expected to deliver. A gap is a range that is missing and not claimed. Claims only guide the planning: the first
// copy of a byte is stored, whichever transfer brings it. A reader is a client that wants a range of the blob.
//
// Bytes are trusted if readers may see them before the digest has matched, as those of the registry. The registry
// confirms untrusted bytes by sending them again.
//
// [Run] (loop.go) owns all state and timers. After each event it asks [Policy], which is pure, what to do:
//
//  1. Search for peers. If there are none, this node downloads from the registry, and others may relay from it.
//  2. Give each idle holder or registry connection the next gap, as much as it delivers in about a second. Gaps go out
//     in order, so that hashing, readers and relays follow closely. The registry begins at the readers' positions.
//  3. Shorten claims that take too long, and end transfers that are silent.
//  4. If the peers are slow, time the registry in a trial. If it is much faster, drop them and search again, so that
//     only one of the neighbours turns to it.
//  5. If the registry fails or is silent, search once more, and accept any peer.
//
// A [Pool] shares the connections to each registry between downloads. mismatch.go recovers from wrong bytes.
package blobfetch
