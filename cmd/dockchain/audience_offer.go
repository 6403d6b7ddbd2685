package main

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

// announceOffer is announceAudience for a command that gives the images of req to its audience. In an open network, it
// first applies the rule of package audiencerule, and prints nothing if that refuses. The command must offer the
// images through the client that it returns.
func (g *global) announceOffer(ctx context.Context, c *api.Client, req audiencerule.Offer) (audience, *api.Client, error) {
	a, err := g.findAudience(ctx, c)
	if err != nil {
		return a, nil, err
	}
	if !a.private {
		req.Signs = slices.Concat(g.offerSigns(a.network), req.Signs)
		req.Caller = cmp.Or(req.Caller, audiencerule.Command)
		if c, err = g.checkOffer(ctx, c, a.network, req); err != nil {
			return a, nil, err
		}
	}
	g.ui.noteAudience(a)
	return a, c, g.beforeSigning(ctx, c)
}

// checkOffer returns an error if the rule refuses req, and otherwise the client through which to offer its images.
func (g *global) checkOffer(ctx context.Context, c *api.Client, network string, req audiencerule.Offer) (*api.Client, error) {
	for _, name := range []string{"DOCKCHAIN_HOME", networkEnv} {
		if g.isEnvEmpty(name) && g.givenNetwork == "" && g.ciKey == "" {
			g.warn("%s is empty, and is ignored", name)
		}
	}
	v, err := c.CheckAudience(ctx, req)
	if err != nil {
		return nil, err
	}
	if v.Refused {
		return nil, refusalError(v)
	}
	if v.Reason != "" {
		g.warn("%s", v)
	}
	// The node applies the rule again to the offer itself, but then lacks this command's signs. The name of the network
	// in the request's header tells it that they agreed.
	return c.In(network), nil
}

// checkStatement returns an error if an empty flag may have chosen a, the audience of something other than an image.
// Revocations and changes of keys are urgent and reveal nothing, so they always go ahead.
func (g *global) checkStatement(a audience) error {
	c := g.command
	if a.private || !c.signs.confirmsAudience() || c.changesKeys || c.revokes {
		return nil
	}
	d, err := audiencerule.Decide(a.network, g.statementSigns(), nil)
	if d.Refuses {
		return refusalError(d.Ruling(audiencerule.Command, nil))
	}
	return err
}

func refusalError(v audiencerule.Ruling) error {
	return &nameError{&usageError{err: errors.New(v.Reason)}, v.Hint}
}
