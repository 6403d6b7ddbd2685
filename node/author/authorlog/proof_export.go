package authorlog

import (
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/node/api"
)

// An ExportedStamp is a timestamp in the file format of another tool.
type ExportedStamp struct {
	Ref        string `json:"ref"`
	Checkpoint string `json:"checkpoint"` // the log checkpoint text that was timestamped
	Stamp      []byte `json:"stamp"`
}

// ExportStamp returns the proof's first timestamp that fits format, which is "tsr" or "ots". It prefers a stamp that
// verifies without additional roots.
func ExportStamp(p api.LedgerProof, format string) (ExportedStamp, error) {
	var kind dated.Kind
	var source string
	switch format {
	case "tsr":
		kind, source = dated.Authority, "a timestamp authority"
	case "ots":
		kind, source = dated.Bitcoin, "Bitcoin"
	default:
		return ExportedStamp{}, fmt.Errorf("%w: unknown stamp format %q", api.ErrBadRequest, format)
	}
	proofs, _ := dated.ParseProofs(p.Dates)
	proofs = slices.DeleteFunc(proofs, func(p dated.Proof) bool { return p.Stamp.Kind != kind })
	if len(proofs) == 0 {
		return ExportedStamp{}, fmt.Errorf("it has no stamp from %s; authors get one with dockchain run --timestamp", source)
	}
	proof := proofs[max(0, slices.IndexFunc(proofs, verifiesByDefault))]
	file, err := proof.Export()
	return ExportedStamp{Ref: p.Ref, Checkpoint: proof.Checkpoint.Text(), Stamp: file}, err
}

func verifiesByDefault(p dated.Proof) bool {
	_, _, err := dated.Trust{}.Check(p.Stamp, p.Checkpoint.Text())
	return err == nil
}
