// Package listing shows what the cache holds: the images on this node, how complete they are, and which members of the
// site have them. It changes nothing, and asks no registry.
package listing
