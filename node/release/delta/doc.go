// Package delta lets a download take only what has changed in a layer. A base is a local layer from which it takes the rest.
// [Updater.Fill] tries a patch first, and then a list of chunks. If neither saves time, the layer is downloaded whole.
//
// # Patches
//
// A patch (packages patch and patchcache) is the smallest way, but needs a holder that has the base too. The asker names its
// likeliest bases. The holder offers a chain of stored patches, or to make one, or nothing:
//
//	patch  {"author":"…","repo":"app","format":"dockchain-patch-1","target":"sha256:…","bases":["sha256:…"]}
//	       {"chain":[{"base":"sha256:…","target":"sha256:…","hash":"sha256:…","size":91000,"target_size":3700000,…}]}
//	       {"base":"sha256:…","wait":700}
//	       {"unrelated":["sha256:…"]}
//
// A patch and its target reveal the base. So at each request, the holder must have every layer of the chain, and the asker
// must be allowed to read it: as part of an unrevoked release of the named repository, or as a member of the site.
//
// The asker measures the link with the first bytes of the patch. It goes on if the patch is faster than the whole layer, and
// smaller than a list (patch_fill.go). Only the layer's digest is trusted, and nobody sees its bytes before that has matched.
//
// A keeper makes the patches from the previous release in advance ([Updater.PrepareRelease]), and so does an author's node
// that has readers. Other holders keep those that they have used, and make one on request, within the budget that they have
// for lists.
//
// # Lists
//
// Any holder of a layer can list its chunks (package chunks), and so can a job that uploads it. The asker looks for them in
// its bases, those of the same repository first. It copies the chunks into the partial download. The swarm verifies them as
// it does after an interrupted fetch, so a wrong list or a damaged base costs only time.
//
// Gzip layers have much smaller chunks (package gzipchunks), whose list costs more. So the asker first measures the
// link, and compares a sketch of the layer with those of its bases. Layers with another compression are fetched whole.
//
// The search for chunks takes time, which the update must win back. So it covers only four releases of the repository
// (similar.go), and a gzip layer is rebuilt from at most three bases (gzip_bases.go). For an upload with several
// names, a keeper chooses those releases by the first --as.
//
// # Interruptions
//
// An outage, a pause or a holder that leaves only suspends a fill, and the patch or list stays on disk until the layer is
// complete. If the holders refuse, or after three attempts without progress, the next way is tried (reuse.go).
package delta
