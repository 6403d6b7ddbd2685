package network

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/private/membership"
)

// unchosenNetworkFile exists if an author has joined an open network only because of Config.EmptySetting. It is beside
// the author's keys, so that backups include it.
const unchosenNetworkFile = "author/network.unchosen"

// markUnchosenNetwork writes that file for a new author. A later invitation adds a secondary network, so commands would
// otherwise still publish in the open one.
func (n *Network) markUnchosenNetwork() error {
	if n.cfg.EmptySetting == "" || n.private != nil {
		return nil
	}
	return durable.Write(filepath.Join(n.cfg.Home, unchosenNetworkFile), nil, 0o600)
}

// checkAudience applies the rule of package audiencerule to req and to the node's own signs.
func (n *Network) checkAudience(ctx context.Context, req audiencerule.Offer) (audiencerule.Ruling, error) {
	if n.private != nil {
		return audiencerule.Ruling{}, nil
	}
	networks, _ := membership.NetworksIn(n.cfg.Home) // the node reports the error at its start
	localNames := map[string]string{}
	for _, other := range networks {
		if other.Private {
			localNames[other.Network] = other.Name
		}
	}
	signs := slices.Concat(req.Signs, n.startSigns(len(localNames) > 0))
	d, err := audiencerule.Decide(n.cfg.Network, signs, func() (string, error) { return n.newRepository(ctx, req) })
	return d.Ruling(req.Caller, localNames), err
}

// checkPushAudience is checkAudience for a push to the repository name. It asks no keeper, so that no push waits.
func (n *Network) checkPushAudience(ctx context.Context, name string) (audiencerule.Ruling, error) {
	req := audiencerule.Offer{Releases: []string{name}, Caller: audiencerule.Push, Keeper: keeper.NoKeeper}
	return n.checkAudience(ctx, req)
}

// startSigns returns the signs of the node's start, and of the first start of its data directory.
func (n *Network) startSigns(hasPrivateNetwork bool) []audiencerule.Sign {
	start := audiencerule.Start{
		Names:         n.cfg.AudienceSigns,
		HasInvitation: n.opts.InvitedTo != "" && !n.hasLeftInvited.Load(),
		InvitedTo:     n.opts.InvitedTo,
		Empty:         n.cfg.EmptySetting,
	}
	signs := start.Signs(n.cfg.Network, n.hasPublished)
	if n.requestedNetwork == n.cfg.Network {
		signs = append(signs, audiencerule.Sign{Kind: audiencerule.Named, Source: audiencerule.Setting, Network: n.cfg.Network})
	}
	if start.Empty == "" && hasPrivateNetwork && n.isNetworkUnchosen() {
		const text = "the data directory was created without its invitation"
		signs = append(signs, audiencerule.Sign{Kind: audiencerule.Empty, Text: text})
	}
	if n.online { // these come last, because a refusal names the first sign, and the others are harder to remove
		signs = append(signs, audiencerule.RememberedRequest(n.cfg.Home)...)
	}
	for i := range signs {
		signs[i].AtStart = true
	}
	return signs
}

// ForgetSignsOf drops the signs that point to a private network, once the user has left it.
func (n *Network) ForgetSignsOf(network string) error {
	if network == n.opts.InvitedTo {
		n.hasLeftInvited.Store(true)
	}
	return audiencerule.ForgetNetwork(n.cfg.Home, network)
}

// isNetworkUnchosen reports whether unchosenNetworkFile still applies. Naming the open network at the start, or
// publishing an image there, chooses it.
func (n *Network) isNetworkUnchosen() bool {
	_, err := os.Stat(filepath.Join(n.cfg.Home, unchosenNetworkFile))
	return err == nil && n.requestedNetwork == "" && n.ciKey == nil && !n.hasPublished()
}

func (n *Network) hasPublished() bool {
	repos, err := n.Ledger.Repos(n.Me.ID, "", 1)
	return err == nil && len(repos) > 0
}

// newRepository returns the first name in req whose repository has no release or share in the author's log, or "".
func (n *Network) newRepository(ctx context.Context, req audiencerule.Offer) (string, error) {
	for _, name := range req.Releases {
		repo, isReleased, err := n.Publisher.HasReleased(ctx, name, req.Keeper)
		if err != nil || !isReleased {
			return repo, err
		}
	}
	for _, name := range req.Shares {
		repo, isShared, err := n.Sharer.HasShared(ctx, name)
		if err != nil || !isShared {
			return repo, err
		}
	}
	return "", nil
}

// warnOfRefusedPushes logs at the start if no push would be published, whatever its repository.
func (n *Network) warnOfRefusedPushes() {
	req := audiencerule.Offer{Caller: audiencerule.Push}
	v, _ := n.checkAudience(context.Background(), req) // it cannot fail without a name to look up
	if v.Refused {
		n.log.Warn("pushes will not be published", "err", v.String())
	}
	if err := n.refusePublishOnPush(); err != nil && len(n.cfg.PublishPushes) > 0 {
		n.log.Warn("the gateway will refuse pushes", "err", err)
	}
}
