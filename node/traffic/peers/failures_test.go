package peers

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/node/api"
)

func TestFailuresAreBoundedText(t *testing.T) {
	var f Failures
	for i := range 2 * maxFailures {
		f.Record(fmt.Sprint(i), errors.New("earlier"))
		f.Record(fmt.Sprint(i), fmt.Errorf("last\n\x1b%5000s%w", "", api.ErrRejected))
		f.Record(fmt.Sprint(i), nil)
		f.Record(fmt.Sprint(i), errors.New("all dials failed; dial backoff"))
	}
	err := f.Explain(api.ErrTimeout)
	text := err.Error()
	if p, _ := api.Lookup(err); p.Exit != 10 || len(text) > 3000 || strings.ContainsAny(text, "\n\x1b") ||
		!strings.Contains(text, `0: "last`) || !strings.HasSuffix(text, "and 492 more") {
		t.Errorf("exit %d: %q", p.Exit, text)
	}
}

func TestFailuresNameTheFirstRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f Failures
		f.Record("a", &sentinel.RelayBudgetError{Until: time.Now().Add(time.Hour)})
		f.Record("b", &sentinel.RelayBudgetError{Until: time.Now().Add(61 * time.Second)})
		err := f.Explain(api.ErrTimeout)
		if p, _ := api.Lookup(err); p.Exit != 10 || !strings.Contains(err.Error(), "until 00:02 UTC; to avoid") {
			t.Errorf("exit %d: %v", p.Exit, err)
		}
		time.Sleep(time.Hour)
		if b := f.RelayBudget(); b != nil {
			t.Errorf("after the renewal: %v", b)
		}
	})
}
