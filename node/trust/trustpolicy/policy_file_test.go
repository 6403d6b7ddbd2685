package trustpolicy

import (
	"os"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// The node's own registry host is stripped from rules, including hand-written ones: localhost:5000/alice/app is
// alice/app.
func TestOwnRegistryInRules(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.file.deps.IsRegistry = func(host string) bool { return host == "localhost:5000" }
	alice := authortest.NewAuthor(t)
	file := "# mine\n[[person]]\nname = 'alice'\nkeys = ['" + string(alice.ID) + "']\n\n" +
		"[[rule]]\nimages = 'localhost:5000/" + string(alice.ID) + "/*'\nsignatures = 1\n\n[[rule]]\nimages = 'localhost:5000/quay.io/org/*'\nsignatures = 1\n"
	if err := os.WriteFile(w.file.path, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, repository := range []string{string(alice.ID) + "/app", "quay.io/org/app"} {
		if len(w.People().RulesFor(repository)) == 0 {
			t.Errorf("no rule covers %s", repository)
		}
	}
	s, err := w.Require(t.Context(), api.TrustRule{Images: "http://localhost:5000/alice/", Signatures: 1})
	if err != nil || !strings.Contains(strings.Join(s.Notes, " "), "alice/") || len(s.Rules) != 2 && len(s.Rules) != 3 {
		t.Fatalf("%+v, %v", s, err)
	}
	text, err := os.ReadFile(w.file.path)
	if err != nil || !strings.Contains(string(text), "# mine") || strings.Contains(string(text), "localhost") {
		t.Errorf("%v in\n%s", err, text)
	}
}
