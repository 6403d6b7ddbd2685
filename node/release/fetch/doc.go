// Package fetch downloads signed images, and delivers them to registry clients, files and the Docker Engine.
//
// Start reading at [Fetcher.FetchReleased]. It finds and checks a release (find.go), and downloads the image from peers
// (download.go) or from ordinary BitTorrent clients and web servers (download_external.go). It verifies the content
// against what the author signed, registers the image with package seed, and exports it (export.go). A holder is a peer
// that has the image.
//
// A registry client first gets a preview, which has only manifests and configs (preview.go). Its request for a layer
// starts a delivery: the download of that layer's platform, which the client reads as it arrives (delivery.go). On a
// full node, layers go from a holder straight to the client (passthrough.go).
//
// In the Docker Engine, REPO:TAG moves between releases of one repository, but is not taken from an unrelated image
// (loader.go).
//
// [ContentsReader] describes an image's layers, build steps and entry point before it is downloaded. It requests what
// it lacks from the image's holders, through package docfetch, which verifies each digest.
package fetch
