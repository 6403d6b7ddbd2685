package loader

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/dockchains/dockchain/node/api"
)

func TestLoadersFollowNetworks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		first, acme := api.Network{Name: "public", First: true}, api.Network{Name: "acme"}
		lists := [][]api.Network{{first}, {first, acme}, {first, acme}, {first, {Name: "x", State: "broken"}}, {acme}}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		list := func(context.Context) (next []api.Network, _ error) {
			synctest.Wait()
			if len(lists) == 0 {
				cancel()
				return nil, ctx.Err()
			}
			next, lists = lists[0], lists[1:]
			return next, nil
		}
		var got []string
		eachSecondary(ctx, list, func(ctx context.Context, name string) {
			got = append(got, "start "+name)
			<-ctx.Done()
			got = append(got, "stop "+name)
		})
		if want := []string{"start acme", "stop acme", "start acme", "stop acme"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
