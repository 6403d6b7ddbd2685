package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/keyadvice"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

const (
	ciKeyEnv = "DOCKCHAIN_CI_KEY"
	maxCIKey = 64 << 10
)

func newAuthorCIKeyCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "ci-key",
		Short: "Print a secret with which a CI job publishes",
		Long: `Print one line with your signing key, your network, and your keeper's address and peer id. Save it
as a secret of your CI. In the job, set DOCKCHAIN_CI_KEY to that line, or to the name of a file that
has it. Then dockchain publish and the other signing commands need nothing else.

Anyone with the line can sign as you, until you run dockchain author rotate. It lacks your next key,
so they cannot change your keys. In a private network, it also has your invitation.`,
		Example: `  dockchain author ci-key --keeper server.example | gh secret set DOCKCHAIN_CI_KEY`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return g.withData(cmd.Context(), func(c *api.Client) error { return runCIKey(cmd.Context(), g, c) })
		},
	}
	return declare(cmd, inDefaultNetwork, usesKeeper, traits{spinner: true})
}

func runCIKey(ctx context.Context, g *global, c *api.Client) error {
	if err := g.refuseRegistryForCI(ctx, c); err != nil {
		return err
	}
	synced, err := g.signing.sync(ctx, c, api.SyncRequest{})
	if err != nil {
		return err
	}
	if synced.Keeper == "" {
		return &usageError{err: errors.New("a job needs a keeper: name it with --keeper HOST"), command: "dockchain author ci-key"}
	}
	if author, err := c.Author(ctx, "me"); err != nil || author.Threshold > 1 {
		return cmp.Or(err, errors.New("your author needs several signatures, so a job cannot sign alone"))
	}
	home := g.home
	if all := g.networks(ctx); g.network != "" && len(all) > 0 && all[0].Name != g.network {
		home = datadir.SecondaryHome(home, g.network)
	}
	key, err := node.ExportCIKey(home, synced)
	if err != nil {
		return fmt.Errorf("reading your key: %w", err)
	}
	g.ui.note("Keep this line secret. It signs as you until you run dockchain author rotate.")
	value := map[string]string{"key": key, "keeper": synced.Keeper}
	return g.ui.print(view{value: value, names: []string{key}, lines: []string{key}, noWrap: true})
}

// readCIKey sets g.ciKey and g.givenKey from the environment. No error quotes the value, which may be a part of a key.
func (g *global) readCIKey() (k keeper.CIKey, _ error) {
	text, isSet := g.env(ciKeyEnv)
	if !isSet {
		return k, nil
	}
	if strings.TrimSpace(text) == "" {
		return k, &usageError{err: errors.New(ciKeyEnv + " is empty; jobs for forks and unprotected branches get no secrets")}
	}
	if !strings.Contains(text, keeper.KeyPrefix) {
		b, err := typed.ReadFile(typed.Word(text), maxCIKey)
		if err != nil {
			return k, &usageError{err: errors.New(ciKeyEnv + " is neither a key for CI nor the name of a readable text file")}
		}
		text = string(b)
	}
	k, err := keeper.ParseCIKey(text)
	if err != nil {
		return k, &usageError{err: fmt.Errorf("%s: %w", ciKeyEnv, err)}
	}
	g.ciKey, g.givenKey = text, &k
	return k, nil
}

// useCIKey starts the node of a job that has a key for CI.
func (g *global) useCIKey(ctx context.Context) error {
	k, err := g.readCIKey()
	if err != nil || g.ciKey == "" {
		return err
	}
	s := &g.signing
	s.keeper, s.registry.isSkipped = cmp.Or(s.keeper, k.Keeper), true
	if !s.hasKeeper() {
		return &usageError{err: errors.New("a key for CI signs only with a node as its keeper; use a machine that has your log")}
	}
	if strings.HasPrefix(k.Keeper, s.keeper+"/p2p/") {
		s.keeper = k.Keeper
	}
	if err := g.chooseJobHome(); err != nil {
		return err
	}
	return g.ensureNode(ctx)
}

// chooseJobHome makes the data directory a temporary one, unless the user has named a new one, or it comes from an
// earlier command with the key for CI. So jobs can share a machine, also with another node.
func (g *global) chooseJobHome() error {
	cfg := node.Config{Home: g.home, CIKey: g.ciKey}
	if isUsable := g.homeErr == nil && cfg.AcceptsCIKey() && (g.homeSet || cfg.HasAuthor()); !isUsable {
		dir, err := os.MkdirTemp("", "dockchain-job-")
		if err != nil {
			return fmt.Errorf("making a data directory for the job: %w", err)
		}
		g.cleanups = append(g.cleanups, func() error { return os.RemoveAll(dir) })
		g.home, g.isHomeTemporary = dir, true
	}
	g.homeErr, g.homeSet, g.useService = nil, true, false
	if err := os.MkdirAll(g.home, 0o700); err != nil {
		return fmt.Errorf("making the data directory: %w", err)
	}
	return nil
}

// adoptCIKey lets a command that signs nothing use the key for CI, where it would otherwise create an author. Such a
// command also works in a job that gets no secrets.
func (g *global) adoptCIKey(cmd *cobra.Command) error {
	if text, _ := g.env(ciKeyEnv); strings.TrimSpace(text) == "" {
		return nil
	}
	if _, err := g.readCIKey(); err != nil {
		return err
	}
	cfg := node.Config{Home: g.home, CIKey: g.ciKey}
	wantsNode, _ := cmd.Flags().GetBool("temp-node") // false for other commands than fetch
	g.needsOwnLog = slices.ContainsFunc(cmd.Flags().Args(), func(name string) bool {
		parts := strings.SplitN(strings.ToLower(name), "/", 3) // a network may come first
		return slices.Contains(parts[:len(parts)-1], "me")
	})
	if wantsNode && (g.needsOwnLog || (!g.useService && !cfg.HasAuthor())) {
		return g.chooseJobHome()
	}
	if g.useService || !cfg.AcceptsCIKey() {
		g.ciKey = ""
	}
	return nil
}

// checkKeyAuthor returns an error if the command has a key for CI, and the node of c signs as another author.
func (g *global) checkKeyAuthor(ctx context.Context, c *api.Client) error {
	if g.givenKey == nil {
		return nil
	}
	s, err := c.Status(ctx)
	if err != nil || s.Author == g.givenKey.Author() {
		return err
	}
	const text = "%s is for an author in the network %s, but this node would sign pushes as another author, in %s"
	return &nameError{
		&usageError{err: fmt.Errorf(text, ciKeyEnv, g.givenKey.Network, s.Network)},
		"to sign with the key, use dockchain publish in place of the push, or give the job a node of its own with " +
			"--home DIR and push to its port; to sign as this node's author, unset " + ciKeyEnv,
	}
}

// withCIKeyHint gives err the hint for a key for CI, if it has one and the node of c signs with such a key.
func (g *global) withCIKeyHint(ctx context.Context, c *api.Client, err error) error {
	hint, isKeeperAbsent := api.CIKeyAdvice(err), errors.Is(err, api.ErrKeeperAbsent)
	if hint == "" && !isKeeperAbsent {
		return err
	}
	s, _ := c.Status(ctx) // on a gateway, only the node has the variable
	if isKeeperAbsent && s.Private != nil && s.Private.State == "refused" {
		hint = keyadvice.For(true).Invitation // a founder's change of keys also ends her invitation
	}
	usesCIKey := g.ciKey != "" || s.UsesCIKey
	if hint == "" || !usesCIKey {
		return err
	}
	return &nameError{err, hint}
}

// checkKeyNetwork returns an error if the flag of "dockchain run" names another network than its key for CI.
func (g *global) checkKeyNetwork() error {
	k, named := g.givenKey, g.givenNetwork
	if k == nil || named == "" {
		return nil
	}
	if named == k.Network || named == members.InvitedTo(k.Invitation).Network {
		return nil
	}
	return &nameError{
		&usageError{err: fmt.Errorf("--network names %s, but %s is for the network %s", named, ciKeyEnv, k.Network)},
		fmt.Sprintf("for %s, unset %s or use a key of that network; for %s, leave out --network", named, ciKeyEnv, k.Network),
	}
}

// catchUpJob gives the node of a job the author's log, so that its first answers know the releases of earlier jobs.
func (g *global) catchUpJob(ctx context.Context, socket string) {
	if g.ciKey == "" {
		return
	}
	c := api.NewSocketClient(socket)
	defer c.Close()
	if _, err := c.Sync(ctx, api.SyncRequest{}); err != nil && ctx.Err() == nil {
		g.warn("the node may not know your releases: %s", oneLine(err.Error()))
	}
}
