package ledger_test

import (
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestReadme(t *testing.T) {
	t.Parallel()
	image := digest.FromString("image")
	for name, document := range map[string]string{"library/app:1": "# App\n", strings.Repeat("a", 2*ledger.MaxTitle): strings.Repeat("b", ledger.MaxReadme)} {
		a := ledgertest.NewReadme(image, name, []byte(document))
		if err := a.Check(); err != nil {
			t.Errorf("%.20s: no log takes it: %v", name, err)
		}
		if d, ok := a.Readme(); !ok || a.Subject != image || d.Digest != digest.FromString(document) || d.Size != int64(len(document)) {
			t.Errorf("%.20s: read again: %+v, %v", name, d, ok)
		}
	}
	for name, change := range map[string]func(*ledger.Attest){
		"another predicate":     func(a *ledger.Attest) { a.PredicateType += "1" },
		"no document":           func(a *ledger.Attest) { a.Content, a.Predicate = nil, []byte("{}") },
		"another kind of file":  func(a *ledger.Attest) { a.Content.MediaType = "text/html" },
		"an empty document":     func(a *ledger.Attest) { a.Content.Size = 0 },
		"a document too large":  func(a *ledger.Attest) { a.Content.Size = ledger.MaxReadme + 1 },
		"a document of no size": func(a *ledger.Attest) { a.Content.Size = -1 },
	} {
		a := ledgertest.NewReadme(image, "app:1", []byte("a"))
		change(a)
		if d, ok := a.Readme(); ok {
			t.Errorf("%s: %+v is taken for a README", name, d)
		}
	}
}
