package backup

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// Source is the open data directory to back up.
type Source struct {
	About  About  // the backup's metadata; Write fills in its Format, Data and Made fields
	Home   string // the data directory
	Config string // path of the configuration file to back up; empty if there is none
	Store  *store.Store
	Blobs  *blobs.Store
	Layers BlobSource // replaces Blobs, if some layers are stored elsewhere
	Losses LossFinder // may be nil
	// Extra has further files for author/, by their names in the archive.
	Extra map[string][]byte
	// Kept returns the blobs that may exist nowhere else. It is needed if About.WithoutCache is set.
	Kept func(context.Context) (map[digest.Digest]bool, error)
}

// A LossFinder lists the blobs that a backup should have, and that are missing or among the damaged ones.
type LossFinder interface {
	LostBlobs(ctx context.Context, damaged map[digest.Digest]bool) (health.LostBlobs, error)
}

// A BlobSource supplies the blobs of a backup, as [blobs.Store] does.
type BlobSource interface {
	Walk(func(d digest.Digest, size int64) error) error
	CheckPaced(ctx context.Context, d digest.Digest, pace func(n int)) error
	Open(digest.Digest) (*os.File, error)
}

// Write writes a backup archive of s to w. If it fails after output has begun, it also records the error in the
// archive.
func Write(ctx context.Context, w io.Writer, s Source) error {
	data, err := s.Store.DataFormat()
	if err != nil {
		return err
	}
	s.About.Format, s.About.Data, s.About.Made = format, data, time.Now().UTC().Truncate(time.Second)
	if s.Layers == nil {
		s.Layers = s.Blobs
	}
	a := &archiveWriter{ctx: ctx, Source: s, tar: tar.NewWriter(w), damaged: map[digest.Digest]bool{}}
	err = a.write()
	if err != nil && a.begun {
		err = errors.Join(err, a.add(failedName, []byte(err.Error())))
	}
	if err != nil && !a.begun {
		return err
	}
	return errors.Join(err, a.tar.Close())
}

type archiveWriter struct {
	Source
	ctx   context.Context
	tar   *tar.Writer
	begun bool
	total Total

	kept    map[digest.Digest]bool // the result of Kept
	damaged map[digest.Digest]bool
}

func (a *archiveWriter) write() error {
	if err := a.writeRecords(); err != nil {
		return err
	}
	hasBlobs := a.hasAllBlobs() || len(a.kept) > 0
	if hasBlobs {
		if err := a.Layers.Walk(a.addBlob); err != nil {
			return fmt.Errorf("reading images: %w", err)
		}
	}
	if hasBlobs && a.Losses != nil {
		lost, err := a.Losses.LostBlobs(a.ctx, a.damaged)
		if err != nil {
			return fmt.Errorf("looking for lost files of images: %w", err)
		}
		if lost.Count > 0 {
			a.total.Lost = &lost
		}
	}
	return a.addJSON(endName, a.total)
}

func (a *archiveWriter) hasAllBlobs() bool { return a.About.Images && !a.About.WithoutCache }

// includes reports whether the blob d belongs in the backup.
func (a *archiveWriter) includes(d digest.Digest) bool { return a.hasAllBlobs() || a.kept[d] }

// selectBlobs must follow the snapshot of the records, or they could name an image that was added in between.
func (a *archiveWriter) selectBlobs() (err error) {
	if !a.About.WithoutCache {
		return nil
	}
	if a.kept, err = a.Kept(a.ctx); err != nil {
		return fmt.Errorf("listing the images that may exist nowhere else: %w", err)
	}
	return nil
}

// errKeysChanged means that the author's key files changed while the database snapshot was taken.
var errKeysChanged = errors.New("the keys of the author are changing; try again")

// writeRecords backs up the key, configuration and document files, and then a database snapshot that is consistent
// with them. It retries if the files change, because a key rotation writes the key file before the log entry.
func (a *archiveWriter) writeRecords() error {
	for range 10 {
		files, err := a.files()
		if err != nil {
			return err
		}
		p := recordWriter{emit: a.add}
		a.total.Contents, err = a.Store.Copy(a.includes, func() error {
			now, err := a.files()
			if err != nil {
				return err
			}
			if !maps.EqualFunc(files, now, bytes.Equal) {
				return errKeysChanged
			}
			if err := a.selectBlobs(); err != nil {
				return err
			}
			return a.addFiles(files)
		}, func(key string, value []byte) error {
			if err := a.ctx.Err(); err != nil {
				return err
			}
			return p.add(key, value)
		})
		if err == nil {
			return p.flush()
		}
		if !errors.Is(err, errKeysChanged) {
			return fmt.Errorf("reading records: %w", err)
		}
	}
	return errKeysChanged
}

// files returns the contents of the key, configuration and document files to back up, by their names in the archive.
// The peer and witness keys are excluded, because two nodes must never share them. For keepers, see aboutFile.
func (a *archiveWriter) files() (map[string][]byte, error) {
	from := map[string]string{configName: a.Config}
	for _, name := range plainFiles {
		from[name] = filepath.Join(a.Home, name)
	}
	for _, dir := range append([]string{authorDir}, attachmentDirs...) {
		entries, err := os.ReadDir(filepath.Join(a.Home, dir))
		if err != nil && (dir == authorDir || !errors.Is(err, fs.ErrNotExist)) {
			return nil, err
		}
		for _, e := range entries {
			if name := dir + e.Name(); isFile(name) && isRegular(filepath.Join(a.Home, name)) {
				from[name] = filepath.Join(a.Home, name)
			}
		}
	}
	files := map[string][]byte{}
	for name, path := range from {
		b, err := os.ReadFile(path)
		if path == "" || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		files[name] = b
	}
	maps.Copy(files, a.Extra)
	return files, nil
}

// isRegular reports whether path is a regular file, or a link to one.
func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// plainFiles are the top-level files of the data directory that are backed up verbatim.
var plainFiles = []string{"network", "trust.toml", "api.token", "invitation", "invitation.staged", "called", "left"}

// attachmentDirs are the subdirectories of the data directory that hold encrypted documents and discussion messages.
// Each file is named by its hex SHA-256 digest.
var attachmentDirs = []string{"sealed/", "talk/", "talk-private/"}

// restoredFile names the file that marks the author's keys as restored from a backup. It is not backed up itself.
const restoredFile = "restored"

// isFile reports whether name is a file that backups store verbatim.
func isFile(name string) bool {
	if name == configName || slices.Contains(plainFiles, name) {
		return true
	}
	if dir, hex := path.Split(name); slices.Contains(attachmentDirs, dir) {
		return digest.SHA256.Validate(hex) == nil
	}
	base, ok := strings.CutPrefix(name, authorDir)
	return ok && base != "" && base != restoredFile && base[0] != '.' && !strings.ContainsAny(base, `/\`) && filepath.IsLocal(base)
}

func (a *archiveWriter) addFiles(files map[string][]byte) error {
	about := aboutFile{About: a.About}
	if about.Keeper {
		key, err := os.ReadFile(filepath.Join(a.Home, peerKeyName))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		about.PeerKey = string(key)
	}
	if err := a.addJSON(aboutName, about); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := a.add(name, files[name]); err != nil {
			return err
		}
	}
	return nil
}

func (a *archiveWriter) addJSON(name string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return a.add(name, append(b, '\n'))
}

func (a *archiveWriter) add(name string, content []byte) error {
	if err := a.writeHeader(name, int64(len(content))); err != nil {
		return err
	}
	_, err := a.tar.Write(content)
	return err
}

func (a *archiveWriter) writeHeader(name string, size int64) error {
	a.begun = true
	return a.tar.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: size, ModTime: a.About.Made})
}

// addBlob adds the blob d if it belongs in the backup, unless it is damaged or has been garbage-collected since it was
// listed.
func (a *archiveWriter) addBlob(d digest.Digest, size int64) error {
	if err := a.ctx.Err(); err != nil || !a.includes(d) {
		return err
	}
	if errors.Is(a.Layers.CheckPaced(a.ctx, d, nil), blobs.ErrDigestMismatch) {
		a.total.Damaged++
		a.damaged[d] = true
		return nil // it would make the whole backup fail to restore
	}
	f, err := a.Layers.Open(d)
	if errors.Is(err, api.ErrNoBlob) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if err := a.writeHeader(blobsDir+d.Algorithm().String()+"/"+d.Encoded(), size); err != nil {
		return err
	}
	a.total.Files, a.total.Bytes = a.total.Files+1, a.total.Bytes+size
	_, err = io.CopyN(a.tar, f, size)
	return err
}
