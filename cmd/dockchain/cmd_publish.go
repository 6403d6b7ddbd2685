package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

type publishOptions struct {
	as          []string
	title       string
	description string
	labels      []string
	platform    platformFlag
	insecure    bool
	readme      string
	fromPrivate fromPrivateFlag
	proposeFlag
}

func newPublishCommand(g *global) command {
	var o publishOptions
	cmd := &cobra.Command{
		Use:        "publish SOURCE",
		SuggestFor: []string{"push", "upload", "release"},
		Short:      "Sign an image and offer it to everybody",
		Long: `Sign an image under your author's name, announce it, and serve it to everybody.

SOURCE is one of
  NAME[:TAG]                     an image in Docker
  docker-daemon:NAME[:TAG]       an image in Docker, if the name could mean something else
  oci:DIR[:NAME]                 an OCI image layout
  oci-archive:FILE[:NAME]        an OCI image layout in a tar file
  docker-archive:FILE[:NAME]     an archive of docker save, compressed or not
  -                              such an archive from a pipe: docker save NAME | dockchain publish -
  docker://HOST/REPO[:TAG]       an image in a registry
  blobs:DIGEST                   an image that is already on this node
  me/NAME[:TAG]                  an image pushed to this node, else one in Docker, else your release
  me/NAME@DIGEST                 your release of that image
  sample:                        an image of this program, to try things out

If a file or directory has several images, NAME chooses one, as REPO:TAG; @0 is the first. The
command reads files with your permissions, not the node's.

Repeat --as for up to 32 names. They are signed together or not at all, and each has its own link.

On the public network, everybody can see what you publish, for good. With --as NETWORK/me/NAME:TAG,
--network NETWORK or the setting default_network, only the members of that private network can.

The command names its audience on standard error. On a terminal it asks before your first public
release, and before every one if the node has a private network. --yes skips the question. It
refuses an open network if a variable, a setting, an invitation or the image's name points to
another one. --network NAME says which you mean.

Only this node has the image until another one fetches it. A keeper is a node that follows you,
or a namespace of a registry that you have claimed. With --keeper or that setting, the command needs
no running node, and succeeds only once the keeper has everything. Machines that name the same node
can sign at the same time. See also author ci-key.`,
		Example: `  dockchain publish debian:12 --as me/debian:12
  dockchain publish me/app:1.0
  dockchain publish app.tar --as me/app:1.2.3 --as me/app:1.2 --as me/app:latest
  dockchain publish me/app:rc --as me/app:stable
  dockchain publish oci:./layout --as me/tools/app:1.0 --title "My app" --label team=blue
  dockchain publish docker://ghcr.io/org/app:1.0 --platform linux/arm64
  dockchain publish me/app:1.0 --readme README.md
  dockchain publish app.tar --as me/app:2 --keeper server.example
  dockchain publish app.tar --as me/app:2 --keeper docker://ghcr.io/alice`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runPublish(cmd.Context(), g, o, cmd.InOrStdin(), args[0])
		},
	}
	o.addFlags(cmd)
	addLayersFlag(cmd, g)
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		offersImages:  true,
		args:          []nameKind{plainName},
		check:         checkDockerSource,
		complete:      offerFiles,
		prefixed:      o.prefixedNames,
		notesCopies:   true,
		onlyPublishes: true,
		flagHints:     map[string]string{"-t --tag --name": publishNameHint},
		extraArgsHint: suggestAsFlags,
	})
}

func (o *publishOptions) addFlags(cmd *cobra.Command) {
	o.addFlag(cmd)
	f := cmd.Flags()
	f.StringArrayVar(&o.as, "as", nil, "`me/NAME:TAG`: name of the image, if not derived from SOURCE; repeatable")
	f.StringVar(&o.title, "title", "", "`text`: title, for search")
	f.StringVar(&o.description, "description", "", "`text`: description, for search")
	f.StringArrayVar(&o.labels, "label", nil, "`key=value`: label, for search; repeatable")
	f.Var(&o.platform, "platform", "`os/arch[/variant]`: the only platform to publish")
	f.StringVar(&o.readme, "readme", "", "`file`: README of the image in Markdown, up to 64 KiB; - for standard input")
	o.fromPrivate.addTo(f)
	f.BoolVar(&o.insecure, "insecure", false, "allow plain HTTP and unverified TLS for a docker:// source")
}

const publishNameHint = "publish takes one image; to name it, use --as me/NAME:TAG"

// suggestAsFlags returns the hint for "publish SOURCE NAME". It is no whole command line, which would have to repeat
// flags such as --network.
func suggestAsFlags(names []string) string {
	var hint strings.Builder
	for _, name := range names {
		_, inNetwork, _ := strings.Cut(name, "/")
		if !strings.HasPrefix(name, "me/") && !strings.HasPrefix(inNetwork, "me/") {
			return publishNameHint
		}
		hint.WriteString(" --as " + quoteArg(name))
	}
	return "publish takes one image; to name it, use" + hint.String()
}

// prefixedNames returns the names that may choose a network. The source is a Docker image unless it is NETWORK/me/….
func (o *publishOptions) prefixedNames(args []string) (names []*string) {
	if first, rest, _ := strings.Cut(args[0], "/"); strings.HasPrefix(rest, "me/") && !strings.Contains(first, ":") {
		names = append(names, &args[0])
	}
	for _, as := range o.as {
		names = append(names, &as) // a copy: the node strips the prefix of --as itself
	}
	return names
}

func runPublish(ctx context.Context, g *global, o publishOptions, stdin io.Reader, source string) error {
	location, cleanup, err := resolveSample(ctx, source)
	if err != nil {
		return fmt.Errorf("building the sample image: %w", err)
	}
	defer cleanup()
	req, err := o.request(location)
	if err != nil {
		return err
	}
	if err := checkSourceExists(req.Source); err != nil {
		return fmt.Errorf("publishing %s: %w", source, err)
	}
	if req.Readme, err = readReadme(stdin, o.readme, source); err != nil {
		return err
	}
	var res api.Published
	var node *api.Client // unlike the argument of publish, it lends the node no files and no engine
	publish := func(c *api.Client, isEngineDown bool) (err error) {
		req := req
		if isEngineDown {
			req.Source = onlyFromEngine(req.Source)
		}
		show, stop := g.ui.progressWithWait(elapsedMessage(sourceWaitMessage(req.Source)))
		defer stop()
		res, err = g.publishStaged(ctx, node, c, req, show)
		return err
	}
	return g.withNode(ctx, func(c *api.Client) (err error) {
		if req.Source, err = pushedSource(ctx, c, req.Source); err != nil {
			return fmt.Errorf("publishing %s: %w", source, err)
		}
		if pushed, _, _ := strings.Cut(source, ":"); strings.HasPrefix(source, "me/") && strings.HasPrefix(req.Source, "blobs:") {
			req.Pushed = pushed // include the signatures pushed to that repository
		}
		a, c, err := g.announceOffer(ctx, c, o.offer(ctx, g, req, source))
		if err == nil {
			err = o.confirmPublish(ctx, g, c, a, allNames(req), req.Source)
		}
		if err == nil && !req.Propose && !g.signing.registry.isUsed() {
			err = g.chooseRegistry(ctx, c) // ends a former one first, because the link would name it
		}
		if err != nil {
			return fmt.Errorf("publishing %s: %w", source, err)
		}
		node = c
		req.Keeper = g.signing.keeper // now with its peer id
		err = withFiles(ctx, c, req.Source, false, func(c *api.Client) error {
			if !isInEngine(req.Source) {
				return publish(c, false)
			}
			return withEngineState(ctx, c, publish)
		})
		if errors.Is(err, api.ErrNoEngine) {
			err = g.explainNoEngine(ctx, c, o, req, err)
		}
		if err != nil {
			return fmt.Errorf("publishing %s: %w%s", source, err, withFileHint(source))
		}
		if res.Proposal != "" {
			return g.saveProposal(o.proposeFlag, api.Said{
				Type:     "release",
				What:     res.Ref + " is " + res.Digest,
				Author:   res.Author,
				Entry:    res.Entry,
				Proposal: res.Proposal,
			})
		}
		return g.printPublished(ctx, c, res)
	})
}

// allNames returns the names of req, for a sentence about one image.
func allNames(req api.PublishRequest) string {
	if len(req.AlsoAs) == 0 {
		return req.As
	}
	return req.As + " (also " + strings.Join(req.AlsoAs, ", ") + ")"
}

func (g *global) printPublished(ctx context.Context, c *api.Client, res api.Published) error {
	if g.network != "" && api.NetworkOfLink(res.Magnet) != "" {
		res.Ref = g.network + "/" + res.Ref
		for i, also := range furtherNames(res) {
			(*res.Also)[i].Ref = g.network + "/" + also.Ref
		}
		for i, old := range replacedReleases(res) {
			(*res.Replaced)[i].Ref = g.network + "/" + old.Ref
		}
	}
	for _, old := range replacedReleases(res) {
		g.ui.note("Replaced %s, which was %s.", old.Ref, old.Digest)
		if len(old.LostPlatforms) > 0 {
			g.ui.note("warning: %s no longer has %s.", old.Ref, joinWithAnd(old.LostPlatforms))
		}
	}
	if res.FromRelease {
		g.ui.note("The source is your release, because Docker gives no image of that name.")
	}
	if res.RevokedWarning != "" {
		g.ui.note("warning: %s", res.RevokedWarning)
	}
	if res.QuotaWarning != "" {
		g.ui.note("%s", res.QuotaWarning)
	}
	if res.BytesSent+res.BytesReused > 0 {
		g.ui.note("Sent %s to the keeper, which reused %s.", units.Bytes(res.BytesSent), units.Bytes(res.BytesReused))
	}
	notKept := g.keepPublished(ctx, c, res)
	v := publishedView(res)
	v.tty = publishedTTYLines(res)
	return cmp.Or(g.ui.print(v), notKept)
}

func furtherNames(p api.Published) []api.PublishedName {
	if p.Also == nil {
		return nil
	}
	return *p.Also
}

func replacedReleases(p api.Published) []api.ReplacedRelease {
	if p.Replaced == nil {
		return nil
	}
	return *p.Replaced
}

func publishedWord(existed bool) string {
	if existed {
		return "already published"
	}
	return "published"
}

// sourceWaitMessage returns the status text to show while waiting for the first byte of source.
func sourceWaitMessage(source string) string {
	if isInEngine(source) {
		return "Docker is exporting " + strings.TrimPrefix(source, "docker-daemon:")
	}
	return "reading " + shortItem(source)
}

// publishedTTYLines returns the terminal summary of a release, including the command that others use to fetch it.
func publishedTTYLines(p api.Published) []ttyLine {
	done := publishedWord(p.Existed)
	if network := api.NetworkOfLink(p.Magnet); network != "" {
		done += " for all members of " + network
	}
	lines := []ttyLine{{toneOK, done, "  " + p.Ref + "  " + briefDigest(p.Digest)}}
	for _, also := range furtherNames(p) {
		lines = append(lines, ttyLine{toneOK, publishedWord(also.Existed), "  " + also.Ref})
	}
	for _, l := range foreignLines(p.Foreign) {
		lines = append(lines, ttyLine{toneWarn, l, ""})
	}
	return append(lines, ttyLine{tonePlain, "elsewhere", "  dockchain fetch '" + p.Magnet + "' --load"})
}

func (o *publishOptions) request(source string) (api.PublishRequest, error) {
	req := api.PublishRequest{
		Title: o.title, Description: o.description, Platform: o.platform.value, Insecure: o.insecure,
		FromPrivate: o.fromPrivate.all, PrivateLayers: o.fromPrivate.String(), Way: o.mode(),
	}
	if o.platform.dropsSome() {
		return req, &usageError{
			err:     errors.New("--platform takes one platform; leave it out to publish all of them"),
			command: "dockchain publish",
		}
	}
	if len(o.as) > 0 {
		req.As, req.AlsoAs = o.as[0], o.as[1:]
	}
	for _, l := range o.labels {
		key, value, ok := typed.Pair(l)
		if !ok {
			return req, &usageError{err: fmt.Errorf("--label %s: want key=value", l), command: "dockchain publish"}
		}
		if req.Labels == nil {
			req.Labels = map[string]string{}
		}
		req.Labels[key] = value
	}
	err := checkStream(source)
	if err != nil {
		return req, err
	}
	if req.Source, err = absoluteSource(source); err != nil {
		return req, err
	}
	if req.As == "" && len(req.AlsoAs) == 0 {
		isOwnDigest := strings.HasPrefix(source, "me/") && strings.Contains(source, "@") // it must not move latest
		if req.As = refFromSource(source); req.As == "" || isOwnDigest {
			text := "%s has no name: choose one with --as me/NAME:TAG"
			if strings.Contains(source, "/me/") {
				text = "%s may be meant for a private network: choose with --as NETWORK/me/NAME:TAG"
			}
			err = &usageError{err: fmt.Errorf(text, source), command: "dockchain publish"}
		}
	}
	return req, err
}

// pushedSource resolves me/REPO[:TAG] to "blobs:DIGEST" if that tag was pushed to the node's registry. Any other
// source is returned unchanged.
func pushedSource(ctx context.Context, c *api.Client, source string) (string, error) {
	if !strings.HasPrefix(source, "me/") {
		return source, nil
	}
	name, tag := source, "latest"
	if i := strings.LastIndexByte(source, ':'); i > 0 {
		name, tag = source[:i], source[i+1:]
	}
	repo, err := c.Repo(ctx, name)
	if errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrBadRequest) {
		return source, nil
	}
	if err != nil {
		return "", err
	}
	for _, t := range repo.Tags {
		if t.Tag == tag {
			return "blobs:" + t.Digest, nil
		}
	}
	return source, nil
}

func publishedView(p api.Published) view {
	done := publishedWord(p.Existed)
	lines := append([]string{
		fmt.Sprintf("%s %s  %s  %s, %s", done, p.Ref, p.Digest, plural(p.Layers, "layer"), units.Bytes(p.Size)),
		p.Magnet,
	}, foreignLines(p.Foreign)...)
	names := []string{p.Ref}
	for _, also := range furtherNames(p) {
		names, lines = append(names, also.Ref), append(lines, publishedWord(also.Existed)+" "+also.Ref, also.Magnet)
	}
	if p.ToUpdate > 0 {
		line := fmt.Sprintf("update from the last release: %s of %s", units.Bytes(p.ToUpdate), units.Bytes(p.Size))
		if p.CompressedToUpdate > 0 {
			line += " at most; gzip layers with small changes cost far less"
		}
		lines = append(lines, line)
	}
	if p.Referrers > 0 {
		lines = append(lines, fmt.Sprintf("with its signatures, SBOMs and attestations: %d", p.Referrers))
	}
	if p.Readme != nil {
		lines = append(lines, "with its README, "+units.Bytes(p.Readme.Size))
	}
	return view{value: p, names: names, lines: append(lines, guestLines(p.Guests)...)}
}
