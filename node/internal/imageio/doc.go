// Package imageio imports, exports and hashes images outside the node: in OCI layouts, archives, registries and the
// Docker Engine. If an API client passes access to its own files or Engine (package lent), those are used instead of
// the node's.
package imageio
