package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/gpg"
	"github.com/dockchains/dockchain/node/author/people"
)

// errNotCounted rejects an OpenPGP signature that verifiers would ignore, before it is logged.
var errNotCounted = errors.New("this signature would not count")

// maxSignatureFile bounds a file of OpenPGP signatures in bytes.
const maxSignatureFile = 1 << 20

// runEndorseOpenPGP endorses an image with an OpenPGP signature. It gets the text to sign from the node. It does not
// keep the data directory locked while gpg signs, because the user may take a while to find a smartcard.
func runEndorseOpenPGP(cmd *cobra.Command, g *global, o endorseOptions) error {
	ctx := cmd.Context()
	var asked api.Said
	var trust *people.Trust
	err := g.withData(ctx, func(c *api.Client) (err error) {
		req := o.req
		req.Ask, req.Propose = true, false
		if asked, err = c.Endorse(ctx, req); err != nil {
			return err
		}
		if file, err := c.TrustText(ctx); err == nil {
			trust, _ = people.Read(file) // nil on error, so all signers are unknown
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("endorsing %s: %w", shorten(o.req.Target, 200), err)
	}
	o.req.Target = asked.Image
	if o.text != "" {
		return g.writeText(o, asked)
	}
	signed, err := o.signatures(ctx, cmd.InOrStdin(), g, asked)
	if err != nil {
		return fmt.Errorf("endorsing %s: %w", asked.Image, err)
	}
	for _, s := range signed {
		if s.Key == nil && trust != nil {
			s.Key = trust.Signer(s.Signature)
		}
		if s.Key == nil {
			g.ui.note("unknown signer: nobody you trust has this key")
		} else if fault := s.Check([]byte(asked.Text), time.Now()); fault != nil {
			return fmt.Errorf("endorsing %s: %w: %w", asked.Image, errNotCounted, fault)
		}
		o.req.OpenPGP = base64.StdEncoding.EncodeToString(s.Bytes())
		if err := g.endorse(ctx, o); err != nil {
			return err
		}
	}
	return nil
}

// signatures reads the --openpgp-signature file if one is given, and otherwise runs gpg to sign asked.Text.
func (o endorseOptions) signatures(ctx context.Context, stdin io.Reader, g *global, asked api.Said) ([]*gpg.Signed, error) {
	if o.signature != "" {
		file, err := loadFile(stdin, expandTilde(o.signature), maxSignatureFile)
		if err != nil {
			return nil, err
		}
		signed, err := gpg.Read(file)
		return signed, explainFile(o.signature, file, err)
	}
	g.ui.note("signing %s with %s", asked.Image, o.key)
	s, err := gpg.Sign(ctx, o.key, strings.NewReader(asked.Text))
	return []*gpg.Signed{s}, err
}

// writeText saves the text of an image endorsement to the --openpgp-text file, so that the user can sign it with gpg
// on another machine. It adds no newline, because that would invalidate the signature.
func (g *global) writeText(o endorseOptions, asked api.Said) error {
	f, err := os.OpenFile(o.text, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err == nil {
		_, err = io.WriteString(f, asked.Text)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("writing the text to sign: %w", err)
	}
	remarks := ""
	if o.req.Role != "" {
		remarks += " --as " + o.req.Role
	}
	if o.req.Comment != "" {
		remarks += fmt.Sprintf(" --comment %q", o.req.Comment)
	}
	return g.ui.print(view{value: asked, names: []string{o.text}, lines: []string{
		"sign it with gpg --detach-sign " + o.text + ", then add the signature:",
		"dockchain endorse " + asked.Image + remarks + " --openpgp-signature " + o.text + ".sig",
	}})
}
