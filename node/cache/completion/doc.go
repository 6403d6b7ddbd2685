// Package completion makes cached images whole, so that they can be pulled in an outage.
//
// A [Completer] gets the layers that a container engine skipped. It finds its work in the record of names in use
// (package transfers), and only lists jobs, which the queue of package retention runs. A [MetadataKeeper] adds
// signatures and the manifests of other platforms. Both ask [Parts] what an image lacks.
//
// A client does not request the layers that it has, and one that has the whole image does not even reveal its
// platform. The node then completes a platform that was pulled under that name or repository before, or else its own
// (platforms.go).
//
// Clients need more than one platform's files: ctr, for example, reads the manifests of all platforms. So fetch and
// preheat download the same signatures and manifests as a pin (metadata.go).
package completion
