// Package healing decides what a node does about damaged files, and after it has lost its database.
//
// A pure cache is a node whose records are all disposable; package store keeps the marker. Such a node repairs what it
// can by itself, and writes a report. Any other node stops with a [damage.Error] that names the way back.
//
// Package store salvages the readable records, and describes the rest as in package loss. A [Mender] then makes
// records and files fit together again. A doubt is a loss that may make the node serve what it had refused. With one,
// the node stays offline until the user accepts that, and a pure cache refuses what is in doubt. If you add a record
// whose loss has that effect, add a doubt to doubts.go.
//
// Healing happens only while a data directory is opened, so a running node that finds damage restarts.
//
// Garbage collection would delete the files whose records were lost, although they may be the last copies. So the node
// lists them as unclaimed, and keeps them. A pure cache lists only the files of releases, and keeps other layers
// without a record for --gc-grace.
//
// The original of a copied keeper may have accepted more entries since, so the copy must behave like a restored
// backup. A keeper recognizes that it was copied while running by the inode and birth time of db/lock (preflight.go).
// That works on ext4, XFS, Btrfs, ZFS and tmpfs, unless the files were overwritten in place.
//
// The package has these files in a data directory:
//
//	db.required    exists while the node is more than a cache, and has the text of db/records/instance/id
//	healed         the report of the last loss, as one line
//	unclaimed      the digests of content whose records were lost, one on each line
//	NAME.damaged   a key or token that was replaced
package healing

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
)

// A Dir is a data directory. Methods that change it need the lock of its database.
type Dir struct {
	home string
	log  *slog.Logger
}

// In returns the Dir at home.
func In(home string, log *slog.Logger) Dir { return Dir{home, log} }

func (d Dir) path(name string) string { return filepath.Join(d.home, name) }

func (d Dir) has(name string) bool {
	_, err := os.Lstat(d.path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// OnOpenError takes the error from opening the database. For damaged records, it adds the way back, and keeps the
// author from signing with whatever database comes next until the log has caught up.
func (d Dir) OnOpenError(err error) error {
	found := damage.In(err)
	if found == nil || found.Fix != "" {
		return err
	}
	fix := "nothing was deleted. This keeps all files, and every record that is still readable: " + d.command("repair")
	return errors.Join(&damage.Error{Path: found.Path, Cause: found.Cause, Fix: fix}, authorkeys.In(d.home).MarkRestored())
}

// command returns a command line for this data directory.
func (d Dir) command(words string) string { return Command(d.home, words) }

// Command returns a command line for the data directory home.
func Command(home, words string) string {
	if strings.ContainsFunc(home, func(r rune) bool { return !unicode.In(r, unicode.L, unicode.N) && !strings.ContainsRune("/._-", r) }) {
		home = "'" + strings.ReplaceAll(home, "'", `'\''`) + "'"
	}
	return "dockchain " + words + " --home " + home
}

// Loss returns what the database has lost. If that is empty although the node has run before, it records that all is
// lost. So it must be called before the first log is written.
func (d Dir) Loss(isEmpty, isPureCache bool) (loss.Loss, error) {
	lost, err := loss.Read(d.path("db"))
	isNew := !isPureCache && !d.has(witnessKeyFile) && !authorkeys.In(d.home).HasAuthor()
	if err != nil || !isEmpty || isNew || lost.Stage != loss.Done {
		return lost, err
	}
	lost = loss.Loss{Stage: loss.Found, WasMissing: true, IsPureCache: isPureCache, Set: loss.All()}.After(lost)
	return lost, lost.Write(d.path("db"))
}

// CheckAuthorExists returns an error if a node that has run before has lost all of its author's files. It would
// otherwise get a new author, and treat its releases as a stranger's.
func (d Dir) CheckAuthorExists() error {
	if !d.has(witnessKeyFile) || !filesys.IsEmpty(d.path("author")) {
		return nil
	}
	return &damage.Error{
		Path:  d.path("author"),
		Cause: errors.New("its files are missing"),
		Fix:   "put the folder back from a backup. To get a new author instead, also delete " + d.path(witnessKeyFile),
	}
}

// RetireWitness deletes the witness key. A witness that has forgotten a checkpoint could cosign a fork of it.
func (d Dir) RetireWitness() error { return d.remove(witnessKeyFile) }

func (d Dir) remove(name string) error {
	return errors.Join(os.RemoveAll(d.path(name)), durable.SyncDir(d.home))
}
