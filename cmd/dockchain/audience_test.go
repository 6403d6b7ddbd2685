package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestAudience(t *testing.T) {
	t.Parallel()
	public := api.Network{Name: "public", First: true}
	acme, lab := api.Network{Name: "acme", Private: true}, api.Network{Name: "lab", Private: true}
	for _, tt := range []struct {
		networks   []api.Network
		name, want string
	}{
		{[]api.Network{public}, "", "everybody in the public network"},
		{[]api.Network{public, acme, lab}, "", "everybody in the public network, not only the members of acme or lab"},
		{[]api.Network{public, acme}, "public", "everybody in the public network, not only the members of acme"},
		{[]api.Network{public, acme, lab}, "lab", "all members of the private network lab"},
		{[]api.Network{{Name: "team", First: true}}, "", "anybody who joins the open network team"},
		{[]api.Network{{Name: "team", First: true, Private: true}, lab}, "", "all members of the private network team"},
	} {
		a, err := newAudience(tt.networks, tt.name)
		var stderr strings.Builder
		newUI(t.Output(), &stderr).noteAudience(a)
		if want := "Audience: " + tt.want + ".\n"; err != nil || stderr.String() != want {
			t.Errorf("got %q, %v; want %q", &stderr, err, want)
		}
	}
	if _, err := newAudience([]api.Network{public}, "acme"); !errors.Is(err, api.ErrNoNetwork) {
		t.Errorf("an unknown network: %v", err)
	}
}
