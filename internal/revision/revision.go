// Package revision numbers the changes in a node's behaviour that commands rely on.
//
// A node keeps running after its program was replaced. Versions cannot tell what it does, because a build may have
// none. So the node reports its revision at /api/v1/version. Add one when commands start to rely on a new route,
// request field or behaviour. If an older node would accept the request, the command must also require the revision.
package revision

const (
	// Any is the revision of all releases up to 79119c3.
	Any = iota
	// Lockout is release 76728a5. A change of keys locks out earlier copies of the data directory. The node also
	// restarts on request, redirects pushes, starts images early for containerd, and applies blocks to all networks.
	Lockout
	// LocalCopies compares a local copy of an image with its owner's release, and invites removed members again.
	LocalCopies
	// FetchedPins fetches the layers of a pinned image of another registry.
	FetchedPins
	// CachedImages searches and shows cached images.
	CachedImages
	// SeveralNames publishes an image under several names at once.
	SeveralNames
	// KeeperFirst gives the keeper the content of proposals and attached proofs before it appends them.
	KeeperFirst
	// AudienceRule refuses to give an image to an open network if there are signs that it is meant for another one.
	AudienceRule
	// Sticks exports images with their signatures and logs, and imports them.
	Sticks
	// PushListener redirects pushes over TLS, and finds out whether an insecure registry has TLS.
	PushListener

	// Current is the revision of this program.
	Current = iota - 1
)
