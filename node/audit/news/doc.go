// Package news reports changes that affect the images on this machine: a release was revoked, its author's log is
// frozen, a newer version exists, or a tag points to another image.
//
// It covers images that are running, are in the local Docker, are pinned, or were fetched or pulled in the last 30
// days. Authors' logs arrive by gossip, so news of their images needs no requests. Only tags in other registries are
// polled, with HEAD requests.
//
// The package keeps these keys in the bucket store.Storage:
//
//	news/item/NAME      record: the item that was reported last, and whether it was read
//	news/muted/NAME     empty: the repository is muted
//	news/endpoint/NAME  the number of the next item to send to the endpoint of that name
//	news/asked          queryBudget: the time of the next poll, and today's requests by registry
//
// A repository's NAME is AUTHOR-ID/REPO or HOST/REPO. An item about a frozen log is stored under AUTHOR-ID.
package news
