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
// [ContentsReader] describes an image's layers, build steps and entry point before it is downloaded. It requests what
// it lacks from the image's holders, through package docfetch, which verifies each digest.
//
// # Names in Docker
//
// Anyone can edit the name in a magnet link, because that text is unsigned. So an image's name in Docker always comes
// from the signed entry. It normally omits the author: alice/team/app:1.0 becomes team/app:1.0 (local_name.go). The
// name keeps the author as its prefix if the image could otherwise pass for another one:
//
//   - The link is to a stranger's image, and shows no name, or another name than the signed one.
//   - The name begins with a host that the author has not proved to be hers.
//   - The author is a stranger, and the name begins with another author's name.
//   - The tag has since moved to another release, and Docker has another image under that name.
//
// REPO:TAG moves between releases of one repository, but is not taken from an unrelated image (loader.go).
//
// A shared image of another registry keeps its original name if the request or link shows that name, so that the user
// gets no name that she did not expect. A link to one platform does not cover the image's index, and a forged index
// could make Docker run another manifest. So the node omits the index unless a trusted person shares it (shares.go).
//
// # Other BitTorrent clients
//
// When nodes fall silent, the fetch starts the image's torrent. If they send again, both would download the same
// bytes, and their rates on a shared link do not show which is faster. So the fetch suspends the torrent, unless that
// has less than half as many bytes left as the download from the nodes. It resumes the torrent if the nodes alone do
// not reach half its rate (download_arbiter.go).
package fetch
