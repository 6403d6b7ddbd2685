package registryplan

import (
	"encoding/json"
	"reflect"
	"slices"

	"github.com/opencontainers/go-digest"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const stateKey = "own-registry"

// state describes the author's log in a registry. Its Size is 0 for a registry without it.
type state struct {
	Namespace string        `json:"namespace"`
	Digest    digest.Digest `json:"digest"` // of the manifest
	Root      tlog.Hash     `json:"root"`
	Extras    digest.Digest `json:"extras"`
	// Layers are the full layers of entries, if this node has made them. It does not reuse those that others have listed.
	Layers []api.KeptBlob `json:"layers,omitempty"`
	Comparison
}

// A Comparison is what a registry had when it was last asked.
type Comparison struct {
	Size     uint64                  `json:"size"`     // of its log
	Compared uint64                  `json:"uploaded"` // how many entries were compared with its tags
	Lacking  []health.LackingRelease `json:"lacking,omitempty"`
}

// Has reports whether the registry had the release of an image in that entry.
func (c Comparison) Has(entry uint64, image digest.Digest) bool {
	return entry < c.Compared && !slices.ContainsFunc(c.Lacking, func(r health.LackingRelease) bool { return r.Digest == image })
}

func newState(namespace string, size uint64, root tlog.Hash, extras []byte) state {
	return state{Namespace: namespace, Root: root, Extras: digest.FromBytes(extras), Comparison: Comparison{Size: size}}
}

// equals reports whether both have the same log.
func (s state) equals(other state) bool { return s.Root == other.Root && s.Extras == other.Extras }

func (p *Planner) load() {
	_ = p.deps.Store.Storage().View(func(tx kv.Txn) error { // without it, the next call reads the registry
		b, err := tx.Get(stateKey)
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &p.last)
	})
}

func (p *Planner) lastState() state {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

// setLog saves s, and keeps the last comparison as far as s reaches. The caller holds reading.
func (p *Planner) setLog(s state) {
	if last := p.lastState(); last.Namespace == s.Namespace {
		s.Compared, s.Lacking = min(last.Compared, s.Size), last.Lacking
	}
	p.save(s)
}

// setLacking saves the result of comparing the log that was last read. The caller holds reading.
func (p *Planner) setLacking(lacking []health.LackingRelease) {
	s := p.lastState()
	s.Compared, s.Lacking = s.Size, lacking
	p.save(s)
}

func (p *Planner) save(s state) {
	p.mu.Lock()
	isSaved := reflect.DeepEqual(s, p.last)
	p.last = s
	p.mu.Unlock()
	if isSaved {
		return
	}
	if err := p.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(stateKey, peers.Encode(s)) }); err != nil {
		p.log.Warn("cannot save what your keeper has", "err", err)
	}
}

// Last returns what namespace had at the last call. It uses no network.
func (p *Planner) Last(namespace string) Comparison {
	if s := p.lastState(); namespace != "" && s.Namespace == namespace && p.isPrefix(s) {
		return s.Comparison
	}
	return Comparison{}
}
