// Package images has the images that are here: it publishes, fetches and seeds them, loads them into
// the Docker Engine, and keeps the documents beside them.
//
// [Seeder] is the stock of images held here: it derives their torrents, opens them
// to the swarm and announces them, as long as a release of theirs is accepted.
//
// An image for several platforms may be here for some of them ([Part]): platform_manifests.go tells which layers
// these need, platform_subset.go keeps the record, and fetcher_selection.go chooses what a fetch brings.
//
// [Documents] has the READMEs of images, and other kinds of documents (documents_kinds.go). Whoever releases an image signs the digest of a
// Markdown document about it (ledger.ReadmePredicate); the last one that its author did not take
// back counts, and what others attest is none. Read finds out which it is by the log that is
// here, and the document here or at peers, who are believed nothing: its digest must match.
//
// A document is a file among those of images. Which ones are READMEs is noted: a stranger's log
// can name any digest, and nothing is given to peers because of that.
//
// [Updater] has a new release of an image cost what changed. A holder tells the chunks of
// a layer (package chunks); the node that fetches it finds them in layers that it has, those of
// the same repository first, and copies them into the partial download, where the swarm finds
// and verifies them as it does after a fetch that was cut short. So nothing here is believed: a
// wrong list, or a layer that is damaged on the disk, costs time and no more.
//
// Layers that come compressed have little in common with the next ones: they are fetched whole.
//
// [Loading] puts images into the Docker Engine, under names that are theirs: REPO:TAG
// goes from release to release of a repository, and is not taken from other images.
//
// [Fetcher] brings images here. Read FetchReleased from top to bottom: a target is parsed and
// followed to its author, a release is found (fetcher_find.go) and judged, its content comes from
// peers (download.go) or from ordinary clients and web servers (download_external.go), is verified
// against what its author signed, held, and handed on (fetcher_export.go). A client of the registry
// first gets the documents of an image (preview.go); when it asks for a layer, the platform that has
// it comes, and the client reads the beginning before the end is here (delivery.go).
//
// [Publisher] releases images: it imports one, derives its torrents, signs the release
// and announces it.
//
// [ContentsReader] tells what an image is made of, before it is here: its layers with the
// steps that made them, and how it starts. The few documents that say so come from whoever
// has the image, and are verified by their digests.
package images
