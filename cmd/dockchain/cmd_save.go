package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/opencontainers/go-digest"
	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/trust/archive"
	"github.com/dockchains/dockchain/node/upstream"
)

func newSaveCommand(g *global) command {
	var keys []string
	cmd := &cobra.Command{
		Use:        "save IMAGE FILE",
		SuggestFor: []string{"export"},
		Short:      "Save a Docker image to a file, and sign the file",
		Long: `Save a Docker image to a file, as docker save does, and sign the file with your own gpg key, which
can be on a smartcard. With --openpgp 6FD2ECE3 the signature is FILE.6FD2ECE3.sig, where dockchain
load FILE finds it.

If FILE already has the image, it is only signed. Several people can sign the same file this way:
send it to them together with its signatures. They do not need Docker. Without --openpgp the file is
not signed, and - is standard output.`,
		Example: `  dockchain save debian debian.tar --openpgp 6FD2ECE3
  dockchain save debian:12 debian.tar --openpgp alice@example.org --openpgp 5FD1E0E3`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[1] != "-" {
				return runSave(cmd.Context(), g, archive.Saving{Image: args[0], File: g.expandPath(args[1]), Keys: keys})
			}
			if len(keys) > 0 {
				return &usageError{err: errors.New("--openpgp can only sign a file: name one instead of -"), command: cmd.CommandPath()}
			}
			return runSaveStream(cmd, g, args[0])
		},
	}
	cmd.Flags().StringArrayVar(&keys, "openpgp", nil, "`key`: your gpg key to sign with, by id or mail address; repeatable")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{shortAuthor, notAName},
		check:    checkDockerSource,
		complete: offerFiles,
		ids:      idLookup{args: firstArg},
	})
}

func runSave(ctx context.Context, g *global, s archive.Saving) error {
	doing := "saving " + shorten(s.Image, 80)
	if _, err := os.Stat(filepath.Dir(s.File)); err != nil {
		return fmt.Errorf("%s: %w", doing, wrapNoFile(err))
	}
	var from archive.Saver
	switch e, done, err := g.openEngineForSave(ctx); {
	case err == nil:
		defer done()
		from = e
		g.ui.startSpinner("Docker is exporting " + s.Image)
	case errors.Is(err, api.ErrNoEngine) && len(s.Keys) > 0 && pathExists(s.File):
		from = absentEngine{err}
		g.ui.startSpinner("reading " + s.File)
	default:
		return fmt.Errorf("%s: %w", doing, err)
	}
	s.Signing = g.ui.stopSpinner
	res, err := archive.Save(ctx, from, s)
	if errors.Is(err, api.ErrNoSuchImage) {
		err = &nameError{err, "to sign the file, name an image that it has: dockchain save IMAGE FILE --openpgp KEY"}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", doing, err)
	}
	return g.ui.print(savedView(res))
}

// absentEngine is an [archive.Saver] without images, for signing a file on a machine without Docker.
type absentEngine struct{ err error }

func (absentEngine) ID(context.Context, string) (string, error) { return "", nil }

func (e absentEngine) SaveArchive(context.Context, string, io.Writer) error { return e.err }

func runSaveStream(cmd *cobra.Command, g *global, name string) error {
	if f, ok := cmd.OutOrStdout().(*os.File); ok && isTerminal(f) {
		return &usageError{err: errors.New("an archive cannot be shown on a terminal: name a file"), command: cmd.CommandPath()}
	}
	e, done, err := g.openEngineForSave(cmd.Context())
	if err != nil {
		return fmt.Errorf("saving %s: %w", shorten(name, 80), err)
	}
	defer done()
	if err := e.SaveArchive(cmd.Context(), name, cmd.OutOrStdout()); err != nil {
		return fmt.Errorf("saving %s: %w", shorten(name, 80), err)
	}
	return nil
}

// openEngineForSave connects to Docker to export an image for "dockchain save". Blobs that Docker lacks come from the
// data directory, if the user can read it, or from the image's registry. The node need not run. Call done to clean up.
func (g *global) openEngineForSave(ctx context.Context) (_ *engine.Engine, done func() error, _ error) {
	cfg, err := g.file.registryClientConfig()
	if err != nil {
		return nil, nil, err
	}
	e, err := engine.Open(ctx)
	if err != nil {
		return nil, nil, noEngineError{err}
	}
	registries := upstream.New(cfg)
	e = e.WithFallback(transport.Fallback{Local: g.openStoredBlob, Registries: registries})
	return e, func() error { return errors.Join(registries.Close(), e.Close()) }, nil
}

// registryClientConfig returns the [upstream] settings for a command that downloads from registries without a node.
func (c fileConfig) registryClientConfig() (upstream.Config, error) {
	n := node.Config{UpstreamLogin: true, Upstream: upstream.Config{UserAgent: "dockchain"}}
	err := c.applyRegistry(&n)
	if err = errors.Join(err, n.Upstream.Validate()); err != nil {
		return upstream.Config{}, fmt.Errorf("reading the configuration: %s: %w", c.path, err)
	}
	if n.UpstreamLogin {
		n.Upstream.Logins = upstream.Logins()
	}
	return n.Upstream, nil
}

// openStoredBlob opens a blob in the data directory. d must be valid, and the caller must verify the content.
func (g *global) openStoredBlob(d digest.Digest) (*os.File, error) {
	if g.homeErr != nil {
		return nil, g.homeErr
	}
	if f, err := os.Open(filepath.Join(g.home, "staging", "unsynced", d.Encoded())); err == nil {
		return f, nil
	}
	return os.Open(filepath.Join(g.home, "blobs", d.Algorithm().String(), d.Encoded()))
}

func savedView(s archive.Saved) view {
	line := fmt.Sprintf("saved %s in %s  %s", s.Image, s.Archive, units.Bytes(s.Size))
	if s.Existed {
		line = fmt.Sprintf("%s already has %s and was not changed", s.Archive, s.Image)
	}
	v := view{value: s, names: append([]string{s.Archive}, s.Signatures...), lines: []string{line}}
	if len(s.Signatures) > 0 {
		v.lines = append(v.lines, "signed: "+strings.Join(s.Signatures, ", "))
	}
	return v
}
