package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

type verifyOptions struct {
	all      bool
	insecure bool
	files    imageFiles
}

func newVerifyCommand(g *global) command {
	var o verifyOptions
	cmd := &cobra.Command{
		Use:   "verify TARGET | --all",
		Short: "Check whether an image can be trusted, and say why",
		Long: `Check whether an image can be trusted. A terminal gets the verdict, the failed checks, and anything
that limits the verdict, such as its age. -o wide, JSON and pipes get every check.

TARGET is a release, by name or magnet link, or an image as for dockchain publish: an image in
Docker by name or id, oci:DIR, docker-archive:FILE, docker://HOST/REPO or a digest. A name means
the author's release if there is one, else the image in Docker. docker-daemon:NAME always means
the image in Docker.

All local files of the image are hashed again, and nothing is copied. Because docker save and
docker push produce different digests, images are also recognized by their config and layers.
Sharing an image of another registry records what its tag pointed to, and does not count as a
signature. If the image is rejected, the exit code is 12. If nobody is known to have released or
signed it, it is 10.

If an author claims the namespace of an image in another registry, a copy with that name must be
that author's release of it. The command also asks the registry whether it has that release.

` + fileHelp + `
If Docker lacks an image that names its registry, the registry's copy is downloaded and checked.
The exit code is 12 if any image is rejected, and 3 if only some could be verified.

--all checks every image in Docker. Each one is
  trusted   accepted, and backed by a rule or by somebody you trust
  refused   revoked, a rule is not met, or the owner of its name has not released it
  altered   different from its config and manifest, or from the release of that name
  unknown   released or signed by nobody you trust
  unread    not readable

The exit code is 12 if some images are refused or altered, and 3 if some could not be read.`,
		Example: `  dockchain verify alice/debian:12
  dockchain verify debian:12
  dockchain verify docker-archive:debian.tar
  dockchain verify --file compose.yaml
  dockchain verify --all
  dockchain verify 'magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567' -o json`,
		Args: func(cmd *cobra.Command, args []string) error {
			if o.all && len(args) > 0 {
				return fmt.Errorf("--all checks every image that Docker has: leave out %s", shorten(args[0], 80))
			}
			if o.all && len(o.files) > 0 {
				return errors.New("--all checks every image that Docker has: leave out --file")
			}
			if o.all || len(o.files) > 0 {
				return nil
			}
			return cobra.ExactArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.all {
				return runVerifyAll(cmd.Context(), g)
			}
			if err := readTorrents(args); err != nil {
				return err
			}
			if len(o.files) > 0 {
				return g.withImages(cmd, args, o.files, func(all []namedImage) error {
					return runVerifyImages(cmd.Context(), g, o, all)
				})
			}
			return runVerify(cmd.Context(), g, o, args[0])
		},
	}
	cmd.Flags().BoolVar(&o.all, "all", false, "check every image in Docker")
	cmd.Flags().BoolVar(&o.insecure, "insecure", false, "allow plain HTTP and unverified TLS for a docker:// target")
	o.files.addFlag(cmd)
	addLayersFlag(cmd, g)
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:             []nameKind{shortImage}, // a name without an author is an image in Docker
		check:            checkSources,
		complete:         offerImages,
		ids:              idLookup{args: firstArg},
		readsLocalImages: true,
	})
}

func runVerify(ctx context.Context, g *global, o verifyOptions, target string) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := verifyName(ctx, g, c, o, target)
		if err != nil {
			return err
		}
		g.ui.warnBehind(res.Behind)
		if err := g.ui.print(verifiedView(g.ui, res)); err != nil {
			return err
		}
		if g.ui.isTable() && !g.ui.isTTY() { // scripts rely on the lines of stdout
			for _, line := range copyCheckedLines(res) {
				g.ui.note("%s", line)
			}
		}
		if !res.Verdict.Accepted {
			return &nameError{&api.RejectedError{Ref: res.Ref, Verdict: res.Verdict}, "do not use this image"}
		}
		return nil
	})
}

// verifyName is verifyTarget for a name that may be short.
func verifyName(ctx context.Context, g *global, c *api.Client, o verifyOptions, target string) (api.Verified, error) {
	res, err := verifyTarget(ctx, g, c, o, target)
	_, _, _, isPath := splitPath(target)
	if !isPath && (errors.Is(err, api.ErrNotFound) || errors.Is(err, api.ErrNoEngine)) {
		// expand a short name only if Docker has no such image
		full, ferr := g.expandName(ctx, c, bareImage, target)
		if ferr != nil {
			return res, ferr
		}
		if full != target {
			res, err = verifyTarget(ctx, g, c, o, full)
		}
	}
	if errors.Is(err, api.ErrNotFound) && hasDetachedSignature(target) {
		return res, &nameError{fmt.Errorf("verifying %s: %w", shorten(target, 80), err),
			"verify does not read the signature files beside it; dockchain load checks those"}
	}
	if err != nil {
		return res, fmt.Errorf("verifying %s: %w%s", shorten(target, 80),
			g.wrapNoPeers(ctx, c, target, err), withFileHint(target))
	}
	return res, nil
}

// hasDetachedSignature reports whether target is a file with a signature beside it, as dockchain save writes one.
func hasDetachedSignature(target string) bool {
	_, path, _, isPath := splitPath(target)
	if !isPath || !pathExists(path) {
		return false
	}
	siblings, _ := os.ReadDir(filepath.Dir(path)) // the result only chooses a hint
	return slices.ContainsFunc(siblings, func(e os.DirEntry) bool {
		ext := filepath.Ext(e.Name())
		return strings.HasPrefix(e.Name(), filepath.Base(path)+".") && (ext == ".sig" || ext == ".asc")
	})
}

// verifyTarget verifies the published image named target. If there is none, it treats target as an image source of the
// kind that "dockchain publish" accepts, such as a Docker image or an archive.
func verifyTarget(ctx context.Context, g *global, c *api.Client, o verifyOptions, target string) (res api.Verified, err error) {
	target = withDockerScheme(target)
	if _, _, _, isPath := splitPath(target); isPath {
		if s, err := c.Show(ctx, target); err != nil || isOnlyCached(s.Found) { // a release takes precedence over a local file
			if err := checkStream(target); err != nil {
				return res, err
			}
			if target, err = absoluteSource(target); err != nil {
				return res, err
			}
		}
	}
	verify := func(c *api.Client) (err error) {
		show, stop := g.ui.progress()
		defer stop()
		res, err = c.VerifyImage(ctx, api.VerifyRequest{Target: target, Insecure: o.insecure}, show)
		return err
	}
	err = withFiles(ctx, c, target, false, func(c *api.Client) error {
		return withEngine(ctx, c, isInEngine(target), verify)
	})
	if !errors.Is(err, api.ErrNotFound) {
		return res, err
	}
	pushed, perr := pushedSource(ctx, c, target)
	if perr != nil || pushed == target {
		return res, err
	}
	target = pushed
	return res, verify(c)
}

func verifiedView(u *ui, v api.Verified) view {
	about := []string{fmt.Sprintf("%s  %s", v.Ref, v.Digest)}
	if v.Author != "" {
		about = append(about, "author "+v.Author)
	}
	about = slices.Concat(about, nameLines(v.Names), transferLines(v.Moved))
	lines := slices.Concat(about, reasonLines(v.Verdict))
	if u.isTTY() { // the result comes first
		lines = slices.Concat(briefVerdictLines(v), about)
	}
	if v.Shared == nil && !slices.ContainsFunc(v.Endorsements, func(e api.Endorsement) bool { return e.Name == "me" }) {
		lines = append(lines, untrustedAuthorLines(u, v.Ref, v.Verdict)...)
	}
	lines = append(lines, opinionLines(u, v.Opinions)...)
	lines = append(lines, sharedLines(u, v.Shared)...)
	if u.isTTY() {
		lines = append(lines, copyCheckedLines(v)...)
	}
	if v.Verdict.Accepted && !v.Local {
		lines = append(lines, "this node has not downloaded all of the image: only the release was checked")
	}
	lines = append(lines, foreignLines(v.Foreign)...)
	return view{value: v, names: []string{v.Ref}, lines: lines, shortIDs: true, verbatim: true}
}

// copyCheckedLines states which copy of the image was hashed, because the node and Docker may have different images
// under one name.
func copyCheckedLines(v api.Verified) []string {
	switch {
	case v.Copy == "node":
		return []string{"checked the copy on this node; for Docker's, verify docker-daemon:NAME"}
	case v.Copy == "docker":
		return []string{"checked the copy in Docker"}
	case v.Copy != "":
		return []string{"checked the copy at " + v.Copy}
	case v.Shared != nil && !v.Local:
		return []string{"checked no copy, only the signatures on the digest that people share"}
	}
	return nil
}

// untrustedAuthorLines returns a warning for a release that is valid, but is not the user's own and is backed by no
// trust rule or trusted person.
func untrustedAuthorLines(u *ui, ref string, v ledger.Verdict) []string {
	if !v.Accepted || strings.HasPrefix(ref, "me/") {
		return nil
	}
	for _, r := range v.Reasons {
		if r.Rule == "trusted" {
			return nil
		}
	}
	const warning = "nobody you trust vouches for this image, and anyone can use any name; to trust its author: "
	return []string{warning + u.inNetwork("dockchain trust add NAME AUTHOR")}
}

// foreignLines returns a warning that an image has n non-distributable (foreign) layers, or nil if n is 0.
func foreignLines(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{"not whole: without " + plural(n, "layer") + " that only its maker may distribute; clients need the maker's server for it"}
}

// reasonLines formats an image's verification result as a heading followed by one line per check.
func reasonLines(v ledger.Verdict) []string {
	verdict := "accepted"
	if !v.Accepted {
		verdict = "rejected"
	}
	lines := []string{verdict + ":"}
	for _, r := range v.Reasons {
		mark := "ok  "
		if !r.OK {
			mark = "FAIL"
		}
		lines = append(lines, fmt.Sprintf("  %s  %-9s  %s", mark, r.Rule, r.Text))
	}
	return lines
}
