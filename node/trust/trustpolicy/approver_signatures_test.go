package trustpolicy

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/offline"
)

// world is a node without a network that has the logs of others.
type world struct {
	*Approver
	t testing.TB
}

func newWorld(t testing.TB) world {
	t.Helper()
	l := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{IsRegistry: isLocalRegistry})
	path := filepath.Join(t.TempDir(), "trust.toml")
	file := NewPolicyFile(path, PolicyFileDeps{Store: l.Store}, authortest.DiscardLogger)
	return world{NewApprover(file, ApproverDeps{
		Net:     offline.Network{},
		Me:      l.Me,
		Store:   l.Store,
		Blobs:   l.Blobs,
		Ledger:  l.Ledger,
		Dates:   l.Dates,
		Catalog: l.Catalog,
		Syncer:  l.Syncer,
	}, authortest.DiscardLogger), t}
}

// says has a log say things, and this node read it.
func (w world) says(a *authortest.Author, all ...ledger.Statement) {
	w.t.Helper()
	for _, st := range all {
		if _, err := a.Ledger.Append(w.t.Context(), a.ID, []ledger.Key{a.Key}, st); err != nil {
			w.t.Fatal(err)
		}
	}
	authortest.ImportLog(w.t, w.deps.Ledger, a)
	var entries []*ledger.Entry
	if err := w.deps.Ledger.EntriesOf(w.t.Context(), a.ID, 0, func(e *ledger.Entry) error { entries = append(entries, e); return nil }); err != nil {
		w.t.Fatal(err)
	}
	if err := w.deps.Store.NoteAbout(entries...); err != nil {
		w.t.Fatal(err)
	}
	w.OnEntries(entries)
}

func (w world) trusts(name string, keys ...string) {
	w.t.Helper()
	if _, err := w.Trust(w.t.Context(), api.TrustRequest{Name: name, Keys: keys}); err != nil {
		w.t.Fatal(err)
	}
}

func (w world) requires(n int, images string, of ...string) {
	w.t.Helper()
	if _, err := w.Require(w.t.Context(), api.TrustRule{Images: images, Signatures: n, Of: of}); err != nil {
		w.t.Fatal(err)
	}
}

// wants asks for the image of another registry.
func (w world) wants(what string, ok bool, says string) {
	w.t.Helper()
	reason, _ := w.Evaluate(w.t.Context(), Use{Repositories: []string{anImage.Repository}, Digest: anImage.Digest})
	if reason.OK != ok || !strings.Contains(reason.Text, says) {
		w.t.Errorf("%s: ok is %t, want %t with %q: %s", what, reason.OK, ok, says, reason.Text)
	}
}

var anImage = ledger.ImageSignature{Repository: "quay.io/org/app", Digest: digest.FromString("image")}

func attest(t testing.TB, s ledger.ImageSignature) ledger.Statement {
	t.Helper()
	a, err := s.Attest()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestRevokedSignature(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := authortest.NewAuthor(t)
	w.trusts("alice", string(alice.ID))
	w.requires(1, "quay.io/org/app")
	w.says(alice, attest(t, anImage), &ledger.Revoke{Digest: anImage.Digest, Reason: "it has a hole"})
	w.wants("taken back", false, `alice: revoked, entry 2 revokes it, saying "it has a hole"`)
}
