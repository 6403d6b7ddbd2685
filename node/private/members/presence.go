package members

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
)

const (
	seenKey = "members-seen"
	// maxNodes limits the nodes recorded for one member, because CI runners have a new peer ID on every start.
	maxNodes = 8
)

type presence struct {
	Nodes []string  `json:"nodes"` // peer ids of the member's nodes, newest first
	Seen  time.Time `json:"seen"`
}

// A presenceTable records when each member was last connected, and from which nodes.
type presenceTable struct {
	bucket kv.Bucket

	mu    sync.Mutex
	byKey map[string]presence // each member's last connections, keyed by its public key in base64
}

// loadPresence returns the table saved in bucket. If the record is missing or corrupt, the table is empty.
func loadPresence(bucket kv.Bucket) (*presenceTable, error) {
	t := &presenceTable{bucket: bucket}
	err := bucket.View(func(tx kv.Txn) error {
		b, err := tx.Get(seenKey)
		if json.Unmarshal(b, &t.byKey) != nil || t.byKey == nil {
			t.byKey = map[string]presence{}
		}
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return nil, err
	}
	return t, nil
}

func (t *presenceTable) get(member ed25519.PublicKey) presence {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byKey[base64.StdEncoding.EncodeToString(member)]
}

// touch records that member is connected. It is called on connection, and every few seconds after that.
func (t *presenceTable) touch(member ed25519.PublicKey, now time.Time) {
	t.update(member, func(p *presence) { p.Seen = now.UTC().Truncate(time.Second) })
}

func (t *presenceTable) addNode(member ed25519.PublicKey, node string) {
	t.update(member, func(p *presence) {
		if !slices.Contains(p.Nodes, node) {
			p.Nodes = append([]string{node}, p.Nodes[:min(len(p.Nodes), maxNodes-1)]...)
		}
	})
}

func (t *presenceTable) update(member ed25519.PublicKey, change func(*presence)) {
	key := base64.StdEncoding.EncodeToString(member)
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.byKey[key]
	change(&p)
	t.byKey[key] = p
}

func (t *presenceTable) save() error {
	t.mu.Lock()
	b, err := json.Marshal(t.byKey)
	t.mu.Unlock()
	if err != nil {
		return err
	}
	return t.bucket.Update(func(tx kv.Txn) error { return tx.Set(seenKey, b) })
}
