// Package share makes an upstream image public at the user's request: it downloads the image, records the tag's digest on
// that day in the author's log (ledger.Share), and seeds it. No other pulled image becomes public. A [Sharer] also
// resolves names to images that others share.
//
// The bucket store.Sharing lists the images that this node currently shares:
//
//	docker.io/library/postgres:17 linux/amd64 -> shareRecord for one platform
//	docker.io/library/postgres:17 *           -> shareRecord for all platforms
//
// The log entries of past shares are permanent.
package share
