package peers

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/node/api"
)

const (
	maxFailures      = 500 // holders that one download remembers
	maxShownFailures = 8   // holders that an error names
	maxFailureText   = 300 // length of one holder's name or error
)

// Failures keeps the last error of each holder of a download. A holder is a peer ID, an address or a web seed. The zero
// value is ready to use, also concurrently.
type Failures struct {
	mu   sync.Mutex
	last map[string]error // nil for a holder that has not failed
	call error            // why the node of the link has not been met; see Seeker.Call
}

// RecordCall sets why the node of the link has not been met. nil clears it.
func (f *Failures) RecordCall(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.call = err
}

// Record adds a holder. Unless err is nil, it becomes that holder's last error.
func (f *Failures) Record(holder string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.last == nil {
		f.last = map[string]error{}
	}
	if before, isKnown := f.last[holder]; isKnown || len(f.last) < maxFailures {
		if err == nil || (before != nil && isDialBackoff(err)) {
			err = before
		}
		f.last[holder] = err
	}
}

// isDialBackoff reports whether libp2p has skipped a dial because of an earlier error, which says more. Importing its
// sentinel would link its transports.
func isDialBackoff(err error) bool { return strings.HasSuffix(err.Error(), "dial backoff") }

// RelayBudget returns the used-up relay budget that renews first, or nil.
func (f *Failures) RelayBudget() (first *sentinel.RelayBudgetError) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, err := range f.last {
		b, ok := errors.AsType[*sentinel.RelayBudgetError](err)
		if ok && time.Now().Before(b.Until) && (first == nil || b.Until.Before(first.Until)) {
			first = b
		}
	}
	return first
}

// Explain adds the holders' last errors to timeout. They become text, so that no peer can choose the exit code.
func (f *Failures) Explain(timeout error) error {
	if budget := f.RelayBudget(); budget != nil {
		timeout = fmt.Errorf("%w: %w", api.ErrTimeout, api.WithRelayAdvice(budget))
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.call != nil {
		timeout = fmt.Errorf("%w: %w", timeout, f.call)
	}
	var failed, silent []string
	for _, holder := range slices.Sorted(maps.Keys(f.last)) {
		name := CleanText(holder, maxFailureText)
		if err := f.last[holder]; err != nil {
			withoutName := strings.NewReplacer("dial tcp "+holder+": ", "", " "+holder+":", " it:")
			text := withoutName.Replace(err.Error())
			if _, causes, ok := strings.Cut(text, "all dials failed; "); ok {
				text = causes
			}
			failed = append(failed, fmt.Sprintf("%s: %q", name, CleanText(text, maxFailureText)))
		} else {
			silent = append(silent, name+": no data in time")
		}
	}
	all := append(failed, silent...)
	if len(all) == 0 {
		return timeout
	}
	if more := len(all) - maxShownFailures; more > 0 {
		all = append(all[:maxShownFailures], fmt.Sprintf("and %d more", more))
	}
	return fmt.Errorf("%w; last error of each holder: %s", timeout, strings.Join(all, ", "))
}
