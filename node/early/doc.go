// Package early holds early starts, which run a container before its image has arrived. The node's part belongs here,
// and so does the service that mounts layers as root.
//
// Start with lazypull for the node's part, and with mounts for that service.
package early
