// Package registryplan decides what an author must upload to a registry that is her keeper. Package registrykeeper has
// the format.
//
// The node never gets her login. It reads the registry as any stranger does, and lists the missing images for her
// command to push. A publish waits for its content to be pushed before it signs ([Stages]). A command is done once the
// node has read back the log ([Planner.KeptLog]) and the command's releases ([Planner.Check]).
//
// Each call first reads the registry's log. Entries that this node lacks are imported, and another history freezes the
// log, as a peer's does. A log that cannot be read is never replaced, because it may be ahead.
//
// What the registry lacks follows from one comparison of the log with the registry's tags (compare.go). An entry that
// the registry's log does not have yet is new, and its content is uploaded. Other missing content was refused or
// deleted, perhaps on purpose, so it is only named.
//
// The bucket store.Storage has one record. It saves downloads and uploads while the registry's log is unchanged, and
// has the last comparison for views that use no network:
//
//	own-registry -> the state of the registry at the last call
package registryplan

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
)

// maxOffered limits the blobs and tags that are remembered as listed.
const maxOffered = 1 << 16

// Deps are the dependencies of [Planner].
type Deps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	State     keeperstate.Dir
	Client    registrykeeper.Client
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Syncer    *authorlog.Syncer
	Inventory *seed.Inventory
	Documents *documents.Service
	Stages    *Stages
	Gates     *seed.Gates
	// Keeper returns the namespace that the author's log names and claims, or "".
	Keeper func() string
}

// A Planner compares the author's log and releases with those in a registry.
type Planner struct {
	deps Deps
	log  *slog.Logger

	reading iolock.Lock // held for a whole call
	planned state       // the last result of KeptLog; guarded by reading
	rest    remainder   // of the last list of images; guarded by reading

	// What was listed for an upload. A blob has the former keeper that it is copied from, or the zero source.
	offeredBlobs *lru.LRU[digest.Digest, source]
	offeredTags  *lru.LRU[string, struct{}]

	mu   sync.Mutex
	last state // what the registry had at the last call
}

// New returns a Planner with the state that is saved in deps.Store.
func New(deps Deps, log *slog.Logger) *Planner {
	p := &Planner{
		deps:         deps,
		log:          log.With("component", "registryplan"),
		offeredBlobs: lru.New[digest.Digest, source](maxOffered),
		offeredTags:  lru.New[string, struct{}](maxOffered),
	}
	p.load()
	return p
}

// KeptLog returns the image of the author's log, unless the registry has that.
func (p *Planner) KeptLog(ctx context.Context, req api.KeptLogRequest) (api.KeptLog, error) {
	p.reading.Lock()
	defer p.reading.Unlock()
	theirs, err := p.read(ctx, req.Namespace)
	if err != nil {
		return api.KeptLog{}, err
	}
	ours, content, err := p.current(ctx, req.Namespace)
	if err != nil {
		return api.KeptLog{}, err
	}
	if ours.equals(theirs) {
		proof, err := p.lostProof(ctx, req.Namespace)
		return api.KeptLog{Before: proof}, err
	}
	img, full, err := registrykeeper.LogImage(content, theirs.Layers)
	if err != nil {
		return api.KeptLog{}, err
	}
	ours.Digest, ours.Layers = digest.FromBytes(img.Manifest), full
	p.planned = ours
	return api.KeptLog{Image: &img, Before: []api.KeptImage{registrykeeper.ManifestCopy(img)}}, nil
}

// current returns the state and the content that the registry should have.
func (p *Planner) current(ctx context.Context, namespace string) (state, registrykeeper.LogContent, error) {
	me := p.deps.Me.ID
	for {
		head, err := p.deps.Ledger.Head(me)
		if err != nil {
			return state{}, registrykeeper.LogContent{}, err
		}
		newest, err := p.deps.Ledger.Prove(ctx, me, head.Size-1)
		if err != nil {
			return state{}, registrykeeper.LogContent{}, err
		}
		if !authorlog.SameText(newest.Checkpoint, head.Checkpoint) {
			continue // the log has just grown
		}
		content := registrykeeper.LogContent{
			Head:   newest,
			Leaves: func(from, to uint64) ([][]byte, error) { return p.deps.Ledger.Leaves(me, from, to) },
			Extras: p.deps.Syncer.ExtrasBeyondLog(me),
		}
		return newState(namespace, head.Size, head.Root, content.Extras), content, nil
	}
}

// CheckNetwork fails unless this network may have a registry as its keeper.
func (p *Planner) CheckNetwork() error {
	if network := p.deps.Ledger.Network(); network != "public" || p.deps.Catalog.IsPrivate() {
		return fmt.Errorf("%w: everybody can read a registry, so it is a keeper only in the public network, not in %s",
			api.ErrBadRequest, network)
	}
	return nil
}

// read takes in the log at namespace with a reader's code, and returns the state of the registry. If that does not have
// an earlier state of the local log, it counts as empty.
func (p *Planner) read(ctx context.Context, namespace string) (state, error) {
	if err := p.CheckNetwork(); err != nil {
		return state{}, err
	}
	var s state
	if last := p.lastState(); last.Namespace == namespace && p.isPrefix(last) {
		s = last
	}
	log, d, err := p.deps.Client.OpenLog(ctx, namespace, s.Digest)
	if d != s.Digest || err != nil {
		s = state{}
	}
	switch {
	case errors.Is(err, api.ErrRegistryNotFound):
	case err != nil:
		return state{}, err
	case log != nil && log.Author == p.deps.Me.ID:
		if s, err = p.takeIn(ctx, namespace, log); err != nil {
			return state{}, err
		}
	}
	s.Namespace = namespace
	p.setLog(s)
	return s, nil
}

func (p *Planner) takeIn(ctx context.Context, namespace string, log *registrykeeper.Log) (state, error) {
	extras, err := p.deps.Syncer.ImportKept(ctx, log)
	if err != nil {
		return state{}, fmt.Errorf("importing your log from %s: %w", namespace, err)
	}
	checkpoint, _ := log.Checkpoint()
	s := newState(namespace, checkpoint.Size, checkpoint.Root, extras)
	if !p.isPrefix(s) {
		return state{}, nil
	}
	s.Digest = log.Digest
	if s.Digest == p.planned.Digest {
		s.Layers = p.planned.Layers
	}
	return s, nil
}

func (p *Planner) isPrefix(s state) bool {
	root, err := p.deps.Ledger.RootAt(p.deps.Me.ID, s.Size)
	return err == nil && root == s.Root
}
