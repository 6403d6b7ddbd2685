package ledgertest

import "testing"

// Harness tells a conformance suite how to open the store type S under test.
type Harness[S any] struct {
	// Open returns an empty store that is closed when the test ends.
	Open func(t *testing.T) S
	// Reopen closes s, as a crash or restart would, and opens the same data again. It is nil for non-persistent
	// stores.
	Reopen func(t *testing.T, s S) S
}

// Run runs each of tests on a fresh store. If h.Reopen is set, it also runs the reopen test.
func (h Harness[S]) Run(t *testing.T, tests map[string]func(*testing.T, S), reopen func(*testing.T, Harness[S])) {
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, h.Open(t))
		})
	}
	if h.Reopen == nil {
		return
	}
	t.Run("reopen", func(t *testing.T) {
		t.Parallel()
		reopen(t, h)
	})
}
