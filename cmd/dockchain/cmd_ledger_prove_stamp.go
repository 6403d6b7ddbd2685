package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/node/api"
)

// A stampFormat is a format of ledger prove that holds only a timestamp.
type stampFormat struct {
	kind   dated.Kind
	source string
	verify string // command that checks the file; %x is the checkpoint's hash
}

var stampFormats = map[string]stampFormat{
	"tsr": {dated.Authority, "a timestamp authority", "openssl ts -verify -digest %x -in FILE -CAfile ROOTS"},
	"ots": {dated.Bitcoin, "Bitcoin", "ots verify -d %x FILE"},
}

// exportedStamp is the JSON output of a stampFormat.
type exportedStamp struct {
	Ref        string `json:"ref"`
	Checkpoint string `json:"checkpoint"`
	Stamp      []byte `json:"stamp"`
}

// runLedgerExportStamp writes the first stamp that dates target, preferring one that verifies by default.
func runLedgerExportStamp(ctx context.Context, g *global, target string, format stampFormat) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.ProveReleaseAs(ctx, target, "dockchain")
		if err != nil {
			return fmt.Errorf("proving %s: %w", shorten(target, 80), err)
		}
		proofs, _ := dated.ParseProofs(res.Dates)
		proofs = slices.DeleteFunc(proofs, func(p dated.Proof) bool { return p.Stamp.Kind != format.kind })
		if len(proofs) == 0 {
			return fmt.Errorf("%s has no stamp from %s; its author gets one with dockchain run --timestamp",
				shorten(target, 80), format.source)
		}
		proof := proofs[max(0, slices.IndexFunc(proofs, verifiesByDefault))]
		file, err := proof.Export()
		if err != nil {
			return fmt.Errorf("exporting the stamp: %w", err)
		}
		checkpoint := proof.Checkpoint.Text()
		if !g.ui.isTable() {
			return g.ui.print(view{value: exportedStamp{res.Ref, checkpoint, file}, names: []string{res.Ref}})
		}
		if _, err := g.ui.out.Write(file); err != nil {
			return fmt.Errorf("writing the stamp: %w", err)
		}
		g.ui.note("the stamp dates the checkpoint %q", checkpoint)
		g.ui.note("check it with: "+format.verify, sha256.Sum256([]byte(checkpoint)))
		return nil
	})
}

func verifiesByDefault(p dated.Proof) bool {
	_, _, err := dated.Trust{}.Check(p.Stamp, p.Checkpoint.Text())
	return err == nil
}
