package trustpolicy

import (
	"log/slog"
	"os"
	"path/filepath"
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

// A file that is not valid TOML may hold any rule, so it refuses every image. Once it was valid, those rules stay.
func TestInvalidTOMLDropsNoRule(t *testing.T) {
	t.Parallel()
	path, log := filepath.Join(t.TempDir(), "trust.toml"), slog.New(slog.DiscardHandler)
	write := func(images string) {
		if err := os.WriteFile(path, []byte("[[rule]]\nsignatures = 0\nimages = "+images), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("debian")
	file := NewPolicyFile(path, PolicyFileDeps{}, log)
	u := Use{Repositories: []string{"quay.io/org/app"}}
	reason, applies := NewApprover(file, ApproverDeps{}, log).Evaluate(t.Context(), u)
	if !applies || reason.OK || !strings.Contains(reason.Text, "line 3: a quote is missing") {
		t.Errorf("Evaluate = %+v, %t; want a refusal that names line 3", reason, applies)
	}
	write(`"debian"`)
	if err := file.Err(); err != nil {
		t.Fatal(err)
	}
	write("“debian”")
	if rules := file.People().Rules; file.Err() == nil || len(rules) != 1 {
		t.Errorf("got the rules %v and the error %v, want the last valid rule and an error", rules, file.Err())
	}
}
