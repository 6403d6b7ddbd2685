package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
)

func newTrustCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "trust",
		Short: "Manage people you trust and signatures images need",
		Long: `Manage the people you trust, and the signatures that images need. Without a subcommand, both are
listed.

People have keys: author ids, OpenPGP keys and public keys of cosign. A rule says how many of them
must have signed an image. The node checks your rules on every pull, fetch and verify. Images that
you published or pushed yourself are exempt. Without rules, no signatures are needed.

Everything is stored in trust.toml in the data directory. You can edit this file and copy it to
other machines:

  [[person]]
  name = "bob"
  keys = ["bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"]

  [[rule]]
  images = "quay.io/org/*"
  signatures = 1
  of = ["bob"]`,
		Example: `  dockchain trust add alice alice.asc bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku
  dockchain trust add bob cosign.pub
  dockchain trust require 2 'quay.io/org/*' --of alice,bob,carol
  dockchain trust`,
		Args: cobra.NoArgs,
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return runTrust(cmd.Context(), g, "reading the people you trust", (*api.Client).Trusted)
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{spinner: true, adoptsCIKey: true}).with(
		newTrustAddCommand(g),
		newTrustRemoveCommand(g),
		newTrustRequireCommand(g),
		newTrustUnrequireCommand(g),
	)
}

func newTrustAddCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "add NAME [KEY...]",
		Short: "Trust a person by their keys",
		Long: `Trust a person by their keys. KEY is an author id, or a file with public keys of OpenPGP, armored
or not, or of cosign; - is standard input. New keys are added to the person's keys, and a renewed
key replaces the old one. Without KEY, the command uses the author to whom you gave this short
name (dockchain alias), or asks the domain NAME for its author. A person counts once, however many
of their keys sign.`,
		Example: `  dockchain trust add alice alice.asc bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku
  dockchain trust add bob - < cosign.pub
  dockchain trust add carol.example`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			req := api.TrustRequest{Name: args[0]}
			for _, arg := range args[1:] {
				keys, err := g.keysFor(cmd, arg)
				if err != nil {
					return fmt.Errorf("reading %s: %w", shorten(arg, 80), err)
				}
				req.Keys = append(req.Keys, keys...)
			}
			return runTrustAdd(cmd.Context(), g, req)
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:        []nameKind{plainName, shortAuthor},
		complete:    offerFiles,
		ids:         idLookup{args: laterArgs},
		spinner:     true,
		adoptsCIKey: true,
	})
}

// keysFor returns the keys for an argument of "trust add", in text form. arg is a key file, an author id or an alias.
func (g *global) keysFor(cmd *cobra.Command, arg string) ([]string, error) {
	if err := rejectKeyURI(arg); err != nil {
		return nil, err
	}
	text, err := loadFile(cmd.InOrStdin(), expandTilde(arg), api.MaxTrustFile)
	if errors.Is(err, fs.ErrNotExist) && !strings.ContainsAny(arg, "/\\") {
		if _, err := people.ReadKeys([]byte(arg)); err == nil || (people.CheckName(strings.ToLower(typed.Word(arg))) == nil && !strings.Contains(arg, ".")) {
			return []string{arg}, nil // an id, or a name that the node knows
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &nameError{err, "check the path of the key file; for a name that an author has claimed, " +
			"run dockchain alias add NAME HOST/NAMESPACE, and then dockchain trust add NAME"}
	}
	if err != nil {
		return nil, err
	}
	keys, err := people.ReadKeys(text)
	all := make([]string, len(keys))
	for i, k := range keys {
		all[i] = k.Text()
	}
	return all, filetype.Explain(text, err)
}

// rejectKeyURI returns an error if arg is a URL or a cosign key URI (KMS, PKCS#11). The error explains how to get a
// key file instead.
func rejectKeyURI(arg string) error {
	scheme, _, is := strings.Cut(typed.Word(arg), "://")
	switch {
	case !is && !strings.HasPrefix(arg, "pkcs11:"):
		return nil
	case strings.EqualFold(scheme, "http"), strings.EqualFold(scheme, "https"):
		return fmt.Errorf("%w: it is a web address; download the file, compare it with what its owner says, and name the file", api.ErrBadKey)
	}
	return fmt.Errorf("%w: it says where the key is; write it to a file with cosign public-key --key %s > "+
		"cosign.pub, and name that file", api.ErrBadKey, shorten(arg, 80))
}

// maxKeyBatchBytes is the size at which "trust add" splits keys into another API request.
const maxKeyBatchBytes = api.MaxBody / 4

func runTrustAdd(ctx context.Context, g *global, req api.TrustRequest) error {
	return runTrust(ctx, g, "trusting "+req.Name, func(c *api.Client, ctx context.Context) (api.TrustStatus, error) {
		for size, from := 0, 0; ; size = 0 {
			to := from
			for to < len(req.Keys) && (to == from || size < maxKeyBatchBytes) {
				size += len(req.Keys[to])
				to++
			}
			s, err := c.Trust(ctx, api.TrustRequest{Name: req.Name, Keys: req.Keys[from:to]})
			if from = to; err != nil || to == len(req.Keys) {
				return s, err
			}
		}
	})
}

func newTrustRemoveCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "rm NAME [KEY...]",
		Aliases: []string{"remove"},
		Short:   "Stop trusting a person, or some of their keys",
		Long: `Stop trusting a person, or only some of their keys. KEY is a key as listed by dockchain trust. If
a rule could not be met without this person, the person stays until you change the rule.`,
		Example: `  dockchain trust rm bob
  dockchain trust rm alice 6FD2ECE3`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runTrust(cmd.Context(), g, "removing "+args[0], func(c *api.Client, ctx context.Context) (api.TrustStatus, error) {
				return c.Distrust(ctx, args[0], args[1:]...)
			})
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:        []nameKind{plainName, shortAuthor},
		complete:    offerFiles,
		spinner:     true,
		adoptsCIKey: true,
	})
}

func newTrustRequireCommand(g *global) command {
	var of []string
	var role string
	cmd := &cobra.Command{
		Use:   "require NUMBER IMAGES",
		Short: "Require signatures for images",
		Long: `Require signatures for images, by NUMBER of the people named with --of, or of all people you
trust. IMAGES is a name, or a prefix with /* for all names below it. The longest match decides,
and 0 requires no signatures. debian means docker.io/library/debian, and alice/* all images of an
author. The publisher of an image counts as one who signed it.

With --as, only signatures with that role count, and none of the publisher. Such a rule applies
in addition to those without a role, or with another one.

Rules bind only clients that have no other source than the node (dockchain setup --strict). The
command names the installed clients that have one.`,
		Example: `  dockchain trust require 2 'quay.io/org/*' --of alice,bob,carol
  dockchain trust require 1 debian
  dockchain trust require 2 'alice/*' --of bob,carol,dave --as rebuilt
  dockchain trust require 0 'quay.io/org/nightly/*'`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(typed.Word(args[0]))
			if err != nil || n < 0 {
				return &usageError{err: fmt.Errorf("%s: want the number of signatures first", shorten(args[0], 80)), command: cmd.CommandPath()}
			}
			r := api.TrustRule{Images: args[1], Signatures: n, As: role}
			for _, names := range of {
				r.Of = append(r.Of, typed.List(strings.ToLower(names))...)
			}
			doing := "requiring signatures for " + shorten(args[1], 80)
			return runTrust(cmd.Context(), g, doing, func(c *api.Client, ctx context.Context) (api.TrustStatus, error) {
				s, err := c.Require(ctx, r)
				if err == nil && n > 0 && slices.ContainsFunc(s.Rules, doctor.CanBypass) {
					for _, b := range g.bypasses(ctx, c) {
						g.ui.note("your rules do not bind %s: %s. Fix: %s", b.Client, b.Cause, b.Fix)
					}
				}
				return s, err
			})
		},
	}
	cmd.Flags().StringArrayVar(&of, "of", nil, "`names`: people whose signatures count, separated by commas")
	cmd.Flags().StringVar(&role, "as", "", "`role`: count only signatures with this role, such as rebuilt")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:         []nameKind{plainName, shortAuthor},
		notesDefault: g.noteRuleNetwork,
		spinner:      true,
		adoptsCIKey:  true,
	})
}

func newTrustUnrequireCommand(g *global) command {
	var role string
	cmd := &cobra.Command{
		Use:     "unrequire IMAGES",
		Short:   "Remove a signature rule",
		Long:    "Remove the signature rule for some images. A more general rule may then apply to them.",
		Example: `  dockchain trust unrequire 'quay.io/org/*'`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runTrust(cmd.Context(), g, "removing the rule", func(c *api.Client, ctx context.Context) (api.TrustStatus, error) {
				return c.UnrequireAs(ctx, args[0], role)
			})
		},
	}
	cmd.Flags().StringVar(&role, "as", "", "`role`: remove the rule that asks for this role")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:        []nameKind{shortAuthor},
		spinner:     true,
		adoptsCIKey: true,
	})
}

// runTrust calls do, which reads or changes the trust settings, and prints the resulting trusted people and rules. The
// doing argument names the action and prefixes errors.
func runTrust(ctx context.Context, g *global, doing string, do func(*api.Client, context.Context) (api.TrustStatus, error)) error {
	return g.withData(ctx, func(c *api.Client) error {
		s, err := do(c, ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", doing, err)
		}
		for _, note := range s.Notes {
			g.ui.note("%s", note)
		}
		if s.Problem != "" {
			g.ui.note("the file has an error, so its last valid version is in force: %s", s.Problem)
		}
		return g.ui.print(trustView(s))
	})
}

func trustView(s api.TrustStatus) view {
	v := view{
		value:  s,
		header: []string{"WHO", "KEY", "STATE", "NAMES"},
		reason: "STATE",
		emptyHint: "you trust nobody yet, and images need no signatures; to trust somebody: " +
			"dockchain trust add NAME KEY",
	}
	if len(s.Rules) > 0 {
		v.emptyHint = "you trust nobody yet; to trust somebody: dockchain trust add NAME KEY"
	}
	for _, p := range s.People {
		v.names = append(v.names, p.Name)
		for _, k := range p.Keys {
			state := "good"
			if k.Fault != "" {
				state = k.Fault
			}
			v.rows = append(v.rows, []string{p.Name, k.ID, state, strings.Join(k.Names, ", ")})
		}
	}
	rules := slices.Clone(s.Rules)
	slices.SortFunc(rules, func(a, b api.TrustRule) int { return strings.Compare(a.Images, b.Images) })
	if len(rules) > 0 {
		v.lines = append(v.lines, "")
	}
	for _, r := range rules {
		of := "anybody above"
		if len(r.Of) > 0 {
			of = strings.Join(r.Of, ", ")
		}
		text := fmt.Sprintf("%s needs %s of %s", r.Images, plural(r.Signatures, "signature"), of)
		if r.Signatures == 0 {
			text = r.Images + " needs no signature"
		}
		if r.As != "" {
			text += ", as " + r.As
		}
		v.lines = append(v.lines, text)
	}
	return v
}
