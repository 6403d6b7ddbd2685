package talk

import (
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// ownTextsTakenBack returns the digests of the user's messages that log entry x retracts. It includes messages whose
// own log entries are no longer valid.
func (t *Talk) ownTextsTakenBack(x *message) (texts []digest.Digest) {
	if x.Act != ledger.TalkTakeBack || x.at.Author != t.deps.Me.ID {
		return nil
	}
	for _, index := range x.Entries {
		e, _, err := t.deps.Catalog.EntryAt(store.EntryAt{Author: x.at.Author, Index: index})
		if err != nil || index >= x.at.Index {
			continue
		}
		if a, ok := e.Statement.(*ledger.Attest); ok {
			if said, ok := ledger.TalkIn(a); ok && said.Act == "" && said.Repo == x.Repo {
				texts = append(texts, said.Text)
			}
		}
	}
	return texts
}

// deleteTakenBack deletes the stored bodies of messages that the user has retracted. They can remain after a crash
// during TakeBack, or after restoring an older backup.
func (t *Talk) deleteTakenBack() (err error) {
	var texts []digest.Digest
	t.mu.Lock()
	for _, b := range t.boards.matching("") {
		for _, x := range b.byAuthor[t.deps.Me.ID] {
			texts = append(texts, x.takenBack...)
		}
	}
	t.mu.Unlock()
	for _, d := range texts {
		if t.flags.has(ownKey + d.String()) {
			err = errors.Join(err, t.forget(t.public.Remove, d))
		}
	}
	return err
}
