package trustpolicy

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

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
