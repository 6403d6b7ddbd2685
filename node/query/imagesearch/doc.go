// Package imagesearch finds images and describes them. [Service.SearchPage] answers dockchain search, and
// [Service.Show] adds the details to one result.
//
// There are three kinds of images:
//
//   - A release is in an author's log.
//   - A shared image comes from another registry, and an author's log states its digest.
//   - A cached image was pulled through this node, or through a member of its site.
//
// The first two are in the search index; see package index. If this node has left out logs, package remotesearch can
// ask index nodes about them. Cached images are matched by name or digest, and are listed first.
//
// A hit is a match from one of these sources. A result is a hit with what this node knows about it: aliases, trusted
// signatures, and whether the image is on the disk.
//
// A result has the index's mark for lookalike names. A stranger's repository with a name such as alice/redis gets that
// mark too, because it looks like an image of alice's.
package imagesearch
