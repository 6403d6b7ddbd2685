package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

type newsOptions struct {
	since        string
	follow       bool
	mute, unmute []string
}

func newNewsCommand(g *global) command {
	var o newsOptions
	cmd := &cobra.Command{
		Use:   "news",
		Short: "Show news of the images that you have",
		Long: `Show news of the images that you have: releases that their authors revoked, authors whose log is
frozen, newer versions, and tags that now point to another image. Each line suggests a command.

This is about images that run here (if the node was started with --watch-docker), are in the local
Docker, are pinned, or were fetched or pulled in the last 30 days. --mute leaves a repository out.
While a revoked image runs, dockchain doctor fails even if its repository is muted.

With --follow the command prints news as it comes, until you press Ctrl-C. The node can also send it to
a chat, a phone or a mail gateway: see dockchain help notifications.`,
		Example: `  dockchain news
  dockchain news --mute alice/app
  dockchain news --unmute alice/app
  dockchain news --since 24h -o json
  dockchain news --follow -o jsonl`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runNews(cmd.Context(), g, o) },
	}
	f := cmd.Flags()
	f.StringVar(&o.since, "since", "", "`time`: earliest news, such as yesterday or 24h")
	f.BoolVarP(&o.follow, "follow", "f", false, "keep printing news as it comes")
	f.StringArrayVar(&o.mute, "mute", nil, "`name`: repository to leave out, such as alice/app; repeatable")
	f.StringArrayVar(&o.unmute, "unmute", nil, "`name`: muted repository to include again; repeatable")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{nameFlags: []string{"mute", "unmute"}})
}

func runNews(ctx context.Context, g *global, o newsOptions) error {
	since, err := parseTime(o.since, g.ui.now())
	if err != nil {
		return &usageError{err: fmt.Errorf("--since: %w", err), command: "dockchain news"}
	}
	req := api.NewsRequest{Since: since}
	if o.follow {
		return g.withNode(ctx, func(c *api.Client) error {
			if err := g.muteNews(ctx, c, o); err != nil {
				return err
			}
			return followNews(ctx, g, c, req)
		})
	}
	return g.withData(ctx, func(c *api.Client) error {
		if err := g.muteNews(ctx, c, o); err != nil || len(o.mute)+len(o.unmute) > 0 {
			return err
		}
		list, err := c.News(ctx, req)
		if err != nil {
			return fmt.Errorf("reading the news: %w", err)
		}
		v := newsView(list)
		if s, err := c.Status(ctx); err == nil && s.Talk != nil {
			if v.emptyHint, v.lines = "", append(v.lines, talkStatusLine(s.Talk)); v.tty != nil {
				v.tty = append(v.tty, ttyLine{tonePlain, "", talkStatusLine(s.Talk)})
			}
		}
		return g.ui.print(v)
	})
}

// muteNews applies the --mute and --unmute flags.
func (g *global) muteNews(ctx context.Context, c *api.Client, o newsOptions) error {
	if err := g.forEach(o.mute, "muting", func(name string) error { return c.MuteNews(ctx, name, true) }); err != nil {
		return err
	}
	return g.forEach(o.unmute, "unmuting", func(name string) error { return c.MuteNews(ctx, name, false) })
}

// followNews prints the current news, and then new items until ctx ends. It survives node restarts.
func followNews(ctx context.Context, g *global, c *api.Client, req api.NewsRequest) error {
	for first := true; ; first = false {
		var list api.NewsList
		err := g.retryAfterRestart(ctx, c, func() (err error) {
			list, err = c.News(ctx, req)
			return err
		})
		if err != nil {
			return fmt.Errorf("following the news: %w", err)
		}
		list.Muted = nil
		if err := g.ui.printMore(newsView(list), first); err != nil {
			return err
		}
		req.From, req.Wait = list.Next, longPollTimeout
	}
}

// newsView lists the unread news items.
func newsView(list api.NewsList) view {
	list.News = slices.DeleteFunc(list.News, func(i api.NewsItem) bool { return i.Read })
	v := view{value: list, list: anyList(list.News), emptyHint: "no news of the images that you have"}
	for _, i := range list.News {
		kind, ref := i.Kind, i.Ref
		switch i.Kind {
		case api.NewsNewer:
			ref = i.Newer
		case api.NewsMoved:
			kind = "rebuilt"
		}
		t := tonePlain
		if i.Kind == api.NewsRevoked || i.Kind == api.NewsFrozen {
			t = toneError
		}
		v.tty = append(v.tty, ttyLine{t, kind, "  " + shortIDs(ref) + "  " + i.Text}) // the command gets its own line, for copying
		if i.Command != "" {
			v.tty = append(v.tty, ttyLine{tonePlain, "", "  " + i.Command})
		}
		v.names = append(v.names, i.Ref)
		v.rows = append(v.rows, []string{kind, ref, i.Text, i.Command})
	}
	if len(v.rows) > 0 {
		v.header = []string{"WHAT", "IMAGE", "WHY", "COMMAND"}
	}
	if len(list.Muted) > 0 {
		v.lines = []string{"muted: " + strings.Join(list.Muted, ", ")}
		if v.tty != nil {
			v.tty = append(v.tty, ttyLine{tonePlain, "", v.lines[0]})
		}
	}
	return v
}

// newsStatusLine summarizes the news counts for the status command, or returns "" if there is no news.
func newsStatusLine(c *api.NewsCounts) string {
	if c == nil {
		return ""
	}
	if n := max(c.Running[api.NewsRevoked], len(c.RevokedRunning)); n > 0 {
		verb, command := "were", "news"
		if n == 1 {
			verb = "was"
		}
		if n > c.Running[api.NewsRevoked] { // only doctor lists all of them
			command = "doctor"
		}
		return plural(n, "image") + " that you run " + verb + " revoked: dockchain " + command
	}
	var parts []string
	for _, k := range []struct{ kind, text string }{
		{api.NewsRevoked, "revoked"},
		{api.NewsFrozen, "by frozen authors"},
		{api.NewsNewer, "with a newer version"},
		{api.NewsMoved, "rebuilt"},
	} {
		if n := c.Kinds[k.kind]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, k.text))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, ", ") + ": dockchain news"
}

// newsConfig holds the keys of the table [news] that have no flag.
type newsConfig struct {
	Endpoints []journalEndpointConfig `toml:"endpoints"`
}

// newsEndpointsHelp returns the section of "dockchain help notifications" about [[news.endpoints]].
func newsEndpointsHelp() string {
	return `News of your images (dockchain news) can be sent, too, each item once. [[news.endpoints]] takes the keys
of [[journal.endpoints]], and one more format, text: a plain line for each item, for ntfy, a chat or a
mail gateway:

  [[news.endpoints]]
  name = "phone"
  url = "https://ntfy.example/images"
  format = "text"

`
}
