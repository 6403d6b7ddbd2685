package upstream

import (
	"os"
	"regexp"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
)

// docs/ci.md, "kaniko": the mapping leads to the node. kaniko splits it at the first slash, and uses the host only as
// the default registry for the rest (https://github.com/GoogleContainerTools/kaniko/issues/3182).
func TestKanikoRegistryMap(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../docs/ci.md")
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(`--registry-map quay.io=([^/]+)/(\S+)`).FindStringSubmatch(string(manual))
	if m == nil {
		t.Fatal("the manual has no --registry-map")
	}
	host, prefix := m[1], m[2]
	repo, err := name.NewRepository(prefix+"/org/app", name.WithDefaultRegistry(host))
	if err != nil || repo.RegistryStr() != host || repo.RepositoryStr() != "quay.io/org/app" {
		t.Errorf("kaniko would pull %s: %v", repo, err)
	}
}
