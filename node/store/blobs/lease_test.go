package blobs

import (
	"testing"
	"time"
)

func TestLeaseKeepsOnlyItsBlobs(t *testing.T) {
	t.Parallel()
	s, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	first, second := s.NewLease(), s.NewLease()
	leased, other := put(t, s, 1, 10), put(t, s, 2, 20)
	first.Add(leased)
	second.AddImage(leased)
	first.Release()
	first.Release()
	first.AddImage(other) // too late
	if gone := collected(t, s, time.Now().Add(time.Hour), false); len(gone) != 1 || gone[other] == 0 {
		t.Errorf("%v went, want only the blob without a lease", gone)
	}
	if roots := s.LeasedImages(); len(roots) != 1 || roots[0] != leased {
		t.Errorf("leased images: %v", roots)
	}
	began := time.Now()
	second.Release()
	if gone := collected(t, s, began, false); len(gone) != 0 {
		t.Errorf("a collection that began during the lease removed %v", gone)
	}
	if gone := collected(t, s, time.Now().Add(time.Hour), false); gone[leased] == 0 || len(s.LeasedImages()) > 0 {
		t.Error("the lease did not end")
	}
}
