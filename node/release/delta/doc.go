// Package delta lets a fetch download only the parts of a layer that changed.
//
// A peer that has the layer lists its chunks (package chunks). [Updater.Fill] looks for them in bases, which are local
// layers, those of the same repository first. It copies the chunks into the partial download. The swarm verifies them
// as it does after an interrupted fetch, so a wrong list or a damaged base costs only time.
//
// Gzip layers have much smaller chunks (package gzipchunks), whose list costs more. So the asker first measures the
// link, and compares a sketch of the layer with those of its bases. Layers with another compression are fetched whole.
//
// A fill can resume. An outage, a pause or a holder that leaves only suspends it, and the list stays on disk until the
// layer is complete.
package delta
