// Package images publishes, fetches and seeds signed images, and loads them into the Docker Engine.
//
// [Publisher] imports an image, derives its torrents, and signs and announces the release.
//
// [Seeder] tracks the stored images. It announces and seeds an image as long as one of its releases is accepted.
// A multi-platform image may be stored for only some platforms: platform_manifests.go finds the layers that they
// need, platform_subset.go keeps the record, and fetcher_selection.go chooses what a fetch downloads.
//
// [Fetcher] downloads images; start reading at [Fetcher.FetchReleased]. It finds and checks a release
// (fetcher_find.go), downloads from peers (download.go) or from ordinary BitTorrent clients and web servers
// (download_external.go), verifies the content against what the author signed, and exports it (fetcher_export.go).
// A registry client first gets only manifests and configs (preview.go). Its request for a layer starts the download
// of that layer's platform, and it reads the layer as it arrives (delivery.go).
//
// On a full node, manifests and configs stay in the overflow, a bounded cache in memory (seeder_overflow.go). Layers
// go from a holder straight to the client (passthrough.go).
//
// [Updater] lets a fetch download only what changed. A holder lists a layer's chunks (package chunks). The node
// looks for them in its own layers, those of the same repository first, and copies them into the partial download.
// The swarm verifies them as it does after an interrupted fetch, so a wrong list or a damaged layer costs only time.
// Compressed layers share little with their successors and are fetched whole.
//
// [Loader] loads images into the Docker Engine. REPO:TAG moves between releases of one repository, but is not taken
// from an unrelated image.
//
// [Documents] handles READMEs and the other kinds in documents_kinds.go. An image's author signs the document's
// digest (ledger.ReadmePredicate). The author's latest unrevoked statement counts, and those of others are ignored.
// Documents are stored as blobs, with a record that marks them as documents: a stranger's log can name any digest,
// and that must not expose the blob to peers.
//
// [ContentsReader] describes an image's layers, build steps and entry point before it is downloaded. Like Documents,
// it requests what it lacks from the image's holders, through package docfetch, which verifies each digest.
package images
