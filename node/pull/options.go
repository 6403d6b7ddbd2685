package pull

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Options control one pull or fetch. The zero value applies the user's trust rules, and does not look up which author
// owns a domain in the image name.
type Options struct {
	// Requester is who asks, for Pull and Open. Fetches are always the node's own.
	Requester access.Requester
	// Interactive marks a request that a user waits for. An unknown domain in the name is looked up at once, and a
	// fetch fails before the download if the image could not be loaded afterwards.
	Interactive bool
	// SkipRules, if set, is the reason to skip the user's trust rules. The blocklist and release validation always
	// apply.
	SkipRules Exemption
	// ForPulls marks a fetch that prepares for pulls by the same name. As in a pull, a digest must then belong to its
	// repository. Other fetches may choose any share by its digest.
	ForPulls bool
	// Progress, if not nil, receives the progress of a fetch or download.
	Progress func(api.Progress)
	// OnFetched, if not nil, is called after a successful fetch of an image that has a torrent.
	OnFetched func(metainfo.Infohash)
}

// obeysOwners reports whether an image of another registry is refused if the owner of its namespace has revoked it. That
// is no rule of the user's, so it also holds for what is only stored.
func (o Options) obeysOwners() bool { return o.SkipRules == 0 || o.SkipRules == StoreOnly }

func (o Options) notifyFetched(got api.Fetched) {
	if o.OnFetched == nil {
		return
	}
	if m, err := metainfo.ParseMagnet(got.Magnet); err == nil {
		o.OnFetched(m.Infohash)
	}
}

// A Blob identifies a manifest, config or layer to open.
type Blob struct {
	Name   string // the repository: "alice/app" or "quay.io/org/app"
	Digest digest.Digest
	// Resolved means that Name is already the output of authorlog.RepoName and must not be parsed again. Parsing would
	// fail for an image that was requested by magnet link.
	Resolved bool
	// Peek keeps the read of a released image from counting as a pull.
	Peek bool
}
