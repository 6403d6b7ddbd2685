package logs

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger/policy"
)

// Judge gives the verdict.
type Judge struct {
	*Room

	log *slog.Logger
	// Rule says whose cosignatures are kept, and whether content without them is
	// refused. The Ledger was told to require it.
	Rule     policy.Rule
	Verdicts *Verdicts
	Blocks   *Blocks // nil: there are none
}

// NewJudge makes a judge who has heard of nothing yet.
func NewJudge(r *Room, rule policy.Rule, log *slog.Logger) *Judge {
	return &Judge{Room: r, log: log, Rule: rule, Verdicts: NewVerdicts()}
}
