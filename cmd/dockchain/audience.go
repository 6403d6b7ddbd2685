package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

const publicNetwork = "public"

// errAudienceDeclined means that the user answered no when asked whether to publish in a network that anyone can join.
var errAudienceDeclined = errors.New("nothing was signed")

// audience describes who can read the log entries and images that a command publishes.
type audience struct {
	network string // the network's local name
	private bool
	// alternatives names the node's private networks, in which the user could publish instead. It is empty if the
	// chosen network is itself private.
	alternatives []string
}

// newAudience describes who can read data published in the network called name, one of networks. An empty name selects
// the node's first network.
func newAudience(networks []api.Network, name string) (audience, error) {
	i := slices.IndexFunc(networks, func(n api.Network) bool { return n.Name == name || (name == "" && n.First) })
	if i < 0 {
		return audience{}, fmt.Errorf("%w: this node does not take part in %.64q", api.ErrNoNetwork, name)
	}
	a := audience{network: networks[i].Name, private: networks[i].Private}
	for _, n := range networks {
		if n.Private && !a.private {
			a.alternatives = append(a.alternatives, n.Name)
		}
	}
	return a, nil
}

// String returns a noun phrase that says who can read the published data.
func (a audience) String() string {
	if a.private {
		return "all members of the private network " + a.network
	}
	return audiencerule.Readers(a.network)
}

// describeNetwork returns the network's name and kind, such as "private network acme".
func (a audience) describeNetwork() string {
	switch {
	case a.private:
		return "private network " + a.network
	case a.network == publicNetwork:
		return "public network"
	}
	return "open network " + a.network
}

// subject says who can read the published data, worded as the start of a sentence.
func (a audience) subject() string {
	s := a.String()
	return strings.ToUpper(s[:1]) + s[1:]
}

// findAudience describes who can read data published in the command's network.
func (g *global) findAudience(ctx context.Context, c *api.Client) (audience, error) {
	networks, err := c.Networks(ctx)
	if err != nil {
		return audience{}, fmt.Errorf("listing the networks: %w", err)
	}
	return newAudience(networks, g.network)
}

// announceAudience prints on stderr who can read data published in the command's network, and returns that
// description. Every command that appends to an author's log calls it first, mostly through confirmAudience. So it also
// calls beforeSigning. Commands that offer images call announceOffer instead.
func (g *global) announceAudience(ctx context.Context, c *api.Client) (audience, error) {
	a, err := g.findAudience(ctx, c)
	if err != nil {
		return a, err
	}
	if err := g.checkStatement(a); err != nil {
		return a, err
	}
	g.ui.noteAudience(a)
	return a, g.beforeSigning(ctx, c)
}

func (u *ui) noteAudience(a audience) {
	if len(a.alternatives) == 0 {
		u.note("Audience: %s.", a)
		return
	}
	u.note("Audience: %s, not only the members of %s.", a, strings.Join(a.alternatives, " or "))
}

// confirmAudience prints who will be able to read what the command publishes. If anyone can, and the node also belongs
// to a private network, it asks a user at a terminal to confirm. It returns an error if the user declines. If
// way.Propose is set, nothing is published yet, so it does not ask.
func (g *global) confirmAudience(ctx context.Context, c *api.Client, way api.Way) error {
	a, err := g.announceAudience(ctx, c)
	if err != nil {
		return err
	}
	return g.askAudience(a, way)
}

// askAudience asks the user to confirm publishing to the readers that a describes, and returns an error if the user
// declines. It asks only on a terminal, and only if a private network could be used instead. --yes and way.Propose
// skip the question.
func (g *global) askAudience(a audience, way api.Way) error {
	if !g.shouldAsk(a, way) {
		return nil
	}
	return a.ask("This becomes public, for good. Continue?", errAudienceDeclined)
}

// shouldAsk reports whether to ask for confirmation before publishing. It is true if a user at a terminal, without
// --yes, is about to publish in a non-private network although the node also has a private one. It is false with
// --propose, which only writes a file: nothing is published until "ledger append".
func (g *global) shouldAsk(a audience, way api.Way) bool {
	if len(a.alternatives) == 0 || way.Propose || g.yes {
		return false
	}
	// In docker save | dockchain publish -, only the output is a terminal.
	readsStdin := slices.ContainsFunc(g.args, func(arg string) bool { return arg == "-" || strings.HasSuffix(arg, "=-") })
	return isTerminal(os.Stdout) && (readsStdin || isTerminal(os.Stdin))
}

// ask asks a yes/no question on the terminal, and returns nil for yes. Otherwise it returns an error that wraps the
// declined argument.
func (a audience) ask(question string, declined error) error {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("%w: cannot ask you, so confirm with --yes: %w", declined, err)
	}
	defer tty.Close()
	if promptYesNo(tty, question) {
		return nil
	}
	if len(a.alternatives) == 0 {
		return declined
	}
	const hint = "for members only, add --network %s, or run dockchain config set default_network %[1]s"
	return &nameError{declined, fmt.Sprintf(hint, a.alternatives[0])}
}
