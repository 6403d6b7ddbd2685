package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/audiencerule"
	"github.com/dockchains/dockchain/node/api"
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
	switch {
	case err == nil:
		// The node applies the rule again to the offer itself, but then lacks this command's signs. The name of the
		// network in the request's header tells it that they agreed.
		c = c.In(network)
	case isUnsupported(err): // an older node checks only its own empty values, when the offer arrives
		var d audiencerule.Decision
		signs := slices.Concat(req.Signs, audiencerule.RememberedRequest(g.home))
		d, err = audiencerule.Decide(network, signs, func() (string, error) { return newRepositoryInLog(ctx, c, req) })
		v = d.Ruling(req.Caller, localNames(g.networks(ctx)))
	}
	if err != nil {
		return nil, err
	}
	if v.Refused {
		return nil, refusalError(v)
	}
	if v.Reason != "" {
		g.warn("%s", v)
	}
	return c, nil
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

// localNames maps the names of the private ones among networks to what the node calls them.
func localNames(networks []api.Network) map[string]string {
	names := map[string]string{}
	for _, n := range networks {
		if n.Private {
			names[n.Network] = n.Name
		}
	}
	return names
}

// newRepositoryInLog returns a repository of req that the user's log does not mention, or "". It is for nodes before
// revision.AudienceRule, which offer only the summaries of their entries.
func newRepositoryInLog(ctx context.Context, c *api.Client, req audiencerule.Offer) (string, error) {
	for _, name := range slices.Concat(req.Releases, req.Shares) {
		repo, _ := splitTag(name)
		isMentioned, err := hasLogEntry(ctx, c, func(e api.LogEntry) bool {
			if len(req.Shares) == 0 {
				return e.Type == "release" && strings.HasPrefix(e.About, strings.TrimPrefix(repo, "me/")+":")
			}
			shared, isShare := strings.CutPrefix(e.About, "shares ")
			return isShare && strings.Contains("/"+shared, "/"+repo+":")
		})
		if err != nil || !isMentioned {
			return repo, err
		}
	}
	return "", nil
}
