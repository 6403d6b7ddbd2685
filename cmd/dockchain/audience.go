package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

const publicNetwork = "public"

// errAudienceDeclined means that the user chose not to write to an open network.
var errAudienceDeclined = errors.New("nothing was signed")

// audience describes who can read the log entries and images that a command publishes.
type audience struct {
	network string // the network's local name
	private bool
	// alternatives are the node's private networks, if network is an open one.
	alternatives []string
}

// newAudience returns the audience of the named network. An empty name means the first network.
func newAudience(networks []api.Network, name string) (audience, error) {
	i := slices.IndexFunc(networks, func(n api.Network) bool { return n.Name == name || name == "" && n.First })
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

// String returns the audience as a noun phrase.
func (a audience) String() string {
	switch {
	case a.private:
		return "all members of the private network " + a.network
	case a.network == publicNetwork:
		return "everybody in the public network"
	}
	return "anybody who joins the open network " + a.network
}

// subject returns the audience as the start of a sentence.
func (a audience) subject() string {
	s := a.String()
	return strings.ToUpper(s[:1]) + s[1:]
}

// announceAudience prints the audience of the command's network on stderr, and returns it.
// Every command that writes to a log or offers an image calls it first, mostly through confirmAudience.
func (g *global) announceAudience(ctx context.Context, c *api.Client) (audience, error) {
	networks, err := c.Networks(ctx)
	if err != nil { // nodes of early releases have one open network, and lack the route
		s, statusErr := c.Status(ctx)
		if statusErr != nil || s.Private != nil || len(s.FurtherNetworks) > 0 {
			return audience{}, fmt.Errorf("listing the networks: %w", err)
		}
		networks = []api.Network{{Name: s.Network, First: true}}
	}
	a, err := newAudience(networks, g.network)
	if err == nil {
		g.ui.noteAudience(a)
	}
	return a, err
}

func (u *ui) noteAudience(a audience) {
	if len(a.alternatives) == 0 {
		u.note("Audience: %s.", a)
		return
	}
	u.note("Audience: %s, not only the members of %s.", a, strings.Join(a.alternatives, " or "))
}

// confirmAudience prints the audience, and asks if the user may have meant a private one.
func (g *global) confirmAudience(ctx context.Context, c *api.Client, way api.Way) error {
	a, err := g.announceAudience(ctx, c)
	if err != nil {
		return err
	}
	return g.askAudience(a, way)
}

// askAudience asks the user to confirm the audience if shouldAsk reports true.
func (g *global) askAudience(a audience, way api.Way) error {
	if !g.shouldAsk(a, way) {
		return nil
	}
	return a.ask("This becomes public, for good. Continue?", errAudienceDeclined)
}

// shouldAsk reports whether a person at a terminal is about to write to an open network, on a node
// that has a private one. Proposals need no question: they reach no log before ledger append.
func (g *global) shouldAsk(a audience, way api.Way) bool {
	if len(a.alternatives) == 0 || way.Propose || g.yes {
		return false
	}
	// In docker save | dockchain publish -, only the output is a terminal.
	readsStdin := slices.ContainsFunc(g.args, func(arg string) bool { return arg == "-" || strings.HasSuffix(arg, "=-") })
	return isTerminal(os.Stdout) && (readsStdin || isTerminal(os.Stdin))
}

// ask puts a question on the terminal. Unless the answer is yes, its error wraps declined.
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
	const hint = "for members only, add --network %s, or set default_network = %[1]q in the configuration file"
	return &nameError{declined, fmt.Sprintf(hint, a.alternatives[0])}
}

// logWriters returns the commands that can write to the log of an open network.
func logWriters() []string {
	return []string{
		"publish", "share", "repo set", "revoke", "revoke key", "endorse", "attest", "disclose", "talk",
		"vouch", "judgement", "transfer", "accept", "journal share", "ledger append",
		"author claim", "author reader-key", "author rotate", "author recover", "author retire",
	}
}

// addYesFlags adds --yes to the logWriters that do not have it for a question of their own.
func addYesFlags(root *cobra.Command) {
	for _, path := range logWriters() {
		cmd, rest, err := root.Find(strings.Fields(path))
		if err != nil || len(rest) > 0 {
			panic("no command " + path)
		}
		if cmd.Flags().Lookup("yes") == nil {
			cmd.Flags().Bool("yes", false, "do not ask before this becomes public")
		}
	}
}
