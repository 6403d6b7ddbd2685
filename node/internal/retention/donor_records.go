package retention

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const donationKey = "spare/"

// donation is an image that is held, and on whose account.
type donation struct {
	Size     int64             `json:"size"`
	At       time.Time         `json:"at"`
	Sponsors []ledger.AuthorID `json:"by"`             // whose word brought it here
	Subnets  []string          `json:"from,omitempty"` // networks of those who had it; none where somebody is trusted
}

func decodeDonation(b []byte) (r donation, err error) {
	if err = json.Unmarshal(b, &r); err == nil && r.Size < 0 {
		err = fmt.Errorf("an image of %d bytes", r.Size)
	}
	return r, err
}

func (l *Donor) load() error {
	err := l.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(donationKey, "") {
			ih, err := metainfo.ParseInfohash(key)
			if err != nil {
				return fmt.Errorf("%s%s: %w", donationKey, key, err)
			}
			if l.donations[ih], err = decodeDonation(b); err != nil {
				return fmt.Errorf("%s%s: %w", donationKey, key, err)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("reading the images held for everybody: %w", err)
	}
	return nil
}

// Has reports whether an image is held so.
func (l *Donor) Has(ih metainfo.Infohash) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, is := l.donations[ih]
	return is
}

// Usage is how many images are held so, and their bytes.
func (l *Donor) Usage() (images int, bytes int64) {
	for _, r := range l.all() {
		images++
		bytes += r.Size
	}
	return images, bytes
}

func (l *Donor) all() map[metainfo.Infohash]donation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.donations)
}

func (l *Donor) save(ih metainfo.Infohash, r donation) error {
	b, err := json.Marshal(r)
	if err == nil {
		err = l.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(donationKey+ih.String(), b) })
	}
	if err != nil {
		return fmt.Errorf("saving the images held for everybody: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.donations[ih] = r
	return nil
}

// Forget forgets that an image was held so: it is gone, or somebody here wants it.
func (l *Donor) Forget(ih metainfo.Infohash) {
	if !l.Has(ih) {
		return
	}
	if err := kv.MakeRoom(l.deps.Store.Storage(), func(tx kv.Txn) error { return tx.Delete(donationKey + ih.String()) }); err != nil {
		l.log.Warn("cannot save that an image is no longer held for everybody", "infohash", ih, "err", err)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.donations, ih)
}
