package doctor

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestCheckReleases(t *testing.T) {
	t.Parallel()
	n := &fakeNode{}
	if lines := checkReleases(t.Context(), &Patient{Node: n}); lines != nil {
		t.Errorf("with nothing missing: %+v", lines)
	}
	n.status.MissingReleases = &api.MissingReleases{Count: 4, Refs: []string{"me/a:4", "me/a:3", "me/a:2", "me/a:1"}}
	const want = "4 of your releases are not on this disk: me/a:4, me/a:3, me/a:2 and 1 more"
	got := checkReleases(t.Context(), &Patient{Node: n})
	if len(got) != 1 || got[0].State != Warn || got[0].Text != want || !strings.Contains(got[0].Mend, "fetch me/a:4") {
		t.Errorf("got %+v", got)
	}
}
