package main

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// stampVerifiers maps each timestamp format to the command that checks it. %x is the checkpoint's hash.
var stampVerifiers = map[string]string{
	"tsr": "openssl ts -verify -digest %x -in FILE -CAfile ROOTS",
	"ots": "ots verify -d %x FILE",
}

// runLedgerExportStamp writes to stdout the third-party timestamp, in the given format, that proves by when the log
// entry for target existed.
func runLedgerExportStamp(ctx context.Context, g *global, target, format string) error {
	return g.withData(ctx, func(c *api.Client) error {
		proof, err := c.ProveReleaseAs(ctx, target, "dockchain")
		if err != nil {
			return fmt.Errorf("proving %s: %w", shorten(target, 80), err)
		}
		exported, err := authorlog.ExportStamp(proof, format)
		if err != nil {
			return fmt.Errorf("exporting the stamp of %s: %w", shorten(target, 80), err)
		}
		if !g.ui.isTable() {
			return g.ui.print(view{value: exported, names: []string{exported.Ref}})
		}
		if _, err := g.ui.out.Write(exported.Stamp); err != nil {
			return fmt.Errorf("writing the stamp: %w", err)
		}
		g.ui.note("the stamp dates the checkpoint %q", exported.Checkpoint)
		g.ui.note("check it with: "+stampVerifiers[format], sha256.Sum256([]byte(exported.Checkpoint)))
		return nil
	})
}
