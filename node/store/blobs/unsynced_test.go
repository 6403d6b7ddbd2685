package blobs

import (
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"
)

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func cacheBlob(s *Store, data []byte) error {
	return errors.Join(writePartial(s, data), s.AdoptUnsynced(digest.FromBytes(data), int64(len(data))))
}

// storeWithUnsynced returns a store in which faultData is unsynced.
func storeWithUnsynced(t *testing.T) (*Store, digest.Digest) {
	t.Helper()
	s, err := Open(t.TempDir())
	noErrors(t, err)
	noErrors(t, cacheBlob(s, faultData()))
	return s, digest.FromBytes(faultData())
}

func TestUnsyncedBlobsAreSyncedTogether(t *testing.T) {
	t.Parallel()
	s, d := storeWithUnsynced(t)
	fault, ops := failAt(-1, false, nil)
	s.files = &faulty{fault: fault}
	noErrors(t, cacheBlob(s, []byte("second")))
	if len(*ops) != 1 || exists(s.SyncedPath(d)) || checkStore(t, s) != 2 {
		t.Errorf("caching took the steps %v, and the file is %s", *ops, s.Path(d))
	}
	before := s.Usage().Used()
	noErrors(t, s.Sync(s.Unsynced()...), s.Sync(d))
	steps := slices.DeleteFunc(*ops, func(op string) bool { return op == "chmod" || op == "close" })
	if got := strings.Join(steps, " "); got != "rename sync rename sync rename syncdir" || s.Usage().Used() != before {
		t.Errorf("steps: %s; usage: %+v", got, s.Usage())
	}
}

func TestUnsyncedBlobAfterCrash(t *testing.T) {
	t.Parallel()
	for name, left := range map[string][]byte{
		"intact": faultData(), "empty": nil, "short": faultData()[:4096], "zeros": make([]byte, len(faultData())),
	} {
		s, d := storeWithUnsynced(t)
		noErrors(t, os.WriteFile(s.Path(d), left, 0o600))
		s, err := Open(s.dir)
		noErrors(t, err)
		if n := checkStore(t, s); (n == 1) != (name == "intact") || len(s.Unsynced()) != n || exists(s.SyncedPath(d)) {
			t.Errorf("%s: %d blobs, and %v is unsynced", name, n, s.Unsynced())
		}
	}
}

func TestOperationsLeaveNothingUnsynced(t *testing.T) {
	t.Parallel()
	for _, op := range operations {
		s, d := storeWithUnsynced(t)
		noErrors(t, op.run(t.Context(), s, faultData()))
		if op.name == "put sha512" { // another blob
			continue
		}
		if exists(s.unsyncedPath(d)) || exists(s.SyncedPath(d)) == op.deletes || len(s.Unsynced()) > 0 ||
			s.Usage().Blobs != int64(checkStore(t, s)) {
			t.Errorf("%s: the file is %s, with the usage %+v", op.name, s.Path(d), s.Usage())
		}
	}
}

func TestFailedSyncDeletesUnsyncedBlob(t *testing.T) {
	t.Parallel()
	s, d := storeWithUnsynced(t)
	fault, _ := failAt(0, false, syscall.EIO)
	s.files = &faulty{fault: fault}
	if err := s.Sync(d); !errors.Is(err, syscall.EIO) || checkStore(t, s) != 0 || s.Usage().Used() != 0 {
		t.Errorf("got %v, with the usage %+v", err, s.Usage())
	}
}

func TestUnsyncedBytesAreBounded(t *testing.T) {
	t.Parallel()
	s, _ := storeWithUnsynced(t)
	s.unsynced.bytes = maxUnsyncedBytes
	noErrors(t, cacheBlob(s, []byte("more")))
	if !exists(s.SyncedPath(digest.FromString("more"))) {
		t.Error("the blob is not synced")
	}
}

func TestUnsyncedBlobStaysVisibleDuringSync(t *testing.T) {
	t.Parallel()
	s, d := storeWithUnsynced(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	for range 4 {
		wg.Go(func() {
			if err := s.Sync(d); err != nil || !exists(s.SyncedPath(d)) {
				t.Errorf("the blob is not in place: %v", err)
			}
		})
	}
	for len(s.Unsynced()) > 0 && !t.Failed() {
		_, err := s.Stat(d)
		noErrors(t, err)
	}
}
