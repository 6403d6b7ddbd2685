// Package donation fills donated disk space (--share-room) with shared images of other registries that few nodes hold.
// Package retention evicts these images before all others.
//
// A holder is another node that has an image. A sponsor is an author who shares the image, and whose quota of the
// donated space it uses.
//
// [Donor] fetches one image at a time, and only while nothing else is being fetched or pulled. When its space is full,
// a rarer image replaces one that eight other nodes now hold. A single stranger or subnet can fill at most an eighth of
// the space.
//
// Each image has a record in the bucket store.Storage, under spare/INFOHASH.
package donation
