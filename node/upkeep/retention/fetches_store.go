package retention

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// fetchKey is the key prefix of queued fetches in the bucket store.Storage.
const fetchKey = "fetching/"

// storedFetch is the database record of a fetch.
type storedFetch struct {
	api.FetchRecord
	Order uint64 `json:"order"`
}

func decodeStoredFetch(b []byte) (k storedFetch, err error) {
	if err := json.Unmarshal(b, &k); err != nil {
		return k, err
	}
	if k.ID == "" || k.Target == "" || len(k.Target) > maxTarget || k.Done < 0 || k.Total < 0 {
		return k, errors.New("invalid fetch record")
	}
	if !slices.Contains([]string{api.FetchWaiting, api.FetchRunning, api.FetchDone, api.FetchFailed}, k.State) {
		return k, errors.New("unknown fetch state")
	}
	return k, nil
}

// load reads the saved queue. Unfinished fetches are due at once.
func (f *Fetches) load() error {
	return f.deps.Records.View(func(tx kv.Txn) error {
		for _, b := range tx.Each(fetchKey, "") {
			k, err := decodeStoredFetch(b)
			if err != nil {
				f.log.Warn("cannot read a saved fetch", "err", err)
				continue
			}
			e := &fetchEntry{FetchRecord: k.FetchRecord, order: k.Order, due: time.Now()}
			e.key, _ = f.keyOf(e.Target) // a name that no longer resolves fails in the attempt
			if !e.ended() {
				e.State, e.Why, e.Code, e.Rate, e.Peers = api.FetchWaiting, "", "", 0, 0
			}
			f.list = append(f.list, e)
			f.next = max(f.next, k.Order+1)
		}
		slices.SortFunc(f.list, func(a, b *fetchEntry) int { return cmp.Compare(a.order, b.order) })
		return tx.Err()
	})
}

// save writes e to the database.
func (f *Fetches) save(e *fetchEntry) error {
	b, err := json.Marshal(storedFetch{e.FetchRecord, e.order})
	if err != nil {
		return err
	}
	return f.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(fetchKey+e.ID, b) })
}

func (f *Fetches) deleteStored(e *fetchEntry) error {
	return kv.MakeRoom(f.deps.Records, func(tx kv.Txn) error { return tx.Delete(fetchKey + e.ID) })
}
