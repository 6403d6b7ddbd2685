package multinet

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// fakeBlocks resolves every name to the id "id".
type fakeBlocks map[string]authorlog.BlockRecord

func (f fakeBlocks) Block(ctx context.Context, req api.BlockRequest) (api.Block, error) {
	b := api.Block{ID: "id", Name: req.Target, Reason: req.Reason}
	return b, f.AdoptBlock(ctx, authorlog.BlockRecord{Block: b})
}

func (f fakeBlocks) Unblock(_ context.Context, id string) (api.Block, error) {
	defer delete(f, id)
	return f[id].Block, nil
}

func (f fakeBlocks) BlockRecords() []authorlog.BlockRecord { return slices.Collect(maps.Values(f)) }

func (f fakeBlocks) AdoptBlock(_ context.Context, r authorlog.BlockRecord) error {
	f[r.ID] = r
	return nil
}

func TestBlockListReportsUncoveredNetwork(t *testing.T) {
	t.Parallel()
	beta := fakeBlocks{}
	all := []Network{{Name: "public", Blocks: fakeBlocks{}}, {Name: "acme", Err: io.EOF}, {Name: "beta", Blocks: beta}}
	_, err := BlockList{all, all[0]}.Block(t.Context(), api.BlockRequest{Target: "me/app:1"})
	if !errors.Is(err, io.EOF) || len(beta) != 1 {
		t.Errorf("got %v, and %v in beta; want the error of acme, and one block", err, beta)
	}
}

// Earlier releases kept each block in one network.
func TestSyncBlocks(t *testing.T) {
	t.Parallel()
	public := fakeBlocks{"a": {Block: api.Block{ID: "a", Name: "me/app:1"}}}
	acme := fakeBlocks{"b": {Block: api.Block{ID: "b", Name: "me/payroll:1"}}}
	if err := SyncBlocks(t.Context(), []BlockStore{public, acme}); err != nil {
		t.Fatal(err)
	}
	got := []string{public["a"].Name, public["b"].Name, acme["a"].Name, acme["b"].Name}
	if want := []string{"me/app:1", "b", "a", "me/payroll:1"}; !slices.Equal(got, want) {
		t.Errorf("the names are %q, want %q", got, want)
	}
}
