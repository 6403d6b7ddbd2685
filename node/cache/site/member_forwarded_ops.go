package site

import "github.com/dockchains/dockchain/node/traffic/peers"

// forwardedOps are the requests that members forward for each other. The recipient takes the last forwarder for the
// sender, so the handler must treat all members alike.
var forwardedOps = []string{
	peers.OpOutlook,
	peers.OpHolds,
	peers.OpCached,
	peers.OpSpread,
	peers.OpRoster,
	peers.OpView,
	peers.OpReport,
	peers.OpPreheat,
}
