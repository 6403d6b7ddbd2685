package lru

import (
	"maps"
	"strings"
	"sync"
	"testing"

	lru "github.com/hashicorp/golang-lru/v2"
)

func TestEviction(t *testing.T) {
	type cache = *LRU[string, int]
	for _, tt := range []struct {
		name string
		use  func(cache)
		want map[string]int
	}{
		{"the oldest entry goes", func(cache) {}, map[string]int{"b": 2, "c": 3}},
		{"Get is a use", func(c cache) { c.Get("a") }, map[string]int{"a": 1, "c": 3}},
		{"Set is a use", func(c cache) { c.Set("a", 9) }, map[string]int{"a": 9, "c": 3}},
		{"Peek is no use", func(c cache) { c.Peek("a") }, map[string]int{"b": 2, "c": 3}},
		{"Delete makes room", func(c cache) { c.Delete("b") }, map[string]int{"a": 1, "c": 3}},
		{"Clear removes all", func(c cache) { c.Clear() }, map[string]int{"c": 3}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := New[string, int](2)
			c.Set("a", 1)
			c.Set("b", 2)
			tt.use(c)
			c.Set("c", 3)
			if got := maps.Collect(c.All()); !maps.Equal(got, tt.want) {
				t.Errorf("entries = %v, want %v", got, tt.want)
			}
			for _, key := range []string{"a", "b", "c"} {
				want, wantOK := tt.want[key]
				if got, ok := c.Get(key); got != want || ok != wantOK {
					t.Errorf("Get(%q) = %d, %t, want %d, %t", key, got, ok, want, wantOK)
				}
			}
		})
	}
}

func TestAllAllowsChanges(t *testing.T) {
	c := New[rune, bool](4)
	for _, key := range "abcd" {
		c.Set(key, true)
	}
	var got string
	for key := range c.All() {
		c.Delete('b')
		if got += string(key); key == 'c' {
			break
		}
	}
	if got != "ac" {
		t.Errorf("visited %q, want %q", got, "ac")
	}
}

func TestConcurrentUse(t *testing.T) {
	const size = 16
	c := New[int, int](size)
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for i := range 1000 {
				c.Set(i, i)
				if got, ok := c.Get(i); ok && got != i {
					t.Errorf("Get(%d) = %d", i, got)
				}
			}
		})
	}
	wg.Wait()
	if got := c.Len(); got != size {
		t.Errorf("Len() = %d, want %d", got, size)
	}
}

func TestNewPanicsWithoutSize(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("New(0) did not panic")
		}
	}()
	New[int, int](0)
}

// BenchmarkGet compares a hit with one in the library's typed cache.
func BenchmarkGet(b *testing.B) {
	key := strings.Repeat("a", 71)
	own := New[string, int](1)
	library, _ := lru.New[string, int](1)
	own.Set(key, 1)
	library.Add(key, 1)
	for name, get := range map[string]func(string) (int, bool){"own": own.Get, "library": library.Get} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				get(key)
			}
		})
	}
}
