// Package completion makes cached images whole, so that they can be pulled in an outage.
//
// A [Completer] gets the layers that a container engine skipped. It finds its work in the record of names in use
// (package transfers), and only lists jobs, which the queue of package retention runs. A [MetadataKeeper] adds
// signatures and the manifests of other platforms. Both ask [Parts] what an image lacks.
package completion
