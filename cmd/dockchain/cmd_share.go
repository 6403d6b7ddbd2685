package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/upstream"
)

type shareOptions struct {
	follow       bool
	platform     platformFlag
	allPlatforms bool
	yes          bool
	fromPrivate  fromPrivateFlag
	proposeFlag
}

func newShareCommand(g *global) command {
	var o shareOptions
	cmd := &cobra.Command{
		Use:   "share [NAME...]",
		Short: "Share images of other registries, or list them",
		Long: `Share images of other registries with everybody. The node fetches the image, records in your log
which image its tag is today, and offers it from then on. Others can get it by name or magnet
link, even while its registry is offline. Without NAME, the command lists what you share.

NAME is HOST/REPO[:TAG], or a short name as in docker: postgres:17 is
docker.io/library/postgres:17. You share the platform of the node's machine, another one with
--platform, or all with --all-platforms. With --follow, the node checks the tag every 6 hours and
shares new versions. It offers the previous version for another 30 days if there is room.

Sharing is public, for good: others see the name, the day, your author id and your node's
addresses. It records what a tag pointed to. It does not vouch for the image. Images that need a
password cannot be shared. Check that the image's licences allow you to distribute it. Nothing
else that you pull becomes public.

The command asks before the first share, and each time for a registry in a private network. If the
node also has a private network, it asks on a terminal before every public share. --yes skips the
questions. If only some images were shared, the exit code is 3.`,
		Example: `  dockchain share postgres:17
  dockchain share docker.io/library/redis:7 quay.io/prometheus/prometheus:v3.0.0 --follow --yes
  dockchain share debian:12 --platform linux/arm64
  dockchain share`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return runShareList(cmd.Context(), g)
			}
			return runShare(cmd.Context(), g, o, args)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.follow, "follow", false, "also share later versions of the tag")
	f.Var(&o.platform, "platform", "`os/arch[/variant]`: platform to share (default: that of the node's machine)")
	f.BoolVar(&o.allPlatforms, "all-platforms", false, "share all platforms of the image")
	f.BoolVar(&o.yes, "yes", false, "skip the questions")
	o.fromPrivate.addTo(f)
	o.addFlag(cmd)
	addLayersFlag(cmd, g)
	cmd.MarkFlagsMutuallyExclusive("platform", "all-platforms")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		offersImages:  true,
		args:          []nameKind{plainName},
		check:         checkSoleImage,
		complete:      offerHubImages,
		leavesContent: always,
	})
}

func newUnshareCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "unshare NAME...",
		Short: "Stop sharing images of other registries",
		Long: `Stop sharing images of other registries, and stop following their tags. Your log still shows that
you shared them; to warn others about an image, use dockchain revoke DIGEST. The files stay until
their space is needed. Pinned images are still offered to others.`,
		Example: `  dockchain unshare postgres:17`,
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.withData(cmd.Context(), func(c *api.Client) error { return runUnshare(cmd.Context(), g, c, args) })
		},
	}
	return declare(cmd, inDefaultNetwork, usesKeeper, traits{
		args:     []nameKind{plainName},
		check:    checkSoleImage,
		complete: offerHubImages,
		spinner:  true,
	})
}

func runUnshare(ctx context.Context, g *global, c *api.Client, names []string) error {
	if err := g.beforeSigning(ctx, c); err != nil {
		return err
	}
	before, err := c.Shares(ctx)
	if err != nil {
		return fmt.Errorf("listing your shared images: %w", err)
	}
	err = g.forEach(names, "unsharing", func(name string) error { return withListHint("dockchain share", c.Unshare(ctx, name)) })
	left, lerr := c.Shares(ctx)
	pins, perr := c.Pins(ctx)
	if lerr != nil || perr != nil {
		return errors.Join(err, lerr, perr)
	}
	for _, s := range before {
		if slices.ContainsFunc(left, func(l api.SharedImage) bool { return l.Name == s.Name }) {
			continue
		}
		for _, p := range pins.Pins {
			if p.Digest == s.Digest || (p.Infohash != "" && strings.Contains(s.Magnet, p.Infohash)) {
				g.ui.note("%s is also pinned, so others can still get it; to change that: dockchain unpin %s",
					s.Name, p.Digest)
			}
		}
	}
	return err
}

func runShare(ctx context.Context, g *global, o shareOptions, names []string) error {
	if err := o.fromPrivate.checkArgs(names); err != nil {
		return &usageError{err: err, command: "dockchain share"}
	}
	if o.file != "" && len(names) > 1 {
		return &usageError{err: errors.New("--propose needs a single name, because each proposal is a file of its own"), command: "dockchain share"}
	}
	g.warnDroppedPlatforms(o.platform)
	return g.withNode(ctx, func(c *api.Client) error {
		a, c, err := g.announceOffer(ctx, c, audiencerule.Offer{Shares: names})
		if err != nil {
			return err
		}
		if err := o.confirm(ctx, g, c, a, names); err != nil {
			return err
		}
		shared := []api.SharedImage{}
		err = g.forEach(names, "sharing", func(name string) error {
			show, stop := g.ui.progress()
			s, err := c.Share(ctx, api.ShareRequest{
				Name: name, Follow: o.follow, Platform: o.platform.value, AllPlatforms: o.allPlatforms,
				FromPrivate: o.fromPrivate.all, PrivateLayers: o.fromPrivate.String(), Way: o.mode(),
			}, show)
			stop()
			if s.Proposal != "" {
				return g.saveProposal(o.proposeFlag, api.Said{Type: "attest", What: s.Name + " is " + s.Digest, Entry: s.Entry, Proposal: s.Proposal})
			}
			if err == nil {
				shared = append(shared, s)
			}
			return err
		})
		if len(shared) > 0 {
			err = errors.Join(err, g.ui.print(sharedView(shared)))
			g.warnOfClosedLink(ctx, c, shared[0].Magnet)
		}
		return err
	})
}

// confirm explains what "dockchain share" makes public, and asks the user to agree. It explains this the first time
// that the user shares an image, and whenever an image comes from an internal registry.
func (o *shareOptions) confirm(ctx context.Context, g *global, c *api.Client, a audience, names []string) error {
	if o.yes {
		return nil
	}
	before, err := hasLogEntry(ctx, c, func(e api.LogEntry) bool { return e.Type == "attest" && strings.HasPrefix(e.About, "shares ") })
	inner := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !upstream.HasInnerName(name) })
	if err != nil {
		return err
	}
	if before && len(inner) == 0 {
		return g.askAudience(a, o.mode())
	}
	s, err := c.Status(ctx)
	if err != nil {
		return err
	}
	g.ui.note("%s will see:", a.subject())
	g.ui.note("  %s, and which image it is today", strings.Join(names, ", "))
	g.ui.note("  your author id, %s", s.Author)
	g.ui.note("  the addresses of this node, as long as you share")
	g.ui.note("Your log keeps this for good. dockchain unshare only stops others from getting the image from you.")
	if len(inner) > 0 && s.Private == nil {
		g.ui.note("The registry of %s is not open to everybody, but the shared image will be.", strings.Join(inner, ", "))
	}
	g.ui.note("Check that the image's licences allow you to share it.")
	return confirmShare("Share it?", "dockchain share")
}

// confirmShare prompts on the terminal, and returns a "nothing was shared" error unless the user agrees. command is
// the command's name, for the usage hint if there is no terminal.
func confirmShare(question, command string) error {
	return confirm(question, "nothing was shared", command)
}

// confirm asks a yes/no question on the terminal and returns nil for yes. Otherwise it returns an error with the text
// of the parameter called nothing, such as "nothing was shared". Without a terminal, it returns a usage error for the
// named command that suggests --yes.
func confirm(question, nothing, command string) error {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return &usageError{err: errors.New(nothing + ": confirm with --yes"), command: command}
	}
	defer tty.Close()
	if !promptYesNo(tty, question) {
		return errors.New(nothing)
	}
	return nil
}

func promptYesNo(tty *os.File, question string) bool {
	fmt.Fprint(tty, question+" [y/N] ")
	answer, err := bufio.NewReader(tty).ReadString('\n')
	word := strings.ToLower(typed.Word(answer))
	return err == nil && (word == "y" || word == "yes")
}

func runShareList(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		all, err := c.Shares(ctx)
		if err != nil {
			return fmt.Errorf("listing your shared images: %w", err)
		}
		return g.ui.print(sharesView(all))
	})
}

func sharedView(all []api.SharedImage) view {
	v := view{value: all, list: anyList(all)}
	for _, s := range all {
		done := "shared"
		if s.Existed {
			done = "already shared"
		}
		v.names = append(v.names, s.Name)
		v.lines = append(v.lines, fmt.Sprintf("%s %s  %s  %s, %s", done, s.Name, s.Digest, platformOf(s), units.Bytes(s.Size)), s.Magnet)
		v.lines = append(v.lines, foreignLines(s.Foreign)...)
	}
	return v
}

func sharesView(all []api.SharedImage) view {
	v := view{value: all, list: anyList(all), header: []string{"NAME", "PLATFORM", "SIZE", "SINCE", "FOLLOWED", "DIGEST"}}
	v.emptyHint = "no shared images; to share an image of another registry: dockchain share NAME"
	for _, s := range all {
		followed := "no"
		if s.Follow {
			followed = "yes"
		}
		v.names = append(v.names, s.Name)
		v.rows = append(v.rows, []string{s.Name, platformOf(s), units.Bytes(s.Size), s.Since.Format(time.DateOnly), followed, s.Digest})
		switch {
		case s.Failed != "":
			v.lines = append(v.lines, s.Name+": the tag's new image is not shared: "+s.Failed)
		case !s.Given:
			v.lines = append(v.lines, s.Name+": parts of it are missing on this disk; share it again")
		}
	}
	return v
}

func platformOf(s api.SharedImage) string {
	if s.Platform == "" {
		return "all platforms"
	}
	return s.Platform
}
