package registry

import (
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// An alias cannot shadow a repository or registry unless forced. A push under an alias is told which author it refers
// to.
func TestAliasConflicts(t *testing.T) {
	t.Parallel()
	f, l := newListing(t, nil)
	f.push("team/app", "1", makeImage(t, "layer"))
	f.push("plain", "1", makeImage(t, "layer"))
	for name, want := range map[string]string{
		"team": "team/app", "quay.io": "registry quay.io", "localhost": "registry localhost",
		"plain": "", "tea": "", "team-2": "", "alice": "", "Not A Name": "",
	} {
		err := f.registry.MayName(t.Context(), api.Alias{Name: name})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
		if err := f.registry.MayName(t.Context(), api.Alias{Name: name, Force: true}); err != nil {
			t.Errorf("%s by force: %v", name, err)
		}
	}
	l.aliases = []api.Alias{{Name: "alice", Author: myID}, {Name: "team", Author: myID}}
	if a := f.want(f.do("POST", "/v2/alice/app/blobs/uploads/", nil), 403); !strings.Contains(string(a.body), myID) {
		t.Errorf("a push to an author's name: %s", a.body)
	}
	if got := f.pages("/v2/_catalog"); !slices.Equal(got, []string{"plain"}) {
		t.Errorf("the catalogue has %v, of which team/app cannot be pulled", got)
	}
}
