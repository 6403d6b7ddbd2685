package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

type endorseOptions struct {
	req                  api.EndorseRequest
	key, text, signature string // values of --openpgp, --openpgp-text and --openpgp-signature
	rebuilt              string
	proposeFlag
}

func newEndorseCommand(g *global) command {
	var o endorseOptions
	cmd := &cobra.Command{
		Use:   "endorse IMAGE",
		Short: "Vouch for an image with your signature",
		Long: `Vouch for an image with your signature. Your endorsement counts for the signature rules of people
who trust you, and raises the image's standing with them, whatever the comment says.

Do not use this for complaints. To ask about an image or report trouble with it, use
dockchain talk. To withdraw your endorsement, use dockchain revoke DIGEST; this is final and
applies to all repositories.

IMAGE is AUTHOR/REPO:TAG, a magnet link, an image that you pushed to this node, or a name in
another registry: debian:12 is Docker Hub's, quay.io/org/app:1.0 is quay.io's. You sign the digest
that the name has now, for all platforms, and not what the tag may mean later. If this node knows
the repository of a digest, the digest alone is enough.

Your author signs in its log. With --openpgp, your own gpg signs too, and asks here for the
passphrase or the PIN of a smartcard. Everybody who trusts that key counts the signature. To sign
on another machine, write the text to a file with --openpgp-text, sign it there with gpg -b FILE,
and add the signature with --openpgp-signature.

dockchain verify and dockchain show list who vouches for an image, people you trust first.`,
		Example: `  dockchain endorse alice/debian:12 --as security-review --comment reviewed
  dockchain endorse quay.io/org/app:1.0
  dockchain endorse alice/app:1.1 --rebuilt docker-daemon:app:rebuilt
  dockchain endorse debian:12 --openpgp 6FD2ECE3`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.req.Target, o.req.Way = args[0], o.mode()
			return runEndorse(cmd, g, o)
		},
	}
	o.addFlag(cmd)
	f := cmd.Flags()
	f.StringVar(&o.req.Role, "as", "", "`role`: your role, such as release-manager")
	f.StringVar(&o.req.Comment, "comment", "", "`text`: public comment, on one line")
	f.StringVar(&o.rebuilt, "rebuilt", "", "`image`: your own build of it, named as for dockchain diff; signs as rebuilt, unless the two differ")
	f.StringVar(&o.key, "openpgp", "", "`key`: your gpg key to sign with, by id, fingerprint or mail address")
	f.StringVar(&o.text, "openpgp-text", "", "`file`: new file for the text that gpg signs on another machine; signs nothing here")
	f.StringVar(&o.signature, "openpgp-signature", "", "`file`: gpg's signature of the text from --openpgp-text")
	_ = cmd.MarkFlagFilename("openpgp-text")
	_ = cmd.MarkFlagFilename("openpgp-signature")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		nonEmptyFlags: []string{"rebuilt", "openpgp-text"},
		args:          []nameKind{shortImage}, // a name without an author is an image of Docker Hub
		nameFlags:     []string{"rebuilt"},
		check:         checkSoleImage,
		complete:      offerImages,
		ids:           idLookup{args: firstArg, purpose: api.ToSign},
	})
}

func runEndorse(cmd *cobra.Command, g *global, o endorseOptions) error {
	if err := g.confirmEndorsement(o.req.Comment); err != nil {
		return err
	}
	if cmd.Flags().Changed("rebuilt") {
		if err := g.compareRebuilt(cmd.Context(), &o.req, o.rebuilt); err != nil {
			return err
		}
	}
	ways := 0
	for _, name := range []string{"openpgp", "openpgp-text", "openpgp-signature"} {
		if cmd.Flags().Changed(name) {
			ways++
		}
	}
	switch {
	case ways > 1:
		return &usageError{err: errors.New("use only one of --openpgp, --openpgp-text and --openpgp-signature"), command: cmd.CommandPath()}
	case ways == 1:
		return runEndorseOpenPGP(cmd, g, o)
	}
	return g.endorse(cmd.Context(), o)
}

func (g *global) endorse(ctx context.Context, o endorseOptions) error {
	return g.appendOrPropose(ctx, o.proposeFlag, "endorsing "+shorten(o.req.Target, 200), func(ctx context.Context, c *api.Client) (api.Said, error) {
		return c.Endorse(ctx, o.req)
	})
}
