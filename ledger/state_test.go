package ledger

import (
	"bytes"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// Idle log states are evicted at the count limit, and those in use are kept.
func TestStatesAreBounded(t *testing.T) {
	t.Parallel()
	l := New(NewMem(), "public")
	used := l.acquire("in use")
	for i := range 2 * maxIdleStates {
		l.release(l.acquire(AuthorID(fmt.Sprint(i))))
	}
	if len(l.states) > maxIdleStates {
		t.Errorf("%d states are kept, %d are allowed", len(l.states), maxIdleStates)
	}
	if again := l.acquire("in use"); again != used {
		t.Error("a state in use was forgotten")
	}
}

// Idle log states are evicted when their total item count exceeds the limit.
func TestIdleItemsAreBounded(t *testing.T) {
	t.Parallel()
	f := newAuthorState()
	for i := range 1000 {
		f.set(fmt.Sprint(i), nil)
	}
	l := New(NewMem(), "public")
	used := l.acquire("in use")
	used.authorState = f
	for i := range 3 * maxIdleItems / 1000 {
		s := l.acquire(AuthorID(fmt.Sprint(i)))
		s.authorState = f.branch()
		l.release(s)
		if i%3 == 0 { // and used once more
			l.release(l.acquire(s.author))
		}
	}
	items := 0
	for _, s := range l.states {
		if s.refs == 0 && s.authorState != nil {
			items += s.authorState.tree.Len()
		}
	}
	if items > maxIdleItems || items != l.items {
		t.Errorf("%d items are kept, counted as %d, %d are allowed", items, l.items, maxIdleItems)
	}
	if again := l.acquire("in use"); again != used {
		t.Error("a state in use was forgotten")
	}
}

// Idle log states expire after a while, and those in use do not.
func TestIdleStatesAreForgotten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := New(NewMem(), "public")
		used := l.acquire("in use")
		for i := range 100 {
			s := l.acquire(AuthorID(fmt.Sprint(i)))
			s.authorState = newAuthorState()
			s.authorState.set("x", nil)
			l.release(s)
		}
		time.Sleep(2 * idleTTL)
		synctest.Wait()
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.states) != 1 || l.states["in use"] != used || l.items != 0 {
			t.Errorf("%d states with %d items are kept", len(l.states), l.items)
		}
	})
}

// Cached log states do not share memory with the response that they came from.
func TestStatesShareNoMemory(t *testing.T) {
	t.Parallel()
	from := New(NewMem(), "public")
	key := testKey(t, 1)
	author, err := from.Incept(t.Context(), Inception{Network: "public", Keys: []PublicKey{key.Public()}, Threshold: 1}, key)
	if err != nil {
		t.Fatal(err)
	}
	head, err := from.Head(author)
	if err != nil {
		t.Fatal(err)
	}
	leaves, err := from.Leaves(author, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	l := New(NewMem(), "public")
	leaf, checkpoint := bytes.Clone(leaves[0]), bytes.Clone(head.Checkpoint)
	if _, err := l.Extend(t.Context(), author, 0, [][]byte{leaf}, checkpoint); err != nil {
		t.Fatal(err)
	}
	clear(leaf)
	clear(checkpoint)
	if s := l.states[author]; !bytes.Equal(s.inception, leaves[0]) || !bytes.Equal(s.head.Checkpoint, head.Checkpoint) {
		t.Error("the state of a log shares memory with what came")
	}
}
