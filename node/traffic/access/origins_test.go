package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

var (
	layer   = digest.FromString("layer")
	public  = Origin{Source: FromRegistry, Scope: Public, Repository: elsewhere}
	private = Origin{Source: FromRegistry, Scope: NodeLogin, Repository: app}
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func loadOrigins(t *testing.T, records kv.Bucket) *Origins {
	t.Helper()
	s, err := LoadOrigins(records, false)
	must(t, err)
	return s
}

// marksOf returns the prefixes of all keys about layer.
func marksOf(t *testing.T, records kv.Bucket) (all string) {
	must(t, records.View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, "", "") {
			if prefix, ok := strings.CutSuffix(key, layer.String()); ok {
				all += prefix
			}
		}
		return nil
	}))
	return all
}

func TestRepositoryMustSupplyEveryByte(t *testing.T) {
	t.Parallel()
	for _, o := range []Origin{private, {Source: FromRegistry, Scope: Public, Repository: private.Repository}} {
		if got := Mix(Mix(public, o), o); got.IsConfirmed() || got.Scope != o.Scope {
			t.Errorf("parts from %v and %v have the origin %v", public, o, got)
		}
	}
}

func TestOriginsAddUpAndLast(t *testing.T) {
	t.Parallel()
	records := new(kv.Mem)
	s := loadOrigins(t, records)
	open := Origin{Source: FromRegistry, Scope: Public, Repository: private.Repository}
	must(t, s.AddToPartial(layer, open), s.AddToPartial(layer, private), s.AddToPartial(layer, open))
	must(t, loadOrigins(t, records).CommitPartial(layer))
	if got := marksOf(t, records); got != "origins/" {
		t.Errorf("a blob with private bytes has the keys %q", got)
	}
	must(t, loadOrigins(t, records).Add(layer, public))
	s = loadOrigins(t, records)
	if got := s.Of(layer); !slices.Equal(got, []Origin{public, private}) {
		t.Errorf("origins: %v", got)
	}
	for i := range 2 * maxOrigins {
		s.insert(layer, Origin{Source: FromRegistry, Scope: ClientLogin, Repository: fmt.Sprint(app, i)})
	}
	if got := s.Of(layer); len(got) != maxOrigins || got[0] != public {
		t.Errorf("after a flood: %d origins, the first is %v", len(got), got[0])
	}
	must(t, s.Prune(func(_ digest.Digest, forget func()) { forget() }))
	if got := marksOf(t, records); got != "" {
		t.Errorf("a deleted blob has the keys %q", got)
	}
}

func TestMigrate(t *testing.T) {
	t.Parallel()
	plain, lister := OldRepository{Name: app}, OldRepository{Name: sibling}
	withLogin, restricted := OldRepository{Name: app, HadLogin: true}, OldRepository{Name: app, Restricted: true}
	const login = loginMark + "team.example "
	for _, tt := range []struct {
		name, mark     string
		strict         bool
		listedBy       []OldRepository
		want, wantKeys string
	}{
		{"public", publicMark, true, []OldRepository{plain}, "[old intranet " + app + "]", "origins/"},
		{"perhaps false", publicMark, false, []OldRepository{withLogin}, "[old-mark node-login " + app + "]", "origins/"},
		{"not listed", publicMark, false, nil, "[]", ""},
		{"unmarked", "", false, []OldRepository{plain}, "[old node-login " + app + "]", "origins/"},
		{"unmarked and strict", "", true, []OldRepository{plain}, "[]", ""},
		{"login", login, true, []OldRepository{withLogin}, "[registry node-login " + app + "]", "origins/"},
		{"listed by another", login, false, []OldRepository{restricted, lister}, "[old client-login " + app + "]", "origins/"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			records := new(kv.Mem)
			must(t, records.Update(func(tx kv.Txn) error { return setIf(tx, tt.mark != "", tt.mark+layer.String(), "") }))
			for i := range tt.listedBy {
				tt.listedBy[i].Blobs = []digest.Digest{layer}
			}
			s := loadOrigins(t, records)
			before := s.NeedsMigration()
			must(t, s.DeleteMarks()) // too early, so it must delete nothing
			must(t, s.Migrate(tt.listedBy, tt.strict), s.DeleteMarks())
			load(t, records, false)
			if !before || s.NeedsMigration() {
				t.Errorf("needed before: %t, after: %t", before, s.NeedsMigration())
			}
			if got, keys := fmt.Sprint(s.Of(layer)), marksOf(t, records); got != tt.want || keys != tt.wantKeys {
				t.Errorf("got %s with the keys %q, want %s with %q", got, keys, tt.want, tt.wantKeys)
			}
		})
	}
}

func TestRefusedOldMarkIsForLoginsOnly(t *testing.T) {
	t.Parallel()
	records := new(kv.Mem)
	s := loadOrigins(t, records)
	must(t, s.Add(layer, Origin{Source: FromOldMark, Scope: NodeLogin, Repository: app}), s.DropOldMarks(app))
	if got := loadOrigins(t, records).Of(layer); Decide(As(User), app, got...) == Allow || Decide(As(Local), app, got...) != Allow {
		t.Errorf("origins: %v", got)
	}
}
