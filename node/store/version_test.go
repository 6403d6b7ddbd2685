package store

import (
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

func TestVersionChangesWithEachWrite(t *testing.T) {
	t.Parallel()
	s := open(t)
	for name, update := range map[string]func(kv.Bucket, func(kv.Txn) error) error{
		"Update": kv.Bucket.Update, "UpdateUnsynced": kv.UpdateUnsynced, "MakeRoom": kv.MakeRoom,
	} {
		for _, b := range []kv.Bucket{s.Upstream(), s.Storage()} {
			before := s.Version().Number
			if err := update(b, setting("key", name)); err != nil || s.Version().Number == before {
				t.Errorf("%s did not change the version: %v", name, err)
			}
		}
	}
	before := s.Version().Number
	if err := s.Upstream().Update(func(kv.Txn) error { return nil }); err != nil || s.Version().Number != before {
		t.Errorf("a transaction without a write changed the version: %v", err)
	}
}
