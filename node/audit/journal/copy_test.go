package journal

import (
	"errors"
	"log/slog"
	"testing"
	"time"
)

func openCopy(t *testing.T, dir string, number uint64, limits Limits) *Copy {
	t.Helper()
	c, err := OpenCopy(dir, number, limits, func() time.Time { return start }, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// send copies what is missing, in parts of so many bytes.
func send(t *testing.T, j *Journal, c *Copy, bytes int) error {
	t.Helper()
	for c.Size() < j.Size() {
		p, err := j.Part(t.Context(), c.Size(), bytes)
		if err != nil {
			t.Fatal(err)
		}
		root, err := j.view().root(p.First + uint64(len(p.Entries)))
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Add(p, root); err != nil {
			return err
		}
	}
	return nil
}

// A copy matches the journal's entries and tree, also after reopening and pruning.
func TestCopy(t *testing.T) {
	t.Parallel()
	j, dir := open(t, testConfig(t)), t.TempDir()
	add(t, j, 0, 700)
	c := openCopy(t, dir, j.Number(), Limits{})
	if err := send(t, j, c, 10_000); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = openCopy(t, dir, j.Number(), Limits{Size: minSize})
	add(t, j, 700, 20_000)
	if err := send(t, j, c, 50_000); err != nil {
		t.Fatal(err)
	}
	check(t, c.j, 19_000, 19_000, 20_000)
	want, _ := j.view().root(20_000)
	got, err := c.Root(20_000)
	if err != nil || got != want {
		t.Errorf("the tree is %v, %v, want %v", got, err, want)
	}
	if b := c.Bytes(); b > minSize+minSize/4 || c.j.removed.Before == 0 {
		t.Errorf("%d bytes are kept, from %d on", b, c.j.removed.Before)
	}
	if numbers, err := ListCopies(dir); err != nil || len(numbers) != 1 || numbers[0] != j.Number() {
		t.Errorf("%v, %v", numbers, err)
	}
}

// A copy can start after pruned entries, but accepts their hashes only if the root matches.
func TestCopyBeginsLater(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Size = minSize
	j, dir := open(t, cfg), t.TempDir()
	for n := 0; n < 20_000; n += 1000 {
		add(t, j, n, n+1000)
	}
	p, err := j.Part(t.Context(), 0, 10_000)
	if err != nil || p.First == 0 || len(p.Gone) == 0 {
		t.Fatal(p.First, err)
	}
	c := openCopy(t, dir, j.Number(), Limits{})
	root, _ := j.view().root(p.First + uint64(len(p.Entries)))
	bad := p
	bad.Gone = append(bad.Gone[:0:0], bad.Gone...)
	bad.Gone[0][0] ^= 1
	if err := c.Add(bad, root); !errors.Is(err, ErrOther) || c.Size() != 0 {
		t.Fatalf("%v, %d entries", err, c.Size())
	}
	if err := send(t, j, c, 50_000); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = openCopy(t, dir, j.Number(), Limits{})
	want, _ := j.view().root(j.Size())
	if got, err := c.Root(j.Size()); err != nil || got != want {
		t.Errorf("the tree is %v, %v, want %v", got, err, want)
	}
}

// A copy rejects a different history, and a part that leaves a gap.
func TestCopyOfAnotherHistory(t *testing.T) {
	t.Parallel()
	j, other := open(t, testConfig(t)), open(t, testConfig(t))
	add(t, j, 0, 300)
	add(t, other, 0, 600)
	c := openCopy(t, t.TempDir(), j.Number(), Limits{})
	if err := send(t, j, c, 1e6); err != nil {
		t.Fatal(err)
	}
	if err := send(t, other, c, 1e6); !errors.Is(err, ErrOther) {
		t.Errorf("longer: %v", err)
	}
	p, _ := other.Part(t.Context(), 0, 1000)
	root, _ := other.view().root(uint64(len(p.Entries)))
	if err := c.Add(p, root); !errors.Is(err, ErrOther) {
		t.Errorf("shorter: %v", err)
	}
	p, _ = other.Part(t.Context(), 400, 1000)
	if err := c.Add(p, root); !errors.Is(err, ErrGone) {
		t.Errorf("behind the end: %v", err)
	}
	if c.Size() != 300 {
		t.Errorf("%d entries", c.Size())
	}
}
