package lazypull

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Containers read a complete layer from the node's files, and a gzip file is unpacked for that. A
// layer that is not what its author signed is unmounted.
func TestFetchOutcome(t *testing.T) {
	t.Parallel()
	good, other := newTestLayer(t, "app"), newTestLayer(t, "other")
	rejected := &api.RejectedError{Verdict: ledger.Verdict{Reasons: []ledger.Reason{{Rule: ledger.RuleContent}}}}
	for _, tt := range []struct {
		name        string
		blob, index []byte
		err         error
		want        string
	}{
		{"tar", good.tar, good.index, nil, api.MountWhole},
		{"gzip", gzipped(t, good.tar), good.index, nil, api.MountWhole},
		{"index of other files", good.tar, other.index, nil, api.MountFailed},
		{"gzip of another tar", gzipped(t, other.tar), good.index, nil, api.MountFailed},
		{"wrong content", good.tar, good.index, rejected, api.MountFailed},
		{"revoked", good.tar, good.index, ledger.ErrRevoked, api.MountFailed},
		{"timeout", good.tar, good.index, api.ErrTimeout, api.MountEarly},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			f.layer.blob, f.layer.index = tt.blob, tt.index
			n := f.start().startEarly()
			advance(headStart)
			n.finishFetch(tt.err)
			advance(time.Second)
			if got := n.status(); got.State != tt.want {
				t.Errorf("layer = %+v, want state %q", got, tt.want)
			}
			n.restart()
			_, err := n.starter.MountSource(t.Context(), LayerID("", good.diffID()))
			if (err != nil) != (tt.want == api.MountFailed) {
				t.Errorf("after a restart: MountSource = %v for a layer in state %q", err, tt.want)
			}
		})
	}
}

func TestFetchBackoff(t *testing.T) {
	t.Parallel()
	runCase(t, "timeouts", func(t *testing.T, f *fixture) {
		n := f.start().startEarly()
		var got []float64
		want := []float64{1, 2, 4, 8, 16, 30, 30}
		for range want {
			start := time.Now()
			n.finishFetch(api.ErrTimeout)
			got = append(got, time.Since(start).Seconds())
		}
		if !slices.Equal(got, want) {
			t.Errorf("seconds before each attempt = %v, want %v", got, want)
		}
	})
}
