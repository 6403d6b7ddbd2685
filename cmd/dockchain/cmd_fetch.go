package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport"
)

type fetchOptions struct {
	load     bool
	loadAs   string
	export   string
	platform platformFlag
	timeout  time.Duration
	detach   bool
	tempNode bool

	withSignatures bool
	files          imageFiles
	since          string
}

func newFetchCommand(g *global) command {
	var o fetchOptions
	cmd := &cobra.Command{
		Use:        "fetch TARGET",
		SuggestFor: []string{"pull", "get", "download", "install", "clone"},
		Short:      "Download and verify an image by name or magnet link",
		Long: `Download an image from anyone who has it, verify it, and serve it from then on.

TARGET is a magnet link, a .torrent file, or AUTHOR/REPO[:TAG][@DIGEST], where AUTHOR is me, a
short name (dockchain alias) or an author id. It can also be an image of another registry that
somebody shares, HOST/REPO[:TAG] (dockchain share --help). An interrupted fetch continues where it
stopped. If nobody has the image within --timeout, the exit code is 10. If the image is rejected,
it is 12.

If no node is running, fetch starts a temporary one on a terminal. In a script it exits with 11,
unless you add --temp-node.

With --platform, only the layers for that platform are downloaded, kept and served. A later fetch
adds what another platform needs, or everything if you leave --platform out.

hello:1 means Docker Hub's image if there is one, else your own release, else that of the only
author who has it. You can shorten an author id the way search shows it (bafkreid…wu6y, or with
three dots), if only one known author matches.

--load loads the image into the Docker Engine that the docker command uses here.
alice/team/app:1.0 is called team/app:1.0 there, if that name is free or belongs to another
release of the same repository. It keeps its author's name if it could otherwise pass for another
image. Choose any other name with --load-as. Without a tag in TARGET, an image that you name by
digest gets no name.

--export writes files with your permissions, not the node's; docker-archive:- is standard output.
An existing oci:DIR gets the image added. To choose the name in the file, use oci:DIR:NAME or
docker-archive:FILE:NAME:TAG, as with skopeo.

--with-signatures writes a stick for a site without a network, which dockchain pin imports there. It
has the images under their own names, their signatures, and their authors' logs with all revocations.
It takes several targets and --file, and goes on after an image that fails; the exit code is then 3.
An export into an existing stick implies the flag. --since leaves out the layers of an earlier stick.
The import then unpins the TAG@DIGEST images of that stick which the new one replaces.`,
		Example: `  dockchain fetch 'magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567' --load
  dockchain fetch alice/debian:12 --export oci:./debian
  dockchain fetch alice/debian:12 --export docker-archive:debian.tar:debian:bookworm
  dockchain fetch alice/debian:12 --export docker-archive:- | ssh host docker load
  dockchain fetch alice/app:1.0 --load --load-as app:test --platform linux/amd64
  dockchain fetch alice/app:1.0 --detach
  dockchain fetch alice/app:1.0 postgres:17 --export oci:/media/stick --with-signatures
  dockchain fetch --file compose.yaml --export oci:./april --with-signatures --since oci:./march`,
		Args: func(cmd *cobra.Command, args []string) error {
			if o.writesStick() {
				return o.files.requireImages(cmd, args)
			}
			if len(o.files) > 0 || o.since != "" {
				return errors.New("--file and --since need --export and --with-signatures; dockchain pin --file only fetches")
			}
			return cobra.ExactArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := readTorrents(args); err != nil {
				return err
			}
			g.warnDroppedPlatforms(o.platform)
			if o.writesStick() {
				return g.withImages(cmd, args, o.files, func(all []namedImage) error { return o.exportStick(cmd.Context(), g, all) })
			}
			if o.detach && o.tempNode {
				return &usageError{
					err:     errors.New("--detach needs a node that keeps running, and cannot be combined with --temp-node"),
					command: "dockchain fetch",
				}
			}
			if o.detach {
				return o.detachFetch(cmd.Context(), g, args[0])
			}
			return runFetch(cmd.Context(), g, o, args[0])
		},
	}
	o.addFlags(cmd)
	addLayersFlag(cmd, g)
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:          []nameKind{plainName}, // fetch expands the name itself, once it has a node
		check:         checkSoleImage,
		complete:      offerHubImages,
		exportsImages: true,
		ids:           idLookup{args: firstArg},
		adoptsCIKey:   true,
	})
}

func (o *fetchOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&o.load, "load", false, "load the image into Docker")
	f.StringVar(&o.loadAs, "load-as", "", "`name`: name in Docker, even if another image has it; implies --load (default: REPO:TAG if that is free)")
	f.StringVar(&o.export, "export", "", "`oci:DIR`: write the image there, or to oci-archive:FILE or docker-archive:FILE; add :NAME to name it")
	f.BoolVar(&o.withSignatures, "with-signatures", false, "with --export: write a stick, which also has signatures and the authors' logs")
	f.StringVar(&o.since, "since", "", "`oci:DIR`: leave out the layers of this earlier stick; its dockchain.json is enough")
	o.files.addFlag(cmd)
	f.Var(&o.platform, "platform", "`os/arch[/variant]`: the only platform to fetch")
	f.BoolVarP(&o.detach, "detach", "d", false, "fetch in the background (dockchain fetches lists these)")
	f.BoolVar(&o.tempNode, "temp-node", false, "start a node for this fetch if none is running (always done on a terminal)")
	f.DurationVar(&o.timeout, "timeout", time.Minute, "`time`: longest wait without progress")
}

func runFetch(ctx context.Context, g *global, o fetchOptions, target string) error {
	req, err := o.request(target)
	if err != nil {
		return err
	}
	var res api.Fetched
	fetch := func(c *api.Client) (err error) {
		waiting, stopPolling := peerSearchMessage(ctx, c, target, o.timeout)
		defer stopPolling()
		show, stop := g.ui.progressWithWait(waiting)
		defer stop()
		res, err = c.Fetch(ctx, req, show)
		return err
	}
	if _, path, _, ok := splitPath(req.Export); ok && path == stdoutPath {
		g.ui.out = g.ui.err // reserve stdout for the image
	}
	return g.withNodeOrTemp(ctx, o.tempNode, func(c *api.Client, own bool) error {
		if target, err = g.expandName(ctx, c, bareFetched, target); err != nil {
			return err
		}
		req.Target = target
		req.AwaitAttached = own // that node stops with the command
		warned := !own && g.warnNoPeers(ctx, c, target)
		err := withFiles(ctx, c, req.Export, true, func(c *api.Client) error {
			return withEngine(ctx, c, req.Load, fetch)
		})
		if err != nil && !warned {
			err = g.wrapNoPeers(ctx, c, target, err)
		}
		if err != nil {
			return fmt.Errorf("fetching %s: %w", shorten(target, 80), err)
		}
		g.ui.warnBehind(res.Behind)
		if res.Old != "" {
			g.ui.note("warning: %s: %s", res.Ref, res.Old)
		}
		v := fetchedView(g.ui, res)
		v.tty = fetchedTTYLines(res)
		return g.ui.print(v)
	})
}

// fetchedTTYLines returns the terminal summary of a fetch: who signed the image, its name and size, and where it was
// loaded or written.
func fetchedTTYLines(f api.Fetched) []ttyLine {
	signed := verdictSigners(f.Ref, f.Author, f.ReleasedBy, f.SignedBy)
	if f.SharedBy != "" {
		signed += ", shared by " + shortIDs(f.SharedBy)
	}
	lines := append([]ttyLine{{toneOK, "accepted", "  " + signed}}, caveatTTYLines(f.Verdict)...)
	lines = append(lines, ttyLine{tonePlain, "fetched", "   " + shortIDs(f.Ref) + "  " + units.Bytes(f.Size)})
	if f.Exported != "" {
		lines = append(lines, ttyLine{tonePlain, "written", "   " + f.Exported})
	}
	if f.Loaded != "" {
		lines = append(lines, ttyLine{tonePlain, "loaded", "    docker run " + f.Loaded})
	}
	for _, l := range foreignLines(f.Foreign) {
		lines = append(lines, ttyLine{toneWarn, l, ""})
	}
	return lines
}

func (o *fetchOptions) request(target string) (api.FetchRequest, error) {
	req := api.FetchRequest{
		Target: target, Timeout: o.timeout, Load: o.load || o.loadAs != "", LoadAs: o.loadAs, Platform: o.platform.value,
	}
	usage := func(format string, args ...any) error {
		return &usageError{err: fmt.Errorf(format, args...), command: "dockchain fetch"}
	}
	if o.timeout <= 0 {
		return req, usage("--timeout %s: must be more than 0", o.timeout)
	}
	if o.loadAs != "" {
		if _, err := transport.DockerName(o.loadAs); err != nil {
			return req, usage("--load-as: %w", err)
		}
	}
	if o.export == "" {
		return req, nil
	}
	var err error
	out := o.export
	if kind, rest, ok := strings.Cut(out, ":"); ok && (rest == "-" || strings.HasPrefix(rest, "-:")) {
		out = kind + ":" + stdoutPath + rest[1:]
	}
	if req.Export, err = absoluteSource(out); err != nil {
		return req, err
	}
	kind, _, name, ok := splitPath(req.Export)
	if !ok || !strings.HasPrefix(strings.ToLower(o.export), kind+":") {
		return req, usage("--export %s: use oci:DIR or docker-archive:FILE", o.export)
	}
	if _, path, _, _ := splitPath(req.Export); path == stdoutPath && isTerminal(os.Stdout) {
		return req, usage("--export %s: an image cannot be shown on a terminal; use a pipe or a file", o.export)
	}
	if name != "" && kind == "docker-archive" {
		_, err = transport.DockerName(name)
	} else if name != "" {
		err = transport.CheckRefName(name)
	}
	if err != nil {
		return req, usage("--export %s: %w", o.export, err)
	}
	return req, nil
}

// wireSizeText returns " (N on the wire)" if the transfer was at least 10% smaller than the content, and "" otherwise.
func wireSizeText(f api.Fetched) string {
	if f.BytesOnWire == 0 || f.BytesOnWire > f.BytesFromPeers-f.BytesFromPeers/10 {
		return ""
	}
	return " (" + units.Bytes(f.BytesOnWire) + " on the wire)"
}

func fetchedView(u *ui, f api.Fetched) view {
	received := units.Bytes(f.BytesFromPeers) + " from peers" + wireSizeText(f)
	if f.BytesFromRegistry > 0 {
		received += ", " + units.Bytes(f.BytesFromRegistry) + " from its author's registry"
	}
	lines := []string{
		fmt.Sprintf("fetched %s  %s  %s", f.Ref, f.Digest, units.Bytes(f.Size)),
		fmt.Sprintf("%s, %s were here, in %.1f s", received, units.Bytes(f.BytesFromDisk), f.Seconds),
	}
	lines = append(lines, transferLines(f.Moved)...)
	lines = append(lines, reasonLines(f.Verdict)...)
	if f.SharedBy == "" {
		lines = append(lines, untrustedAuthorLines(u, f.Ref, f.Verdict)...)
	}
	lines = append(lines, foreignLines(f.Foreign)...)
	if f.Loaded != "" {
		lines = append(lines, "loaded into Docker as "+f.Loaded)
	}
	if f.Exported != "" {
		lines = append(lines, "exported to "+f.Exported)
	}
	return view{value: f, names: []string{f.Ref}, lines: lines}
}
