package blobs

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
)

// innerStaging names the directory for unfinished downloads and uploads if it must be inside blobs/, to be on the same
// disk as the blobs.
const innerStaging = ".staging"

// StagingDir returns the directory of unfinished downloads and uploads. It is on the same disk as the blobs.
func (s *Store) StagingDir() string { return s.staging }

func (s *Store) putDir() string    { return filepath.Join(s.staging, "put") }
func (s *Store) fetchDir() string  { return filepath.Join(s.staging, "fetch") }
func (s *Store) uploadDir() string { return filepath.Join(s.staging, "upload") }

func (s *Store) blobDir(alg digest.Algorithm) string {
	return filepath.Join(s.dir, "blobs", alg.String())
}

// stagingTree returns a staging directory and its subdirectories.
func stagingTree(dir string) []string {
	return []string{dir, filepath.Join(dir, "put"), filepath.Join(dir, "fetch"), filepath.Join(dir, "upload")}
}

// openStaging creates the staging directory in the first place from which files can be renamed to blobs/sha256. If
// the blobs are on another disk, downloads therefore need no copy, and no space on the disk of the data directory.
func (s *Store) openStaging() error {
	target := s.blobDir(digest.SHA256)
	places := []string{
		filepath.Join(s.dir, "staging"),
		filepath.Join(s.dir, "blobs", innerStaging),
		filepath.Join(target, innerStaging),
	}
	for _, s.staging = range places {
		dirs := stagingTree(s.staging)
		if _, err := os.Stat(s.staging); err != nil {
			dirs = []string{filepath.Dir(s.staging)}
		}
		if !slices.ContainsFunc(dirs, func(dir string) bool { return filesys.OnDifferentMounts(dir, target) }) {
			break
		}
	}
	if err := s.makeDirs(stagingTree(s.staging)...); err != nil {
		return err
	}
	for _, place := range places {
		if !sameFile(place, s.staging) {
			discardStaged(place)
		}
	}
	return nil
}

// discardStaged removes the files of a staging directory that is not in use, because nothing else would collect them.
// After a failure, the next start tries again.
func discardStaged(staging string) {
	for _, dir := range append(stagingTree(staging)[1:], filepath.Join(staging, unsyncedFolder)) {
		if !filesys.IsLink(dir) && !filesys.OnDifferentMounts(staging, dir) { // or it may hold other files too
			_ = filesys.ClearDir(dir)
		}
	}
}

func (s *Store) makeDirs(dirs ...string) error {
	for _, dir := range dirs {
		if err := makeDir(s.files, filepath.Dir(dir), dir); err != nil {
			return noSpace(err)
		}
	}
	return nil
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// copyDir returns the temporary directory for blobs with the digest algorithm alg that are being copied from another
// disk. Open empties it.
func (s *Store) copyDir(alg digest.Algorithm) string {
	return filepath.Join(s.blobDir(alg), ".copying")
}

// copyIn moves the finished file at path into place by copying it. That is needed if the directory for d is on another
// disk than blobs/sha256.
func (s *Store) copyIn(path string, d digest.Digest) error {
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	dir := s.copyDir(d.Algorithm())
	if err := s.makeDirs(dir); err != nil {
		return err
	}
	to, err := s.files.Create(dir)
	if err != nil {
		return err
	}
	if _, err = io.Copy(to, from); err == nil {
		err = finish(to)
	}
	if err = errors.Join(err, to.Close()); err == nil {
		err = s.moveIn(to.Name(), d)
	}
	if err != nil {
		return errors.Join(err, s.discard(to.Name()))
	}
	return s.discard(path)
}
