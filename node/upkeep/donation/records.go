package donation

import (
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const recordKey = "spare/"

// A record describes an image stored in the disk space that the user donates to the network. It names the authors and
// subnets against whose quotas the image's size counts.
type record struct {
	Size     int64             `json:"size"`
	At       time.Time         `json:"at"`
	Sponsors []ledger.AuthorID `json:"by"`             // authors whose quota of donated disk space the image uses
	Subnets  []string          `json:"from,omitempty"` // seeders' subnets whose quota it uses; none for trusted authors
}

func decodeRecord(b []byte) (r record, err error) {
	if err = json.Unmarshal(b, &r); err == nil && r.Size < 0 {
		err = fmt.Errorf("an image of %d bytes", r.Size)
	}
	return r, err
}

func (d *Donor) load() error {
	err := d.deps.Records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(recordKey, "") {
			ih, err := metainfo.ParseInfohash(key)
			if err != nil {
				return fmt.Errorf("%s%s: %w", recordKey, key, err)
			}
			if d.donations[ih], err = decodeRecord(b); err != nil {
				return fmt.Errorf("%s%s: %w", recordKey, key, err)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("reading the list of images in donated space: %w", err)
	}
	return nil
}

// Has reports whether image ih is stored in the disk space that the user donates to the network.
func (d *Donor) Has(ih metainfo.Infohash) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, is := d.donations[ih]
	return is
}

// Usage returns the number and total size of the images in donated disk space.
func (d *Donor) Usage() (images int, bytes int64) {
	for _, r := range d.all() {
		images++
		bytes += r.Size
	}
	return images, bytes
}

func (d *Donor) all() map[metainfo.Infohash]record {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.donations)
}

func (d *Donor) save(ih metainfo.Infohash, r record) error {
	b, err := json.Marshal(r)
	if err == nil {
		err = d.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(recordKey+ih.String(), b) })
	}
	if err != nil {
		return fmt.Errorf("saving the list of images in donated space: %w", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.donations[ih] = r
	return nil
}

// Forget stops counting image ih as part of the donated disk space. Call it when the image was deleted, or the user
// wants it for their own use.
func (d *Donor) Forget(ih metainfo.Infohash) {
	if !d.Has(ih) {
		return
	}
	err := kv.MakeRoom(d.deps.Records, func(tx kv.Txn) error { return tx.Delete(recordKey + ih.String()) })
	if err != nil {
		d.log.Warn("cannot delete the record of an image in donated space", "infohash", ih, "err", err)
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.donations, ih)
}
