package doctor

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/api/keyadvice"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/damage"
)

// ReadOnlyFix is the suggested fix for a data directory on a read-only file system.
const ReadOnlyFix = "check with sudo dmesg whether the disk has errors: if so, save its data first; " +
	"if not, use sudo mount -o remount,rw. In a container, put the data on a volume"

// checkData checks that the data directory exists and is writable.
func checkData(_ context.Context, p *Patient) []Line {
	info, err := os.Stat(p.Home)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return warn("data", "there is no data directory yet", p.Home+" does not exist", p.startHint())
	case errors.Is(err, fs.ErrPermission):
		return ownershipLine("data", NotYours(p.Home))
	case err != nil:
		return fail("data", "cannot read the data directory", err.Error(), "ls -ld "+p.Home)
	case !info.IsDir():
		return fail("data", "the data directory is not a directory", p.Home+" is a file", "dockchain run --home DIR")
	case errors.Is(p.OpenErr, store.ErrVersion):
		return nil // reported by checkStore; do not write to newer data
	case errors.Is(p.OpenErr, syscall.EROFS):
		return readOnly(p.OpenErr)
	}
	if p.Closed {
		return ok("data", p.Home+" belongs to another user; to check its files too: sudo dockchain doctor")
	}
	f, err := os.CreateTemp(p.Home, ".doctor-*")
	if err != nil {
		return notWritableLines(p.Home, err)
	}
	if err := errors.Join(f.Close(), os.Remove(f.Name())); err != nil {
		return fail("data", "cannot remove files from the data directory", err.Error(), "chmod u+rwx "+p.Home)
	}
	return ok("data", p.Home+" is writable")
}

// notWritableLines diagnoses err, a failure to create a file in the data directory.
func notWritableLines(home string, err error) []Line {
	const what = "cannot write to the data directory"
	switch {
	case errors.Is(err, syscall.EROFS):
		return readOnly(err)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fail("data", "the disk of the data directory accepts no more files", err.Error(),
			fmt.Sprintf("df %s and df -i %[1]s show what is used up, and quota shows your own limit; ", home)+
				health.FreeSpaceFix)
	case errors.Is(err, fs.ErrPermission):
		return fail("data", what, err.Error(), fmt.Sprintf("chown -R $(id -u) %s; chmod u+rwx %[1]s", home))
	}
	return fail("data", what, err.Error(), "check with sudo dmesg whether the disk has errors: if so, save its data first")
}

func readOnly(err error) []Line {
	return fail("data", "the file system of the data directory is read-only", err.Error(), ReadOnlyFix)
}

// checkDisk checks the free space of the data directory, and of each of its folders that is on another disk.
func checkDisk(ctx context.Context, p *Patient) []Line {
	dir := p.Home
	for dir != filepath.Dir(dir) {
		if _, err := os.Stat(dir); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	storage := storageOf(ctx, p)
	lines := checkSpace(p, dir, storage.KeepFree, "")
	checked := []string{dir}
	folders, _ := fs.Glob(os.DirFS(p.Home), "*") // the pattern is well-formed
	for _, name := range append(folders, "blobs/sha256", "db/records") {
		folder := filepath.Join(p.Home, name)
		sameDisk := func(other string) bool { return !filesys.OnDifferentMounts(folder, other) }
		if info, err := os.Stat(folder); err == nil && info.IsDir() && !slices.ContainsFunc(checked, sameDisk) {
			lines = append(lines, checkSpace(p, folder, storage.KeepFree, " for "+name+"/")...)
			checked = append(checked, folder)
		}
	}
	return overrule(lines, storageLimitLines(storage))
}

// checkSpace checks the free space on the disk of dir. If there is enough, suffix is appended to the result's text.
func checkSpace(p *Patient, dir string, keepFree int64, suffix string) []Line {
	bytes, files, err := p.Room(dir)
	if err != nil {
		return warn("disk", "cannot read the free disk space", err.Error(), "df "+dir)
	}
	if problem := health.Disk(dir, bytes, files, keepFree); problem != nil {
		return problemLines("disk", problem)
	}
	return ok("disk", units.Bytes(int64(bytes))+" are free"+suffix)
}

// checkStore checks that the database can be opened and read.
func checkStore(ctx context.Context, p *Patient) []Line {
	switch {
	case errors.Is(p.OpenErr, store.ErrLocked):
		return fail("store", "another process uses the data directory, but does not answer", p.OpenErr.Error(),
			"end that process, and start the node again: dockchain run")
	case errors.Is(p.OpenErr, policy.ErrMalformed):
		return nil // reported by checkWitnesses
	case errors.Is(p.OpenErr, syscall.EROFS), errors.Is(p.OpenErr, syscall.ENOSPC):
		return nil // reported by checkData or checkDisk; the database is fine
	case errors.Is(p.OpenErr, store.ErrVersion):
		return fail("store", "a newer version of dockchain wrote this data; the data is fine", p.OpenErr.Error(),
			"run the newer program, or restore an older copy of "+p.Home+"; nothing was changed")
	case damage.In(p.OpenErr) != nil:
		return fail("store", "the data directory is damaged", damage.In(p.OpenErr).Error(), damage.In(p.OpenErr).Fix)
	case p.OpenErr != nil && NotYours(p.Home) != "":
		if _, err := os.Stat(p.Home); err != nil {
			return nil // reported by checkData
		}
		return ownershipLine("store", NotYours(p.Home))
	case p.OpenErr != nil:
		return fail("store", "cannot open the database", p.OpenErr.Error(),
			keyadvice.For(node.Config{Home: p.Home}.UsesCIKey()).Database)
	case p.Node == nil:
		return nil // no database yet
	}
	s, err := p.Node.Status(ctx)
	if health.Loss(s.Lost, s.Unclaimed, s.IncompleteLogs...) != nil {
		return nil // reported by knownProblems
	}
	if len(p.Notes) > 0 {
		return warn("store", "the database had errors that were repaired", strings.Join(p.Notes, "; "), "dockchain index rebuild")
	}
	if err != nil {
		return fail("store", "cannot read the database", err.Error(), "check the node's log, and restart it: dockchain restart")
	}
	return ok("store", plural(int(s.Entries), "one record of ", "%d records of ")+
		plural(s.Authors, "one author, ", "%d authors, ")+plural(s.Releases, "one image", "%d images")+
		" in the catalogue")
}

// checkBlobs verifies the digests of a random sample of p.Samples blobs.
func checkBlobs(ctx context.Context, p *Patient) []Line {
	if p.Closed {
		return nil
	}
	var paths []string
	for _, algorithm := range []string{"sha256", "sha512"} {
		entries, err := os.ReadDir(filepath.Join(p.Home, "blobs", algorithm))
		if _, closed := os.Stat(p.Home); closed != nil {
			return nil // reported by checkData
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fail("blobs", "cannot list the files of images", err.Error(), "chmod -R u+rX "+filepath.Join(p.Home, "blobs"))
		}
		for _, e := range entries {
			if !e.IsDir() {
				paths = append(paths, filepath.Join(p.Home, "blobs", algorithm, e.Name()))
			}
		}
	}
	if len(paths) == 0 {
		return nil
	}
	rand.Shuffle(len(paths), func(i, j int) { paths[i], paths[j] = paths[j], paths[i] })
	paths = paths[:min(len(paths), max(p.Samples, 1))]
	var lines []Line
	for _, path := range paths {
		err := verifyBlob(ctx, path)
		if ctx.Err() != nil {
			break
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the blob may have just been garbage-collected
			lines = append(lines, fail("blobs", "a file of an image is damaged", err.Error(),
				fmt.Sprintf("rm -f %s; dockchain fetch its image again, or dockchain restore FILE", path))...)
		}
	}
	if lines != nil {
		return lines
	}
	return ok("blobs", plural(len(paths), "the one file checked is intact", "%d files checked are intact"))
}

func verifyBlob(ctx context.Context, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	var h hash.Hash = sha256.New()
	if filepath.Base(filepath.Dir(path)) == "sha512" {
		h = sha512.New()
	}
	if _, err := io.Copy(h, contextReader{ctx, f}); err != nil {
		return err
	}
	if got := hex.EncodeToString(h.Sum(nil)); got != filepath.Base(path) {
		return fmt.Errorf("%s hashes to %s", path, got)
	}
	return nil
}

// contextReader is a reader that fails once its context is done.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (r contextReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// checkKeys checks that private keys and the API token are accessible only to their owner.
func checkKeys(_ context.Context, p *Patient) []Line {
	if p.Node == nil || p.Closed {
		return nil
	}
	var lines []Line
	var unfixable []string
	look := func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		switch {
		case filesys.IsPrivate(info.Mode()):
		case !filesys.CanMakePrivate(path):
			unfixable = append(unfixable, path)
		default:
			lines = append(lines, fail("keys", "other users can read a secret",
				fmt.Sprintf("%s has mode %04o", path, info.Mode().Perm()), "chmod 600 "+path)...)
		}
		return nil
	}
	for _, name := range []string{"author", "peer.key", "witness.key", "api.token"} {
		err := filesys.WalkTree(filepath.Join(p.Home, name), look)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			lines = append(lines, fail("keys", "cannot read the keys", err.Error(), "ls -lR "+filepath.Join(p.Home, name))...)
		}
	}
	if unfixable != nil {
		lines = append(lines, warn("keys", "other users can read secrets, and chmod cannot change that",
			strings.Join(unfixable, ", "),
			"make the node's user their owner; on exFAT, mount the disk with -o uid=$(id -u),umask=077")...)
	}
	if lines != nil {
		return lines
	}
	if (node.Config{Home: p.Home}).UsesCIKey() {
		return ok("keys", "only you can read them; the key for CI is not stored here")
	}
	return ok("keys", "only you can read them; keep a copy of "+filepath.Join(p.Home, "author")+" elsewhere: without it, nobody can sign for your author")
}

// checkWitnesses checks that the witness policy parses and that its witnesses cosign.
func checkWitnesses(ctx context.Context, p *Patient) []Line {
	if errors.Is(p.OpenErr, policy.ErrMalformed) {
		return fail("witnesses", "the witness policy has a syntax error", p.OpenErr.Error(), "dockchain witness policy "+p.Policy)
	}
	if p.Policy != "" {
		if _, err := os.Stat(p.Policy); err != nil {
			return fail("witnesses", "cannot read the witness policy", err.Error(), "dockchain run --witness-policy FILE")
		}
	}
	if p.Node == nil {
		return nil
	}
	s, err := p.Node.ExplainPolicy(ctx, api.PolicyRequest{Ask: p.Running})
	switch {
	case errors.Is(err, api.ErrNoPolicy):
		return ok("witnesses", "none chosen; dockchain witness --help explains what they do")
	case err != nil:
		return fail("witnesses", "the witness policy cannot be used", err.Error(), "dockchain witness policy "+p.Policy)
	}
	var lines []Line
	for _, w := range s.Witnesses {
		if w.Answer != api.AnswerCosigned && w.Answer != "" {
			lines = append(lines, warn("witnesses", "witness "+w.Name+" does not cosign", w.Why, "dockchain witness policy")...)
		}
	}
	if lines != nil {
		return lines
	}
	return ok("witnesses", fmt.Sprintf("%d in the policy", len(s.Witnesses)))
}

// plural returns one if n is 1, and otherwise the format string several applied to n.
func plural(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return fmt.Sprintf(several, n)
}

func seconds(s float64) time.Duration {
	const most = 1e9 // clamp to about 30 years to avoid overflow
	return time.Duration(min(max(s, -most), most) * float64(time.Second))
}

// newestFile returns the most recently modified database file and its modification time.
func newestFile(home string) (path string, when time.Time) {
	paths, err := filepath.Glob(filepath.Join(home, "db", "records", "*"))
	if err != nil {
		return "", when
	}
	for _, f := range paths {
		if info, err := os.Stat(f); err == nil && info.ModTime().After(when) {
			path, when = f, info.ModTime()
		}
	}
	return path, when
}
