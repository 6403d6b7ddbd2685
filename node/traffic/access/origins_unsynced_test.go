package access

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

func loadWithLog(t *testing.T, records kv.Bucket, path string) *Origins {
	t.Helper()
	s := loadOrigins(t, records)
	must(t, s.OpenLog(path), s.Migrate(nil, false))
	return s
}

// After any history, a killed node knows all origins. A power cut may lose one, but never that of private bytes in a
// partial file, and it never labels bytes with another download's origin.
func TestOriginsAfterCrash(t *testing.T) {
	t.Parallel()
	add := func(o Origin) func(*Origins) error { return func(s *Origins) error { return s.AddToPartial(layer, o) } }
	steps := map[string]func(*Origins) error{
		"public":   add(public),
		"intranet": add(Origin{Source: FromRegistry, Scope: Intranet, Repository: app}),
		"private":  add(private),
		"pieces":   add(Origin{}),
		"commit":   func(s *Origins) error { return s.CommitPartial(layer) },
		"forget":   func(s *Origins) error { return s.ForgetPartial(layer) },
		"prune":    func(s *Origins) error { return s.Prune(func(_ digest.Digest, forget func()) { forget() }) },
		"sync":     (*Origins).Sync,
	}
	for _, history := range []string{
		"public", "private", "public commit", "private commit", "public private", "public pieces", "public intranet",
		"public forget intranet", "public commit private", "public commit prune", "public commit sync",
		"public sync commit intranet", "public sync commit pieces", "public sync prune intranet",
	} {
		records, path := new(kv.Mem), filepath.Join(t.TempDir(), "log")
		s := loadWithLog(t, records, path)
		for step := range strings.FieldsSeq(history) {
			must(t, steps[step](s))
		}
		want, hasFile := s.OfPartial(layer)
		log, _ := os.ReadFile(path)
		for _, n := range []int{0, len(log) / 2, len(log) * 3 / 4, len(log)} {
			must(t, os.WriteFile(path, log[:n], 0o600))
			after := loadWithLog(t, records, path)
			got, ok := after.OfPartial(layer)
			if n < len(log) {
				got = got.WithoutCheck() // a torn line may cost a check
			}
			if n == len(log) && (got != want || !slices.Equal(after.Of(layer), s.Of(layer))) ||
				hasFile && got != want && (ok || want.NeedsLogin()) {
				t.Errorf("%s, with %d of %d bytes: partial %v, stored %v", history, n, len(log), got, after.Of(layer))
			}
		}
	}
}

func TestLogSparesTheDatabase(t *testing.T) {
	t.Parallel()
	records, path := new(kv.Mem), filepath.Join(t.TempDir(), "log")
	s := loadWithLog(t, records, path)
	must(t, s.AddToPartial(layer, public), s.AddToPartial(layer, public), s.CommitPartial(layer))
	if got := marksOf(t, records); got != "" {
		t.Errorf("a download has written the keys %q", got)
	}
	if got := loadWithLog(t, new(kv.Mem), path).Of(layer); got != nil {
		t.Errorf("a new database has taken %v from the log", got)
	}
}

func FuzzParseLog(f *testing.F) {
	f.Add(logEntry{layer, true, public}.line())
	f.Fuzz(func(t *testing.T, text string) {
		for _, e := range parseLog(text) {
			if !strings.Contains(text, e.line()) {
				t.Errorf("the log does not have %v", e)
			}
		}
	})
}
