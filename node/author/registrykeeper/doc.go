// Package registrykeeper is the format in which an ordinary registry keeps an author's log and releases, and the client
// that reads them. The registry is not trusted. It can withhold or roll back, but it cannot forge.
//
// Everything is in the public repository NAMESPACE/dockchain, beside the proof of her claim:
//
//	log            her log
//	log-manifest   the manifest of her log, as the only layer
//	r-HEX          the blobs of the release whose image has that digest: its torrent map, manifests, configs and layers
//	r-HEX-2        the next ones, if there are more than 128, because GitLab limits a manifest to 200 blobs
//	d-HEX          a document with that digest, such as a README
//
// Each is a flat image with a tag, so that no cleanup of untagged manifests removes a part. It has the shape of cosign's
// signatures, which registries have had to accept: an image config with one history item for each layer, and layers of
// cosign's media type, whatever their bytes. No layer is empty, or listed twice.
//
// The layers of the log are, in this order:
//
//	entries    one for each 256 entries: an entry bundle of C2SP tlog-tiles, compressed with gzip
//	extras     only if there are some: evidence of a fork, and the revocations that a frozen log could not take
//	head       {"format":1,"proof":{…},"uploaded":12}
//
// The proof is the newest entry as a [ledger.Proved]. It has the signed checkpoint and all changes of keys, so a reader
// verifies it before it downloads any other layer. uploaded is the number of entries. Nobody needs it, because the tags
// show which content the registry has.
//
// Readers download no manifest but the log's: at their first contact, and after HEAD has shown a new digest. Docker Hub
// limits those downloads, but neither HEAD nor blobs. So a reader whose download gets a 429 asks for the blob with the
// digest that HEAD shows. The tag log-manifest only keeps that blob, and nobody reads it. If the blob is missing, the
// reader repeats the download.
//
// Package registryplan decides what the author must upload. Her command uploads it, because only that has her login.
package registrykeeper
