package authorlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/store/salvaged"
)

// incompleteLogs has a salvaged.Log for each author whose log has lost entries to damage.
type incompleteLogs struct {
	records  salvaged.Logs
	byAuthor sync.Map
}

func openIncompleteLogs(bucket kv.Bucket) (*incompleteLogs, error) {
	logs := &incompleteLogs{records: salvaged.In(bucket)}
	all, err := logs.records.All()
	for author, log := range all {
		logs.byAuthor.Store(author, log)
	}
	return logs, err
}

// LostEntries says what author's log still lacks since a repair, or returns "".
func (j *Validator) LostEntries(author ledger.AuthorID) string {
	value, isListed := j.incomplete.byAuthor.Load(author)
	if maySign := author == j.deps.Me.ID && !j.deps.Me.Restored.Unsure(); !isListed || maySign {
		return "" // an author who may sign has the whole log, or has given up the rest
	}
	head, _ := j.deps.Ledger.Head(author) // an unreadable log counts as empty
	switch log := value.(salvaged.Log); {
	case head.Size < log.Size:
		return fmt.Sprintf("the log had %d entries before the database was damaged, and has %d", log.Size, head.Size)
	case log.NeedsLookUp && j.notices.Status(author).LookedUp.IsZero():
		return "the database was damaged, and the DHT has not answered since"
	}
	return ""
}

// addLostEntries rejects a release if one of the entries that its log has lost may revoke it.
func (j *Validator) addLostEntries(v ledger.Verdict, author ledger.AuthorID) ledger.Verdict {
	lost := j.LostEntries(author)
	if lost == "" {
		return v
	}
	return withUnknownRevocation(v, "Cannot tell whether it was revoked: "+lost+". "+
		"Wait for a peer, or run dockchain restore --nobody-else on this node to do without.")
}

// IncompleteLogs returns the authors for whom [Validator.LostEntries] has an answer, sorted.
func (j *Validator) IncompleteLogs() (authors []string) {
	for key := range j.incomplete.byAuthor.Range {
		if author := key.(ledger.AuthorID); j.LostEntries(author) != "" {
			authors = append(authors, string(author))
		}
	}
	slices.Sort(authors)
	return authors
}

// GiveUpLostEntries accepts all logs as they are now.
func (j *Validator) GiveUpLostEntries() (err error) {
	for author := range j.incomplete.byAuthor.Range {
		err = errors.Join(err, j.markComplete(author.(ledger.AuthorID)))
	}
	return err
}

func (j *Validator) markComplete(author ledger.AuthorID) error {
	if err := j.incomplete.records.Delete(author); err != nil {
		return fmt.Errorf("deleting the salvaged entries of %s: %w", author, err)
	}
	j.incomplete.byAuthor.Delete(author)
	j.Invalidate()
	return nil
}

// completeLog appends the salvaged entries of author's log, if those before them have arrived.
func (syncer *Syncer) completeLog(ctx context.Context, author ledger.AuthorID) error {
	v := syncer.deps.Validator
	if _, isListed := v.incomplete.byAuthor.Load(author); !isListed {
		return nil
	}
	first := syncer.LocalSize(ctx, author)
	if first == 0 {
		return nil
	}
	leaves, checkpoint, err := v.incomplete.records.Signed(author, first)
	if len(leaves) > 0 {
		err = syncer.AppendAt(ctx, author, keeper.Batch{First: first, Leaves: leaves, Checkpoint: checkpoint})
	}
	if v.LostEntries(author) != "" {
		return err
	}
	return v.markComplete(author)
}

// completeLogsLoop runs until no log is incomplete, or ctx ends.
func (syncer *Syncer) completeLogsLoop(ctx context.Context) {
	const minPause, pausePerLog = 2 * time.Second, 20 * time.Millisecond
	for ctx.Err() == nil {
		pause := minPause
		for author := range syncer.deps.Validator.incomplete.byAuthor.Range {
			pause += pausePerLog
			if err := syncer.completeLog(ctx, author.(ledger.AuthorID)); err != nil {
				syncer.log.Debug("cannot append salvaged entries", "author", author, "err", err)
				pause = max(pause, time.Minute)
			}
		}
		if pause == minPause {
			return
		}
		retry.Sleep(ctx, pause)
	}
}
