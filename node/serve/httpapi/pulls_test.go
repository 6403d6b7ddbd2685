package httpapi

import (
	"context"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
)

func TestPulls(t *testing.T) {
	t.Parallel()
	list := []api.PullRecord{{ID: 7, Started: day, Name: "quay.io/org/app:1", State: api.PullDone, FromPeers: 1, FromUpstream: 2, FromDisk: 3, Seconds: 1.5, Why: "why"}}
	b := &fake{pulls: func(_ context.Context, r api.PullsRequest) ([]api.PullRecord, error) {
		if r != (api.PullsRequest{Limit: 5, After: 1 << 60}) {
			return nil, errors.New("another question")
		}
		return list, nil
	}}
	for name, c := range roads(t, b) {
		got, err := c.Pulls(t.Context(), api.PullsRequest{Limit: 5, After: 1 << 60})
		if diff := cmp.Diff(list, got); err != nil || diff != "" {
			t.Errorf("%s: %v %s", name, err, diff)
		}
	}
}
