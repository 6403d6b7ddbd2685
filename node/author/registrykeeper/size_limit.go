package registrykeeper

import (
	"encoding/json"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// maxOrdinaryBytes is the size up to which a log takes ordinary entries. The rest of maxLogBytes holds all the
	// changes of keys that a log may have (960 KiB), the evidence of a fork (2.25 MiB), and thousands of revocations.
	maxOrdinaryBytes = maxLogBytes - 4<<20
	// maxMoveBytes is the size up to which a log can move to another registry.
	maxMoveBytes = maxLogBytes - 1<<20
	// entryOverhead is more than an entry's signature and framing add to a layer.
	entryOverhead = 512
	// measuredKey is the database key of a [measured].
	measuredKey = "log-size"
)

// SizeLimit decides whether an author's own log may grow, given that readers take at most maxLogBytes from a registry.
type SizeLimit struct {
	Ledger *ledger.Ledger
	Author ledger.AuthorID
	Keeper string    // the namespace that her log names, or ""
	Bucket kv.Bucket // caches the size of the log's full layers
}

// measured is the compressed size of the first entries of a log, which fill whole layers.
type measured struct {
	Entries uint64    `json:"entries"`
	Root    tlog.Hash `json:"root"`
	Bytes   int64     `json:"bytes"`
}

// Check returns an error if statements would use the space that is reserved for revocations and changes of keys. The
// caller leaves those out. Only a log that names a registry, or begins to, has a limit.
func (r SizeLimit) Check(statements []ledger.Statement) error {
	var limit, added int64
	for _, st := range statements {
		own := r.limitFor(st)
		if own == 0 {
			continue
		}
		unsigned, _ := ledger.Encode(ledger.Place{Author: r.Author}, st) // the ledger reports an invalid statement
		added += int64(len(unsigned)) + entryOverhead
		if limit == 0 || own < limit {
			limit = own
		}
	}
	if limit == 0 {
		return nil
	}
	fits, err := r.isWithin(limit - added)
	switch {
	case err != nil:
		return fmt.Errorf("measuring your log: %w", err)
	case fits:
		return nil
	case r.Keeper == "":
		return fmt.Errorf("%w: your log is too large for a registry, which takes new entries up to %d MiB; "+
			"use a node as your keeper, or none: dockchain config set keeper none", api.ErrBadRequest, maxOrdinaryBytes>>20)
	}
	return fmt.Errorf("%w: your log has reached the %d MiB that a registry takes, "+
		"apart from revocations and changes of keys; to sign more, run dockchain config set keeper with a node or none, "+
		"and then dockchain author claim %s",
		api.ErrBadRequest, limit>>20, r.Keeper)
}

// limitFor returns the size that the log may have with st, in bytes, or 0 for any size.
func (r SizeLimit) limitFor(st ledger.Statement) int64 {
	var choice *ledger.KeeperChoice
	var claim *ledger.NameClaim
	if a, ok := st.(*ledger.Attest); ok { // most are neither
		choice, _ = ledger.KeeperChoiceIn(a)
		claim, _ = ledger.NameClaimIn(a)
	}
	switch {
	case choice != nil && choice.End, choice == nil && r.Keeper == "":
		return 0
	case r.Keeper != "" && (choice != nil || claim != nil): // a move needs both
		return maxMoveBytes
	}
	return maxOrdinaryBytes
}

// isWithin reports whether the log's layers have at most limit bytes. It reads only the entries after those that it has
// measured before, and only if they could exceed the limit.
func (r SizeLimit) isWithin(limit int64) (bool, error) {
	head, err := r.Ledger.Head(r.Author)
	if err != nil {
		return false, err
	}
	known := r.load()
	if known.Bytes+int64(head.Size-known.Entries)*(ledger.MaxLeaf+entryOverhead) <= limit {
		return true, nil
	}
	full, total := known, known.Bytes
	for from := known.Entries; from < head.Size; from += entriesPerLayer {
		leaves, err := r.Ledger.Leaves(r.Author, from, min(from+entriesPerLayer, head.Size))
		if err != nil {
			return false, err
		}
		layer, err := encodeEntries(leaves)
		if err != nil {
			return false, err
		}
		total += layer.Size
		if len(leaves) == entriesPerLayer {
			full.Entries = from + entriesPerLayer
			full.Bytes = total
		}
	}
	if full.Entries > known.Entries {
		_ = r.save(full) // otherwise the next call measures again
	}
	return total <= limit, nil
}

// load returns the saved measurement, or an empty one if it is not of this log.
func (r SizeLimit) load() (m measured) {
	err := r.Bucket.View(func(tx kv.Txn) error {
		b, err := tx.Get(measuredKey)
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &m)
	})
	if err != nil {
		return measured{}
	}
	if root, err := r.Ledger.RootAt(r.Author, m.Entries); err != nil || root != m.Root {
		return measured{}
	}
	return m
}

func (r SizeLimit) save(m measured) (err error) {
	if m.Root, err = r.Ledger.RootAt(r.Author, m.Entries); err != nil {
		return err
	}
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return r.Bucket.Update(func(tx kv.Txn) error { return tx.Set(measuredKey, b) })
}
