package access

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

var (
	falseMark = Origin{Source: FromRegistry, Scope: Public, Repository: app}
	oldMark   = falseMark.FromEarlierVersion()
)

// saveAsEarlierVersion sets a record as a version does that knows no checks.
func saveAsEarlierVersion(t *testing.T, records kv.Bucket, prefix, text string) {
	t.Helper()
	must(t, records.Update(func(tx kv.Txn) error { return setIf(tx, text != "", prefix+layer.String(), text) }))
}

func wantOrigins(t *testing.T, records kv.Bucket, when string, want ...Origin) {
	t.Helper()
	if got := loadOrigins(t, records).Of(layer); !slices.Equal(got, want) {
		t.Errorf("%s: origins = %#v, want %#v", when, got, want)
	}
}

func TestOnlyOriginsThatOpenBlobsAreOldMarks(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"registry public " + app:     true,
		"member intranet " + app:     true,
		"swarm public " + app:        true,
		"registry public ":           false, // the empty blob
		"registry node-login " + app: false,
		"redirect intranet " + app:   false,
		"old intranet " + app:        false,
	} {
		records := new(kv.Mem)
		saveAsEarlierVersion(t, records, originsKey, text)
		if got := len(loadOrigins(t, records).WithOldMarks()) > 0; got != want {
			t.Errorf("%q is an old mark: %t, want %t", text, got, want)
		}
	}
}

func TestCheckSurvivesRestartAndDowngrade(t *testing.T) {
	t.Parallel()
	records := new(kv.Mem)
	saveAsEarlierVersion(t, records, originsKey, falseMark.String())
	wantOrigins(t, records, "after the upgrade", oldMark)
	must(t, loadOrigins(t, records).Add(layer, falseMark), loadOrigins(t, records).Add(layer, oldMark))
	wantOrigins(t, records, "after the check", falseMark)

	saveAsEarlierVersion(t, records, originsKey, falseMark.String()+"\n"+public.String())
	wantOrigins(t, records, "after a downgrade", falseMark, public.FromEarlierVersion())
	saveAsEarlierVersion(t, records, checkedKey, "")
	wantOrigins(t, records, "after a repair", oldMark, public.FromEarlierVersion())

	must(t, loadOrigins(t, records).Add(layer, public))
	saveAsEarlierVersion(t, records, originsKey, "")
	must(t, loadOrigins(t, records).Prune(func(_ digest.Digest, forget func()) { forget() }))
	if got := marksOf(t, records); got != "" {
		t.Errorf("a blob that an earlier version has deleted has the keys %q", got)
	}
}

func TestRefusalOutlastsOldMarks(t *testing.T) {
	t.Parallel()
	records := new(kv.Mem)
	saveAsEarlierVersion(t, records, originsKey, falseMark.String())
	must(t, loadOrigins(t, records).Refuse(layer, oldMark, true))
	if got := marksOf(t, records); got != "checked/origins/" {
		t.Errorf("a refused blob has the keys %q", got)
	}
	s := loadOrigins(t, records)
	must(t, s.Add(layer, oldMark), s.Add(layer, public.FromEarlierVersion())) // as members name them
	origins := loadOrigins(t, records).Of(layer)
	for role := range Local + 1 {
		if got := Decide(As(role), app, origins...) == Allow; got == As(role).IsOutsider() {
			t.Errorf("role %d may read it: %t; origins: %v", role, got, origins)
		}
	}
	must(t, s.Add(layer, falseMark))
	if origins := loadOrigins(t, records).Of(layer); Decide(As(Served), app, origins...) != Allow {
		t.Errorf("a new proof does not open it: %v", origins)
	}
}

func TestDownloadKeepsItsCheck(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		parts []Origin
		want  Origin
	}{
		"new":   {[]Origin{falseMark}, falseMark},
		"old":   {[]Origin{oldMark}, oldMark},
		"mixed": {[]Origin{falseMark, oldMark, falseMark}, oldMark},
	} {
		for _, isLogged := range []bool{false, true} {
			records, log := new(kv.Mem), filepath.Join(t.TempDir(), "log")
			start := func() *Origins { // as after a crash
				s := loadOrigins(t, records)
				if isLogged {
					must(t, s.OpenLog(log))
				}
				return s
			}
			must(t, start().Migrate(nil, false))
			for _, o := range c.parts {
				must(t, start().AddToPartial(layer, o))
			}
			must(t, start().CommitPartial(layer))
			if got := start().Of(layer); !slices.Equal(got, []Origin{c.want}) {
				t.Errorf("%s, logged: %t: origins = %#v, want %#v", name, isLogged, got, c.want)
			}
		}
	}
}

func TestLogOfEarlierVersionHasOldMarks(t *testing.T) {
	t.Parallel()
	s, log := loadOrigins(t, new(kv.Mem)), filepath.Join(t.TempDir(), "log")
	line := logEntry{digest: layer, isStored: true, origin: falseMark}.line()
	must(t, s.Migrate(nil, false), os.WriteFile(log, []byte(line+"\n"), 0o600), s.OpenLog(log))
	if got := s.Of(layer); !slices.Equal(got, []Origin{oldMark}) {
		t.Errorf("origins = %#v, want an old mark", got)
	}
}
