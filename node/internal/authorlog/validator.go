package authorlog

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger/policy"
)

// Validator gives the verdict.
type Validator struct {
	*Room

	log *slog.Logger
	// Rule says whose cosignatures are kept, and whether content without them is
	// refused. The Ledger was told to require it.
	Rule     policy.Rule
	Verdicts *VerdictCache
	Blocks   *Blocks // nil: there are none
}

// NewValidator makes a judge who has heard of nothing yet.
func NewValidator(r *Room, rule policy.Rule, log *slog.Logger) *Validator {
	return &Validator{Room: r, log: log, Rule: rule, Verdicts: NewVerdictCache()}
}
