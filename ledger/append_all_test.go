package ledger_test

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestAppendAllIsAtomic(t *testing.T) {
	t.Parallel()
	key := ledgertest.Key
	l := ledger.New(ledger.NewMem(), "public")
	author := rotating(t, l)
	drafts := []ledger.Draft{
		{Statement: &ledger.Rotate{KeySet: set(key(3), key(2))}, Keys: []ledger.Key{key(2)}},
		{Statement: &ledger.Rotate{KeySet: set(key(4), key(3))}, Keys: []ledger.Key{key(3)}},
		{Statement: &ledger.Revoke{Repo: "app", Tag: "1"}, Keys: []ledger.Key{key(2)}},
	}
	if _, err := l.AppendAll(t.Context(), author, drafts); !errors.Is(err, ledger.ErrBadSignature) {
		t.Fatalf("with a replaced key: got %v, want ErrBadSignature", err)
	}
	if head, err := l.Head(author); err != nil || head.Size != 1 {
		t.Fatalf("after the failure, the log has %d entries: %v", head.Size, err)
	}

	drafts[2].Keys = drafts[1].Keys
	proved, err := l.AppendAll(t.Context(), author, drafts)
	if err != nil || len(proved) != len(drafts) {
		t.Fatalf("got %d entries: %v", len(proved), err)
	}
	for _, p := range proved {
		if _, checkpoint, err := p.Verify(); err != nil || checkpoint.Size != 4 {
			t.Errorf("entry %d has a checkpoint of size %d: %v", p.Index, checkpoint.Size, err)
		}
	}
}
