package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

const maxMissingRefs = 100

// ownReleases caches the current, unrevoked release of each tag of the node's author.
type ownReleases struct {
	ledger *ledger.Ledger
	author ledger.AuthorID

	mu      sync.Mutex
	logSize uint64       // size of the log from which current was read
	current []ownRelease // newest first; replaced, never modified
}

type ownRelease struct{ ref, repo, tag, infohash string }

// missing returns the releases for which isMissing is true, or nil if there are none.
func (o *ownReleases) missing(ctx context.Context, isMissing func(ownRelease) bool) (*api.MissingReleases, error) {
	all, err := o.list(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing your releases: %w", err)
	}
	var refs []string
	for _, r := range all {
		if isMissing(r) {
			refs = append(refs, r.ref)
		}
	}
	if len(refs) == 0 {
		return nil, nil
	}
	return &api.MissingReleases{Count: len(refs), Refs: refs[:min(len(refs), maxMissingRefs)]}, nil
}

func (o *ownReleases) list(ctx context.Context) ([]ownRelease, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	head, err := o.ledger.Head(o.author)
	if errors.Is(err, ledger.ErrUnknownAuthor) { // a multi-signature author may have no log yet
		return nil, nil
	}
	if err != nil || head.Size == o.logSize {
		return o.current, err
	}
	var current []ownRelease
	err = o.ledger.EntriesOf(ctx, o.author, 0, func(e *ledger.Entry) error {
		r := e.Release
		if r == nil {
			return nil
		}
		s, err := o.ledger.Standing(e)
		if s.Latest == e.Index && s.Revoked == "" {
			ref := authorlog.SelfAuthor + "/" + r.Repo + ":" + r.Tag
			current = append(current, ownRelease{ref, r.Repo, r.Tag, r.Infohash})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	slices.Reverse(current)
	o.logSize, o.current = head.Size, current
	return current, nil
}
