package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
)

// claimPollInterval is how often "author claim" checks whether the user has published the proof of owning a domain or
// account.
const claimPollInterval = 3 * time.Second

type claimOptions struct {
	end, print, noWait bool
	proposeFlag
}

func newAuthorClaimCommand(g *global) command {
	var o claimOptions
	cmd := &cobra.Command{
		Use:   "claim [NAME]",
		Short: "Claim a domain or an account as your name",
		Long: `Claim a name that people know. You publish a proof where only the name's owner can write, and
every node verifies it:

  alice.example      a line in https://alice.example/.well-known/dockchain
  github.com/alice   the same in the file dockchain of the repository alice/alice
  docker.io/alice    a tiny image, docker.io/alice/dockchain:author; also for other registries

Others can then pull your images as alice.example/app:1.0. With a namespace, your release of app
counts as your signature on docker.io/alice/app, if the digest is the same.

The command prints the line, or pushes the image with the login of docker login. It then waits
until the proof is there. After Ctrl-C, a running node keeps checking. If the namespace is your
keeper, the command also uploads what that lacks. Without NAME, it lists your claims. You can have
eight.`,
		Example: `  dockchain author claim alice.example
  dockchain author claim docker.io/alice
  dockchain author claim
  dockchain author claim alice.example --end`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && (o.end || o.print || o.file != "") {
				return &usageError{err: errors.New("name the domain or the account"), command: cmd.CommandPath()}
			}
			if len(args) == 0 {
				return runClaims(cmd.Context(), g)
			}
			name, err := nameproof.Parse(args[0])
			if err == nil && o.print && nameproof.KindOf(name) != nameproof.Namespace {
				err = fmt.Errorf("--print is for namespaces of registries; %s needs only a line with your id", name)
			}
			if err != nil {
				return &usageError{err: err, command: cmd.CommandPath()}
			}
			return runClaim(cmd.Context(), g, o, name)
		},
	}
	o.addFlag(cmd)
	f := cmd.Flags()
	f.BoolVar(&o.end, "end", false, "withdraw the claim")
	f.BoolVar(&o.print, "print", false, "only write the image for a namespace to standard output, as an OCI archive")
	f.BoolVar(&o.noWait, "no-wait", false, "do not wait for the proof")
	cmd.MarkFlagsMutuallyExclusive("end", "print")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{args: []nameKind{plainName}, spinner: true, claimsName: true})
}

func runClaim(ctx context.Context, g *global, o claimOptions, name string) error {
	req := api.ClaimRequest{Name: name, Way: o.mode()}
	if o.end {
		return g.appendOrPropose(ctx, o.proposeFlag, "giving up "+name, func(ctx context.Context, c *api.Client) (api.Said, error) {
			said, err := c.EndClaim(ctx, req)
			return said, withListHint("dockchain author claim", err)
		})
	}
	g.signing.isProving = true
	if !o.print {
		if err := g.withData(ctx, func(c *api.Client) error { return g.confirmAudience(ctx, c, req.Way) }); err != nil {
			return err
		}
	}
	if nameproof.KindOf(name) == nameproof.Namespace {
		if err := proveNamespace(ctx, g, o, name); err != nil || o.print {
			return err
		}
	}
	g.signing.isProving, g.signing.registry.claimed = false, name
	res, err := requestClaim(ctx, g, req)
	if err != nil {
		return err
	}
	if (res.Claim == nil || !res.Claim.Holds) && nameproof.KindOf(name) != nameproof.Namespace && g.ui.isTable() {
		if err := g.ui.print(view{lines: []string{"put this line into " + nameproof.Location(name) + ":", res.Author}, noWrap: true}); err != nil {
			return err
		}
	}
	if res.Proposal != "" {
		return g.saveProposal(o.proposeFlag, res.Said)
	}
	for told := ""; res.Claim != nil && !res.Claim.Holds && !res.Unchecked && !o.noWait; {
		if res.Claim.Problem != told {
			told = res.Claim.Problem
			g.ui.note("waiting: %s", told)
		}
		if !retry.Sleep(ctx, claimPollInterval) {
			g.ui.note("the claim stays, and a running node keeps checking it; to see its status: dockchain author claim")
			return ctx.Err()
		}
		if res.Claim, err = recheckClaim(ctx, g, name); err != nil {
			return err
		}
	}
	if g.signing.isProving && res.Claim.Holds { // the registry can become her keeper now
		g.signing.isProving = false
		if err := g.withData(ctx, func(*api.Client) error { return nil }); err != nil {
			return err
		}
	}
	return g.ui.print(claimedView(res))
}

// awaitKeepersProof waits until everybody can read the proof at namespace, which is the user's keeper. A repository that
// was deleted is private at first, and its log cannot be read until then.
func awaitKeepersProof(ctx context.Context, g *global, namespace string) error {
	for told := ""; ; {
		g.ui.startSpinner("waiting for " + namespace)
		claim, err := recheckClaim(ctx, g, namespace)
		if err != nil || claim.Holds || claim.Problem == "" {
			return err
		}
		if claim.Problem != told {
			told = claim.Problem
			g.ui.note("waiting: %s", told)
		}
		if !retry.Sleep(ctx, claimPollInterval) {
			return ctx.Err()
		}
	}
}

func requestClaim(ctx context.Context, g *global, req api.ClaimRequest) (res api.Claimed, err error) {
	err = g.withData(ctx, func(c *api.Client) error {
		if err := g.beforeSigning(ctx, c); err != nil {
			return err
		}
		if res, err = c.Claim(ctx, req); err != nil {
			return fmt.Errorf("claiming %s: %w", req.Name, err)
		}
		r := g.signing.registry
		isPending := res.Claim != nil && !res.Claim.Holds && !res.Unchecked
		g.signing.isProving = isPending && r.namespace == req.Name && !r.isClaimed
		return nil
	})
	return res, err
}

// recheckClaim asks the node to check the proof of name again. It fails if the user has ended the claim meanwhile.
func recheckClaim(ctx context.Context, g *global, name string) (*api.OwnClaim, error) {
	var all []api.OwnClaim
	err := g.withData(ctx, func(c *api.Client) (err error) {
		all, err = c.CheckClaim(ctx, name)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("claiming %s: %w", name, err)
	}
	i := slices.IndexFunc(all, func(c api.OwnClaim) bool { return c.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("claiming %s: the claim was ended meanwhile", name)
	}
	return &all[i], nil
}

func claimedView(res api.Claimed) view {
	c := res.Claim
	if c == nil {
		return statementView(res.Said)
	}
	v := view{value: res, names: []string{c.Name}, lines: []string{c.Name + " names you"}}
	if !c.Holds {
		v.lines = []string{fmt.Sprintf("entry %d claims %s, which does not hold yet: %s", c.Entry, c.Name, c.Problem)}
	} else if c.Registry {
		v.lines = append(v.lines, "it has a registry, so "+c.Name+"/… stay the names of that registry's images")
	}
	return v
}

func runClaims(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		all, err := c.Claims(ctx)
		if err != nil {
			return fmt.Errorf("listing your claims: %w", err)
		}
		v := view{
			value:     all,
			list:      anyList(all),
			header:    []string{"NAME", "NAMES YOU", "CHECKED"},
			emptyHint: "you claim no name; to claim one: dockchain author claim DOMAIN",
		}
		for _, claim := range all {
			checked := "not yet"
			if !claim.Checked.IsZero() {
				checked = claim.Checked.UTC().Format("2006-01-02 15:04 MST")
			}
			v.names, v.rows = append(v.names, claim.Name), append(v.rows, []string{claim.Name, yesNo(claim.Holds), checked})
			if claim.Problem != "" {
				v.lines = append(v.lines, claim.Name+": "+claim.Problem)
			}
		}
		return g.ui.print(v)
	})
}

// nameLines returns one output line for each domain or account that an author has proved to own. The wording is
// neutral, because owning a name does not make an author trustworthy.
func nameLines(names []api.Name) (lines []string) {
	for _, n := range names {
		line := fmt.Sprintf("%s names this author (checked %s)", n.Name, n.Checked.UTC().Format(time.DateOnly))
		if n.LooksLike != "" {
			line += "; it looks like " + n.LooksLike + ", who is somebody else"
		}
		lines = append(lines, line)
	}
	return lines
}

// lookalikeWarnings returns a warning for the first name that resembles the name of someone the user knows, or "".
func lookalikeWarnings(names []api.Name) string {
	for _, n := range names {
		if n.LooksLike != "" {
			return n.Name + " looks like " + n.LooksLike + ", who is somebody else"
		}
	}
	return ""
}
