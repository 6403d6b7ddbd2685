package stick

import (
	"context"
	"io/fs"
	"os"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport"
)

// addLog makes an author's log travel, and brings it up to date.
func (e *export) addLog(ctx context.Context, author ledger.AuthorID) {
	if author == "" || slices.Contains(e.logs, author) {
		return
	}
	e.logs = append(e.logs, author)
	e.deps.Syncer.Require(ctx, author)
	_, _ = e.deps.Syncer.Refresh(ctx, author) // writeLog says if it is missing or behind
}

// addTrustedLogs calls addLog for each trusted signer whose log is here.
func (e *export) addTrustedLogs(ctx context.Context) {
	for _, signer := range e.deps.TrustedSigners() {
		if e.deps.Syncer.LocalSize(ctx, signer) > 1 { // the first entry signs no image
			e.addLog(ctx, signer)
		}
	}
}

// writeLog writes an author's log, and reports whether the stick has it then. Only the stick's errors are returned.
//
// A longer log on the stick stays, because another node may have written revocations that this one lacks. This node does
// not take it in, because it would then pass it on to its peers.
func (e *export) writeLog(ctx context.Context, w transport.TreeWriter, author ledger.AuthorID) (isWritten bool, _ error) {
	if size := e.sizeOnStick(author); size > e.deps.Syncer.LocalSize(ctx, author) {
		name := e.deps.Catalog.NameOf(author)
		e.result.Logs = append(e.result.Logs, api.StickLog{Author: string(author), Name: name, Entries: size})
		e.warn("the stick keeps its log of %s, which is newer than this node's, and was not checked. To replace it, "+
			"delete %s%s there", name, logsDir, author)
		return true, nil
	}
	dir, err := os.MkdirTemp("", "dockchain-*")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir)
	exported, err := e.deps.Reader.ExportLog(ctx, string(author), dir)
	r := api.StickLog{Author: string(author), Name: e.deps.Catalog.NameOf(author), Entries: exported.Size, StickFailure: failureOf(err)}
	if e.result.Logs = append(e.result.Logs, r); err != nil {
		return false, nil
	}
	if behind := e.deps.Catalog.Behind(author); behind != "" {
		e.warn("%s. The stick may lack revocations", behind)
	}
	files, to := os.DirFS(dir), logsDir+string(author)+"/"
	write := func(name string) error {
		b, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return w.File(to+name, b)
	}
	err = fs.WalkDir(files, "tile", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return write(name)
	})
	if err != nil {
		return false, err
	}
	if err := w.File(to+extrasFile, e.deps.Syncer.Extras(author)); err != nil {
		return false, err
	}
	return true, write("checkpoint") // last, so that an interruption leaves the earlier log valid
}

// sizeOnStick returns the number of entries that the stick's checkpoint claims for an author's log, or 0. The site
// verifies that log, and refuses the author's releases if it is damaged.
func (e *export) sizeOnStick(author ledger.AuthorID) uint64 {
	if e.folder == nil {
		return 0
	}
	b, err := readFile(e.folder, logsDir+string(author)+"/checkpoint", note.MaxSize)
	if err != nil {
		return 0
	}
	signed, err := note.Parse(b)
	if err != nil {
		return 0
	}
	checkpoint, _ := ledger.ParseCheckpointText(signed.Text) // its size is 0 after an error
	return checkpoint.Size
}
