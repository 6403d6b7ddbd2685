package kv

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
)

// Calls that arrive during a write share the next ones, in their order. None returns early, and Close waits for all.
func TestGroupCommitter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var groups [][]int
		finishWrite := make(chan struct{})
		g := NewGroupCommitter(3, func(group []int) {
			groups = append(groups, group)
			<-finishWrite
		})
		returned := make(chan error, 6)
		for i := range 6 {
			go func() { returned <- g.Commit(i) }()
			synctest.Wait()
		}
		closed := make(chan struct{}, 1)
		go func() {
			g.Close()
			closed <- struct{}{}
		}()
		synctest.Wait()
		if err := g.Commit(6); !errors.Is(err, ErrClosed) {
			t.Errorf("Commit after Close = %v, want %v", err, ErrClosed)
		}
		for _, want := range []int{0, 1, 4} {
			if len(returned) != want || len(closed) != 0 {
				t.Errorf("%d commits and %d calls of Close returned, want %d and 0", len(returned), len(closed), want)
			}
			finishWrite <- struct{}{}
			synctest.Wait()
		}
		<-closed
		for range 6 {
			if err := <-returned; err != nil {
				t.Error(err)
			}
		}
		if diff := cmp.Diff([][]int{{0}, {1, 2, 3}, {4, 5}}, groups); diff != "" {
			t.Error(diff)
		}
	})
}

func TestGroupCommitterWritesEachValueOnce(t *testing.T) {
	t.Parallel()
	total := 0 // not guarded, because writes never overlap
	g := NewGroupCommitter(8, func(group []*int) {
		for _, writes := range group {
			*writes++
			total++
		}
	})
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			for range 100 {
				writes := 0
				if err := g.Commit(&writes); err != nil || writes != 1 {
					t.Errorf("Commit = %v after %d writes, want one", err, writes)
				}
			}
		})
	}
	wg.Wait()
	if total != 5000 {
		t.Errorf("%d values were written, want 5000", total)
	}
}
