package notify

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// keptEvents lists all of a kind, page by page of two.
func keptEvents(t *testing.T, s *Service, kind string) (list []api.KeptEvent) {
	t.Helper()
	req := api.KeptEventsRequest{Kind: kind, Limit: 2}
	for {
		page, err := s.KeptEvents(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		if len(page.Events) > 2 {
			t.Fatalf("a page of %d", len(page.Events))
		}
		list = append(list, page.Events...)
		if page.Next == "" {
			return list
		}
		req.After = page.Next
	}
}

func TestKeptEvents(t *testing.T) {
	t.Parallel()
	s := open(t, &kv.Mem{}, Config{})
	err := s.bucket.Update(func(tx kv.Txn) error {
		return errors.Join(
			save(tx, deadPrefix+repoSubkey("a", seqKey(9)), deadLetter{noon, "it answers 400", []byte(`{"id":"1"}`)}),
			save(tx, deadPrefix+repoSubkey("b", seqKey(3)), deadLetter{noon, "too old", []byte(`"cut off"`)}),
			tx.Set(deadPrefix+repoSubkey("b", seqKey(4)), []byte("<damaged>")),
			save(tx, quarantinePrefix+seqKey(1), oddRecord{noon, "no JSON", []byte("<xml>")}),
		)
	})
	if err != nil {
		t.Fatal(err)
	}
	dead := keptEvents(t, s, api.DeadEvents)
	if len(dead) != 3 || dead[0].Endpoint != "a" || string(dead[0].Event) != `{"id":"1"}` || dead[0].ID != repoSubkey("a", seqKey(9)) ||
		dead[1].Reason != "too old" || dead[2].Reason != "its record is damaged" || string(dead[2].Event) != "null" {
		t.Errorf("dead letters: %+v", dead)
	}
	odd := keptEvents(t, s, api.OddEvents)
	if len(odd) != 1 || string(odd[0].Event) != `"\u003cxml\u003e"` || !odd[0].At.Equal(noon) {
		t.Errorf("odd events: %+v", odd)
	}
	if _, err := s.KeptEvents(t.Context(), api.KeptEventsRequest{Kind: "loud"}); !errors.Is(err, api.ErrBadRequest) {
		t.Errorf("of another kind: %v", err)
	}
	page, err := s.KeptEvents(t.Context(), api.KeptEventsRequest{Kind: api.DeadEvents, After: dead[2].ID})
	if err != nil || len(page.Events) != 0 || page.Next != "" {
		t.Errorf("after the last: %+v, %v", page, err)
	}
}
