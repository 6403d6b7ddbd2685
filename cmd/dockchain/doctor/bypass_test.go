package doctor

import (
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

// A strict setup also enforces blocks, so it matters without any rule.
func TestBrokenStrictWarnsWithoutRules(t *testing.T) {
	t.Parallel()
	p := &Patient{Bypasses: []setup.Bypass{{Client: "podman"}, {Client: "docker", Fix: "again", Broken: true}}}
	if got := checkClients(t.Context(), p); len(got) != 1 || got[0].State != Warn || got[0].Mend != "again" {
		t.Errorf("got %+v, want one warning about docker", got)
	}
}
