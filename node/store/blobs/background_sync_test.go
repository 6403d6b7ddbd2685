package blobs

import (
	"bytes"
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"
)

// lossy is a disk that loses what is synced while it is written.
type lossy struct{ osFileSystem }

func (l lossy) Create(dir string) (file, error) { return loseOf(l.osFileSystem.Create(dir)) }

func (l lossy) Extend(path string, size int64) (file, error) {
	return loseOf(l.osFileSystem.Extend(path, size))
}

func loseOf(f file, err error) (file, error) {
	if err == nil {
		f.(*syncingFile).syncer.sync = func() error { return syscall.EIO }
	}
	return f, err
}

// A failed background sync discards the file, even if later syncs succeed.
func TestFailedBackgroundSync(t *testing.T) {
	t.Parallel()
	data := bytes.Repeat(content(1, 1<<20), syncStep>>20+1)
	d := digest.FromBytes(data)
	check := func(t *testing.T, s *Store, err error) {
		t.Helper()
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("the error is %v, want EIO", err)
		}
		if n := checkStore(t, s); n != 0 {
			t.Errorf("%d blobs are there", n)
		}
	}
	t.Run("put", func(t *testing.T) {
		t.Parallel()
		s := newStore(t)
		s.files = lossy{}
		check(t, s, s.Put(t.Context(), d, int64(len(data)), bytes.NewReader(data)))
	})
	t.Run("upload", func(t *testing.T) {
		t.Parallel()
		s := newStore(t)
		u := newUploads(t, s, UploadLimits{})
		id := begin(t, u, digest.SHA256)
		s.files = lossy{}
		_, err := appendTo(t, u, id, 0, data)
		check(t, s, err)
		checkUploads(t, u, 0)
	})
	t.Run("download", func(t *testing.T) {
		t.Parallel()
		s := newStore(t)
		if err := os.WriteFile(s.Partial(d), data, 0o600); err != nil {
			t.Fatal(err)
		}
		a := s.Ahead(d)
		a.Reached(syncStep)
		a.syncer.running.Wait()
		a.syncer.sync = func() error { return syscall.EIO }
		a.Reached(2 * syncStep)
		check(t, s, a.End())
		if _, err := os.Stat(s.Partial(d)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the download is still there: %v", err)
		}
	})
}

// A download that was synced in the background can be adopted.
func TestAhead(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	data := bytes.Repeat(content(1, 1<<20), syncStep>>20)
	d := digest.FromBytes(data)
	a := s.Ahead(d)
	a.Reached(syncStep) // nobody made it yet
	if err := os.WriteFile(s.Partial(d), data, 0o600); err != nil {
		t.Fatal(err)
	}
	a.Reached(syncStep)
	if a.file == nil {
		t.Error("nothing was synced")
	}
	if err := errors.Join(a.End(), a.End(), s.AdoptHashed(d, int64(len(data)), d)); err != nil {
		t.Fatal(err)
	}
	if n := checkStore(t, s); n != 1 {
		t.Errorf("%d blobs are there", n)
	}
}
