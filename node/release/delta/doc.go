// Package delta lets a fetch download only the parts of a layer that changed.
//
// A peer that has the layer lists its chunks (package chunks). [Updater.Fill] looks for them in bases, which are local
// layers, those of the same repository first. It copies the chunks into the partial download. The swarm verifies them
// as it does after an interrupted fetch, so a wrong list or a damaged base costs only time.
//
// Gzip layers have much smaller chunks (package gzipchunks), whose list costs more. So the asker first measures the
// link, and compares a sketch of the layer with those of its bases. Layers with another compression are fetched whole.
//
// The search for chunks takes time, which the update must win back. So it covers only four releases of the repository
// (similar.go), and a gzip layer is rebuilt from at most three bases (gzip_bases.go). For an upload with several
// names, a keeper chooses those releases by the first --as.
//
// A fill can resume. An outage, a pause or a holder that leaves only suspends it, and the list stays on disk until the
// layer is complete. If the holders refuse, or after three attempts without progress, the layer is downloaded normally
// (reuse.go).
package delta
