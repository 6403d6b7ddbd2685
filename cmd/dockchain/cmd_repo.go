package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newRepoCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:   "repo",
		Short: "Manage the repositories of the local registry",
		Long: `Manage the repositories of the local registry, to which you push images with docker push
localhost:5000/me/app:1.0. They are private until you publish them.`,
		Example: `  dockchain repo ls
  dockchain repo set me/app --publish-on-push`,
	}, newRepoListCommand(g), newRepoShowCommand(g), newRepoSetCommand(g), newRepoRemoveCommand(g))
}

func newRepoListCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List the repositories of the local registry",
		Example: `  dockchain repo ls -o name`,
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runRepoList(cmd.Context(), g) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{spinner: true, adoptsCIKey: true})
}

func newRepoShowCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "show NAME",
		Short:   "Show the tags of a repository, and which are unpublished",
		Example: `  dockchain repo show me/app`,
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return runRepoShow(cmd.Context(), g, args[0]) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:        []nameKind{shortAuthor},
		spinner:     true,
		adoptsCIKey: true,
	})
}

func newRepoSetCommand(g *global) command {
	var publish bool
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Change the settings of a repository",
		Long: `Change the settings of a repository, which can be a new one.

With --publish-on-push, the node publishes every tag that is pushed, as dockchain publish does. If
that is not possible at once, the node tries again, also after a restart. dockchain repo show
lists what is waiting, and why. Build caches of BuildKit contain sources, so the node never
publishes them by itself; dockchain publish does.`,
		Example: `  dockchain repo set me/app --publish-on-push
  dockchain repo set me/app --publish-on-push=false`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var set api.RepositorySettings
			if cmd.Flags().Changed("publish-on-push") {
				set.PublishOnPush = &publish
			}
			if set == (api.RepositorySettings{}) {
				return &usageError{err: errors.New("no setting to change: name one, such as --publish-on-push"), command: "dockchain repo set"}
			}
			return runRepoSet(cmd.Context(), g, args[0], set)
		},
	}
	cmd.Flags().BoolVar(&publish, "publish-on-push", false, "publish every tag that is pushed")
	return declare(cmd, inDefaultNetwork, signsLater, traits{
		offersImages: true,
		args:         []nameKind{plainName},
		spinner:      true,
		adoptsCIKey:  true,
	})
}

func newRepoRemoveCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "rm NAME...",
		Aliases: []string{"remove"},
		Short:   "Remove repositories from the local registry",
		Long: `Remove repositories from the local registry. Published images stay available and can be pulled
again. If only some of the repositories exist, the exit code is 3.`,
		Example: `  dockchain repo rm team/app`,
		Args:    cobra.MinimumNArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return runRepoRemove(cmd.Context(), g, args) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:        []nameKind{plainName},
		spinner:     true,
		adoptsCIKey: true,
	})
}

func runRepoList(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		all, err := c.Repos(ctx)
		if err != nil {
			return fmt.Errorf("listing repositories: %w", err)
		}
		return g.ui.print(reposView(all))
	})
}

func runRepoShow(ctx context.Context, g *global, name string) error {
	return g.withData(ctx, func(c *api.Client) error {
		repo, err := c.Repo(ctx, name)
		if err != nil {
			return fmt.Errorf("showing %s: %w", name, withListHint("dockchain repo ls", err))
		}
		return g.ui.print(repoView(g.ui, repo))
	})
}

func runRepoSet(ctx context.Context, g *global, name string, set api.RepositorySettings) error {
	return g.withData(ctx, func(c *api.Client) error {
		if set.PublishOnPush != nil && *set.PublishOnPush {
			if err := g.confirmPublishOnPush(ctx, c, name); err != nil {
				return fmt.Errorf("changing %s: %w", name, err)
			}
		}
		repo, err := c.SetRepo(ctx, name, set)
		if err != nil {
			return fmt.Errorf("changing %s: %w", name, err)
		}
		return g.ui.print(reposView([]api.Repository{repo}))
	})
}

func runRepoRemove(ctx context.Context, g *global, names []string) error {
	return g.withData(ctx, func(c *api.Client) error {
		return g.forEach(names, "removing", func(name string) error { return withListHint("dockchain repo ls", c.RemoveRepo(ctx, name)) })
	})
}

func reposView(all []api.Repository) view {
	v := view{
		value:  all,
		list:   anyList(all),
		header: []string{"NAME", "TAGS", "PUBLISHES", "WAITING"},
		emptyHint: "no repositories yet; to push an image: docker push ADDRESS/me/REPO:TAG, " +
			"with the registry's address from dockchain status",
	}
	for _, r := range all {
		publishes := "by hand"
		if r.PublishOnPush {
			publishes = "on push"
		}
		v.names = append(v.names, r.Name)
		v.rows = append(v.rows, []string{r.Name, strconv.Itoa(r.TagCount), publishes, strconv.Itoa(r.Waiting)})
	}
	return v
}

func repoView(u *ui, r api.Repository) view {
	v := view{value: r, header: []string{"TAG", "DIGEST", "PUSHED", "STATE"}, reason: "STATE"}
	for _, t := range r.Tags {
		pushed := t.Pushed.Format("2006-01-02 15:04")
		if u.isTTY() {
			pushed = u.ago(t.Pushed)
		}
		v.names = append(v.names, r.Name+":"+t.Tag)
		state := ""
		switch {
		case t.Waiting && t.Error != "":
			state = fmt.Sprintf("not published after %s: %s", plural(t.Tries, "attempt"), t.Error)
		case t.Waiting:
			state = "to be published"
		}
		v.rows = append(v.rows, []string{t.Tag, t.Digest, pushed, state})
	}
	return v
}
