package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
)

func newAliasCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:   "alias",
		Short: "Give authors short names",
		Long: `Give authors short names. An author's id cannot be imitated, but it is long. A short name exists
only on your node; there is no central registry of names.`,
		Example: `  dockchain alias add alice bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku
  dockchain fetch alice/debian:12`,
	}, newAliasAddCommand(g), newAliasListCommand(g), newAliasRemoveCommand(g))
}

func newAliasAddCommand(g *global) command {
	force := false
	cmd := &cobra.Command{
		Use:   "add NAME [AUTHOR]",
		Short: "Give an author a short name",
		Long: `Give an author a short name. From then on, NAME/... means the images of that author.

AUTHOR is an id, or a domain or account that the author claims, whose host is asked now. Leave it
out if NAME is that domain. This also accepts the new owner of a name that has changed hands.

This hides repositories of that name that were pushed to this node's registry, and registries of
that name. Names that would hide something are rejected unless you add --force. To get back what a
name hides, remove it with dockchain alias rm NAME.`,
		Example: `  dockchain alias add alice bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku
  dockchain alias add alice github.com/alice
  dockchain alias add alice.example`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 && strings.Contains(args[0], ".") {
				return nil
			}
			return cobra.ExactArgs(2)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				domain, err := nameproof.Parse(args[0])
				if err == nil && nameproof.KindOf(domain) != nameproof.Domain {
					err = fmt.Errorf("only a domain can be a short name; choose one: dockchain alias add NAME %s", domain)
				}
				if err != nil {
					return &usageError{err: err, command: cmd.CommandPath()}
				}
				args = []string{domain, domain}
			}
			return runAliasAdd(cmd.Context(), g, api.Alias{Name: typed.Word(args[0]), Author: strings.ToLower(typed.Word(args[1])), Force: force})
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "allow a name that already means something else here")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:    []nameKind{plainName, shortAuthor},
		ids:     idLookup{args: laterArgs},
		spinner: true,
	})
}

func newAliasListCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List your short names for authors",
		Example: `  dockchain alias ls -o json`,
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runAliasList(cmd.Context(), g) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{spinner: true})
}

func newAliasRemoveCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "rm NAME...",
		Aliases: []string{"remove"},
		Short:   "Remove short names",
		Long: `Remove short names. If only some of them exist, the exit code is 3.

For a domain or an account that no longer names its author, the node forgets whom it meant. It does
the same for a domain that has begun to run a registry, so that the name then means that registry.`,
		Example: `  dockchain alias rm alice`,
		Args:    cobra.MinimumNArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return runAliasRemove(cmd.Context(), g, args) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{args: []nameKind{plainName}, spinner: true})
}

func runAliasAdd(ctx context.Context, g *global, a api.Alias) error {
	return g.withData(ctx, func(c *api.Client) error {
		if err := c.SetAlias(ctx, a); err != nil {
			return fmt.Errorf("naming %s: %w", a.Author, err)
		}
		if a.Force = false; strings.Contains(a.Author, ".") {
			named, err := c.Author(ctx, a.Name)
			if err != nil {
				return fmt.Errorf("naming %s: %w", a.Author, err)
			}
			a.Author = named.Author
		}
		return g.ui.print(aliasView(a))
	})
}

func runAliasList(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		aliases, err := c.Aliases(ctx)
		if err != nil {
			return fmt.Errorf("listing names: %w", err)
		}
		return g.ui.print(aliasesView(aliases))
	})
}

func runAliasRemove(ctx context.Context, g *global, names []string) error {
	return g.withData(ctx, func(c *api.Client) error {
		return g.forEach(names, "removing", func(name string) error { return withListHint("dockchain alias ls", c.RemoveAlias(ctx, name)) })
	})
}

func aliasView(a api.Alias) view {
	return view{value: a, names: []string{a.Name}, lines: []string{a.Name + "  " + a.Author}}
}

func aliasesView(aliases []api.Alias) view {
	v := view{
		value:     aliases,
		list:      anyList(aliases),
		header:    []string{"NAME", "AUTHOR"},
		emptyHint: "no author has a short name yet; to add one: dockchain alias add NAME AUTHOR-ID",
	}
	for _, a := range aliases {
		v.names = append(v.names, a.Name)
		v.rows = append(v.rows, []string{a.Name, a.Author})
	}
	return v
}
