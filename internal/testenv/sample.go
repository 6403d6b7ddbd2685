package testenv

import (
	"crypto/sha256"
	"math/rand/v2"
	"os"
	"testing"
)

// Nightly reports whether tests should run at full size, however long that takes. DOCKCHAIN_NIGHTLY=1 turns it on.
func Nightly() bool { return os.Getenv("DOCKCHAIN_NIGHTLY") == "1" }

// Sample picks n test cases to keep a test short. It splits cases into n equal parts and takes one from each, in
// order. The choice depends only on the test's name, so it is the same on every run. If [Nightly] is on, Sample
// returns all cases.
func Sample[T any](t testing.TB, cases []T, n int) []T {
	t.Helper()
	if Nightly() || n >= len(cases) {
		return cases
	}
	t.Logf("trying %d of %d cases; DOCKCHAIN_NIGHTLY=1 tries all", n, len(cases))
	random := rand.New(rand.NewChaCha8(sha256.Sum256([]byte(t.Name()))))
	sample := make([]T, n)
	for i := range sample {
		from, to := i*len(cases)/n, (i+1)*len(cases)/n
		sample[i] = cases[from+random.IntN(to-from)]
	}
	return sample
}
