// Package revision numbers the changes in a node's behaviour that commands rely on.
//
// A node keeps running after its program was replaced. Versions cannot tell what it does, because a build may have
// none. So the node reports its revision at /api/v1/version. Add one when commands start to rely on a new route,
// request field or behaviour. If an older node would accept the request, the command must also require the revision.
package revision

const (
	// Oldest is the lowest revision that commands work with, that of version 2027-01-10. A node below it can accept a
	// request and ignore a part of it. For example, it may give a private image to an open network.
	Oldest = iota + 12

	// KeeperComparison nodes compare a log with a registry that is its keeper, and stage releases for it.
	KeeperComparison

	// Current is the revision of this program.
	Current = Oldest + iota - 1
)
