package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// createdAuthor is the JSON output of "author create".
type createdAuthor struct {
	Author  string `json:"author"`
	Network string `json:"network"`
	Home    string `json:"home"`
	Work    int    `json:"work"`              // proof of work, in bits
	Existed bool   `json:"existed,omitempty"` // the author already existed
}

// workOptions are the flags that set the proof of work for a new author.
type workOptions struct {
	bits  int
	quota string
}

func (o *workOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().IntVar(&o.bits, "work", 0, "`bits`: proof of work in the first entry, -1 for none (default 18)")
	cmd.Flags().StringVar(&o.quota, "quota", "", "`bytes`: log size that other nodes should accept, such as 64MB; more takes more work")
}

// errQuotaUnreachable means that --quota asks for more log storage on other nodes than they grant for any proof of
// work.
var errQuotaUnreachable = errors.New("no proof of work earns a quota that large")

// workBits returns the proof-of-work bits requested with --work or --quota, or 0 for the default.
func (o *workOptions) workBits() (int, error) {
	if o.quota == "" {
		return o.bits, nil
	}
	if o.bits != 0 {
		return 0, errors.New("--work and --quota set the same thing: use only one of them")
	}
	bytes, err := typed.Size(o.quota)
	if err != nil {
		return 0, fmt.Errorf("--quota: %w", err)
	}
	bits, ok := quota.Config{}.WorkFor(bytes)
	if !ok {
		return 0, fmt.Errorf("--quota %s: %w: at most %s", o.quota, errQuotaUnreachable, units.Bytes(quota.Config{}.WithDefaults().Max.Bytes))
	}
	return bits, nil
}

func newAuthorCreateCommand(g *global) command {
	var network string
	var s multisigFlags
	var work workOptions
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Create your author: its keys and its log",
		Long: `Create your author: its keys, and its log with the first entry. This also creates the data
directory, and needs no node and no network. If there is an author already, the command prints its
id and changes nothing.

The first entry contains a proof of work, which takes a few tenths of a second. Each extra bit
doubles the time, once, and doubles the log size that nodes accept from authors they do not know.
With default settings, they accept 4 MiB for 16 bits, 16 MiB for 18 bits and 256 MiB for 22 bits.
With fewer than 16 bits they reject your log, unless somebody they trust vouches for you.

With --key-of and --threshold, several people are the author, with the key of this directory and
those that others create with dockchain author key. They sign the proposal with dockchain author
sign, and dockchain ledger append starts the log.`,
		Example: `  dockchain author create
  dockchain author create --quota 64MB
  dockchain author create --home ./team --key-of bob.pub --key-of carol.pub \
    --threshold 2 --propose team.proposal
  dockchain author create --home ./second --network lab -o name`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if work.quota != "" && !cmd.Flags().Changed("work") {
				work.bits = 0 // --quota overrides the setting
			}
			if err := g.checkNotPrivateTwin(network); err != nil {
				return err
			}
			if asked, err := s.enabled(cmd); asked || err != nil {
				return g.proposeAuthor(cmd.Context(), s, network, work, err)
			}
			return runAuthorCreate(cmd.Context(), g, network, work)
		},
	}
	s.addFlags(cmd)
	work.addFlags(cmd)
	cmd.Flags().StringVar(&network, "network", "", "`name`: network of the author (default: the data directory's, else public)")
	bindSettings(cmd.Flags(), "network", "work")
	return declare(cmd, onWholeNode, signsNothing, traits{spinner: true})
}

// checkNotPrivateTwin returns an error if a new data directory would join an open network that has the name of the
// private one in the command's invitation.
func (g *global) checkNotPrivateTwin(network string) error {
	if err := g.useUserHome(); err != nil {
		return err
	}
	s, ok := g.invitationSign()
	if !ok || network == "" || s.Network != networkName(network) || !datadir.IsNew(g.home) {
		return nil
	}
	return &nameError{
		&usageError{err: fmt.Errorf("%s, but this author would be in an open network of that name", s.Text)},
		"for the private network, use dockchain network join, which creates your author; " +
			"for the open one, remove the invitation",
	}
}

func runAuthorCreate(ctx context.Context, g *global, network string, work workOptions) error {
	if err := g.useUserHome(); err != nil {
		return err
	}
	cfg := node.DefaultConfig()
	cfg.Home, cfg.Network = g.home, network
	var err error
	if cfg.WorkBits, err = work.workBits(); err != nil {
		return &usageError{err: err, command: "dockchain author create"}
	}
	if err := cfg.Validate(); err != nil {
		return &usageError{err: err, command: "dockchain author create"}
	}
	created := createdAuthor{Existed: cfg.HasAuthor()}
	if err := os.MkdirAll(g.home, 0o700); err != nil {
		return fmt.Errorf("creating the data directory: %w", err)
	}
	return g.withDataOf(ctx, network, cfg.WorkBits, func(c *api.Client) error {
		s, err := c.Status(ctx)
		if err == nil && network != "" && network != s.Network {
			err = fmt.Errorf("%w: %s belongs to the network %q, not %q", datadir.ErrOtherNetwork, s.Home, s.Network, network)
		}
		if err != nil {
			return fmt.Errorf("creating the author: %w", err)
		}
		a, err := c.Author(ctx, s.Author)
		if err != nil {
			return fmt.Errorf("showing the author: %w", err)
		}
		if !created.Existed {
			if _, err := g.announceAudience(ctx, c); err != nil {
				return err
			}
		}
		created.Work = a.Work
		created.Author, created.Network, created.Home = s.Author, s.Network, s.Home
		return g.ui.print(createdView(created))
	})
}

// proposeAuthor writes the first log entry of a multi-signature author to the --propose file, for the other key
// holders to sign. If err is not nil, it returns that error and writes nothing.
func (g *global) proposeAuthor(ctx context.Context, s multisigFlags, network string, work workOptions, err error) error {
	if err := errors.Join(err, g.useUserHome()); err != nil {
		return err
	}
	holders, err := s.holders()
	if err != nil {
		return err
	}
	cfg := node.DefaultConfig()
	cfg.Home, cfg.Network = g.home, network
	if cfg.WorkBits, err = work.workBits(); err == nil {
		err = cfg.Validate()
	}
	if err != nil {
		return &usageError{err: err, command: "dockchain author create"}
	}
	proposal, err := cfg.ProposeAuthor(ctx, s.threshold, holders)
	if err != nil {
		return fmt.Errorf("proposing the author: %w", err)
	}
	return g.saveProposal(s.proposeFlag, api.Said{
		Type: "inception", What: fmt.Sprintf("an author whose entries need %d of %d keys", s.threshold, len(holders)+1), Proposal: proposal,
	})
}

func createdView(c createdAuthor) view {
	line := "made " + c.Author
	if c.Existed {
		line = c.Author + " was made already"
	}
	v := view{value: c, names: []string{c.Author}, lines: []string{line}}
	v.rows = [][]string{{"author", c.Author}, {"network", c.Network}, {"home", c.Home}, {"work", plural(c.Work, "bit")}}
	return v
}
