// Package imageio connects the services to images outside the node: in OCI layouts, archives, registries and the
// Docker Engine. It imports, exports and hashes them. If an API client lends its files or its Engine, those are used
// instead of the node's.
package imageio
