package claims

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	claimsKey, nameKey = "claims/", "claimed/"
	// unusedNameTTL is how long the node remembers the owner of a name, such as a domain, that is no longer claimed or
	// used.
	unusedNameTTL = 365 * day
	// saveBatchSize is the maximum number of records written in one database transaction.
	saveBatchSize = 500
)

// load reads the saved claims and name owners from the database. It skips corrupt records, which are later rebuilt
// from the authors' logs and the ownership proofs.
func (r *Resolver) load() error {
	now := r.deps.Clock.Now()
	err := r.deps.Store.Storage().View(func(tx kv.Txn) error {
		for text, b := range tx.Each(nameKey, "") {
			var rec record
			if json.Unmarshal(b, &rec) == nil {
				name := r.getOrAdd(text)
				name.record = migrate(rec)
				if rec.Confines != "" {
					r.confining[name] = true
				}
			}
		}
		for author, b := range tx.Each(claimsKey, "") {
			var all []claim
			if json.Unmarshal(b, &all) != nil {
				continue
			}
			r.claims[ledger.AuthorID(author)] = all
			for _, c := range all {
				r.getOrAdd(c.Name).addClaimant(ledger.AuthorID(author), now)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("reading the names that authors claim: %w", err)
	}
	for _, name := range r.names {
		name.schedule(now, name.claimants[r.deps.Me.ID])
	}
	return nil
}

// migrate brings a record without an Outcome up to date. Its version took a failed first contact for a plain
// registry, so the cache may have an author's images under that host's name.
func migrate(rec record) record {
	hasOnlyFailed := !rec.Checked.IsZero() && rec.Answered.IsZero()
	if rec.Outcome == "" && hasOnlyFailed {
		rec.Contact = contactDoubted
	}
	return rec
}

// save writes the changed records of claimed names to the database. The next call retries any failed writes.
func (r *Resolver) save() {
	r.saveMu.Lock()
	defer r.saveMu.Unlock()
	r.mu.Lock()
	values := make(map[string][]byte, len(r.dirty))
	for key := range r.dirty {
		values[key] = r.valueOf(key)
	}
	clear(r.dirty)
	r.mu.Unlock()
	for keys := range slices.Chunk(slices.Collect(maps.Keys(values)), saveBatchSize) {
		err := r.deps.Store.Storage().Update(func(tx kv.Txn) (err error) {
			for _, key := range keys {
				if err = tx.Delete(key); err == nil && values[key] != nil {
					err = tx.Set(key, values[key])
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			r.log.Debug("cannot save claimed names", "err", err)
			r.mu.Lock()
			for _, key := range keys {
				r.dirty[key] = true
			}
			r.mu.Unlock()
		}
	}
}

// valueOf returns the encoded value to save under a database key: an author's claims, or the state of one claimed
// name. It returns nil if the key is to be deleted. The caller must hold mu.
func (r *Resolver) valueOf(key string) []byte {
	if author, ok := strings.CutPrefix(key, claimsKey); ok {
		if all := r.claims[ledger.AuthorID(author)]; all != nil {
			return peers.Encode(all)
		}
	} else if name := r.names[strings.TrimPrefix(key, nameKey)]; name != nil {
		return peers.Encode(name.record)
	}
	return nil
}

// prune deletes names that are unclaimed, unused and not recently checked. The caller must hold mu.
func (r *Resolver) prune() {
	now := r.deps.Clock.SafeNow()
	for text, name := range r.names {
		keep := day // the claim may be on its way
		if name.Owner != "" || name.Contact != "" || name.IsNode {
			keep = unusedNameTTL
		}
		isInContact := name.Contact == contactOpen && name.Checked.IsZero()
		isNeeded := len(name.claimants) > 0 || name.Used || name.Confines != "" || isInContact
		if !isNeeded && now.Sub(name.Checked) > keep {
			delete(r.names, text)
			delete(r.confining, name)
			r.dirty[nameKey+text] = true
		}
	}
}
