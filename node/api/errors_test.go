package api

import (
	"errors"
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

func TestIsSuperseded(t *testing.T) {
	t.Parallel()
	refused := func(rules ...string) error {
		reasons := []ledger.Reason{{Rule: ledger.RuleSigned, OK: true}}
		for _, r := range rules {
			reasons = append(reasons, ledger.Reason{Rule: r})
		}
		return fmt.Errorf("pulling: %w", &RejectedError{Verdict: ledger.Verdict{Reasons: reasons}})
	}
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"nothing wrong":           {nil, false},
		"something else":          {errors.New("cut"), false},
		"released again":          {refused(ledger.RuleLatest), true},
		"released again, revoked": {refused(ledger.RuleLatest, ledger.RuleUnrevoked), false},
	} {
		if got := IsSuperseded(c.err); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
