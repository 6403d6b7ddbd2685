package descriptions

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func release(name string, n int, title, description string) *ledger.Release {
	repo, tag, _ := strings.Cut(name, ":")
	r := ledgertest.Release(repo, tag, n)
	r.Title, r.Description = title, description
	return &r
}

func newLog(t *testing.T) (*ledger.Ledger, ledger.AuthorID, ledger.Key) {
	t.Helper()
	l, key := ledger.New(ledger.NewMem(), "test"), ledgertest.Key(1)
	author, err := l.Incept(t.Context(), ledger.Inception{
		Network: "test", Keys: []ledger.PublicKey{key.Public()}, Threshold: 1,
		Next: []string{ledgertest.Key(2).Public().Fingerprint()}, NextThreshold: 1,
	}, key)
	if err != nil {
		t.Fatal(err)
	}
	return l, author, key
}

func TestMayInheritReadmeAgreesWithSource(t *testing.T) {
	t.Parallel()
	l, author, key := newLog(t)
	f, first := NewFinder(l), release("app:1", 1, "", "")
	readme := &ledger.Attest{
		Name: "app:1", Subject: first.Image.Digest, PredicateType: ledger.ReadmePredicate,
		Content: &ledger.Descriptor{MediaType: "text/markdown", Digest: first.Torrents.Digest, Size: 1},
	}
	var heirs []uint64
	for _, s := range []ledger.Statement{first, readme, release("tool:1", 2, "", ""), release("app:2", 3, "", "")} {
		p, err := l.Append(t.Context(), author, []ledger.Key{key}, s)
		if err != nil {
			t.Fatal(err)
		}
		e, _, _ := p.Verify()
		if e.Release == nil {
			continue
		}
		source, err := f.Source(index.RecordOf(e), Readme)
		if may := f.MayInheritReadme(author, e.Index); may != (source != nil) || err != nil {
			t.Errorf("MayInheritReadme(%d) = %t, but Source = %v, %v", e.Index, may, source, err)
		}
		if source != nil {
			heirs = append(heirs, e.Index)
		}
	}
	if len(heirs) != 1 || heirs[0] != 4 {
		t.Errorf("the heirs are the entries %v, want [4]", heirs)
	}
}

func TestDescribe(t *testing.T) {
	t.Parallel()
	l, author, key := newLog(t)
	f, signature := NewFinder(l), "app:sha256-"+strings.Repeat("a", 64)+".sig"
	var last index.Record
	for _, step := range []struct {
		name   string
		append ledger.Statement
		want   string // of the last release
	}{
		{"nothing given", release("app:1", 1, "", ""), "/"},
		{"its own", release("app:1", 2, "App", "old"), "App/old"},
		{"the same tag", release("app:1", 3, "", ""), "App/old"},
		{"one part", release("app:2", 4, "", "new"), "App/new"},
		{"another repository", release("tool:1", 5, "Tool", ""), "Tool/"},
		{"a signature", release(signature, 6, "Signature", ""), "Signature/"},
		{"the newest", release("app:3", 7, "", ""), "App/new"},
		{"a revoked tag", &ledger.Revoke{Repo: "app", Tag: "2"}, "App/new"},
		{"a revoked digest", &ledger.Revoke{Digest: release("app:2", 4, "", "").Image.Digest}, "App/old"},
		{"the image under another tag", release("app:alias", 2, "", ""), "App/old"},
		{"that tag revoked, which ends the replaced release", &ledger.Revoke{Repo: "app", Tag: "alias"}, "App/old"},
	} {
		p, err := l.Append(t.Context(), author, []ledger.Key{key}, step.append)
		if err != nil {
			t.Fatal(err)
		}
		if e, _, _ := p.Verify(); e.Release != nil {
			last = index.RecordOf(e)
		}
		r := last
		err = f.Describe(&r)
		if got := r.Title + "/" + r.Description; got != step.want || err != nil {
			t.Errorf("%s: %q, want %q (%v)", step.name, got, step.want, err)
		}
	}
}
