//go:build e2e

package store

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// TestPowerCut simulates power loss by truncating the write-ahead log, or dropping a page, anywhere after the last
// sync. Acknowledged writes survive, and the store keeps working.
func TestPowerCut(t *testing.T) {
	t.Parallel()
	c := newCutter(t)
	var all []cut
	for _, m := range c.marks {
		all = append(all, m.cuts(m.span)...)
	}
	for _, cut := range sample(t, all, 6) {
		c.resume(t, cut.mark, c.disk.cut(wal, cut.at, cut.hole))
	}
}

// TestPowerCutInValues cuts the log of large values, which is synced before the
// write-ahead log points into it.
func TestPowerCutInValues(t *testing.T) {
	t.Parallel()
	c := newCutter(t)
	var all []cut
	for _, m := range c.marks {
		if m.values.end > m.values.begin {
			all = append(all, m.cuts(m.values)...)
		}
	}
	if len(all) == 0 {
		t.Error("no step wrote a large value")
	}
	for _, cut := range sample(t, all, 4) {
		before := c.disk.cut(wal, cut.begin, false)
		c.resume(t, cut.mark, before.cut(values, cut.at, cut.hole))
	}
}

// cut is a place in what a step wrote of a log.
type cut struct {
	mark
	at    int
	place float64 // 0 is where the step began to write, 1 where it ended
	hole  bool    // a page before it is missing
}

// cuts are the places in a log to cut at, in what the step wrote of it.
func (m mark) cuts(wrote span) (all []cut) {
	for _, at := range wrote.cuts() {
		c := cut{mark: m, at: at, place: float64(at-wrote.begin) / float64(max(1, wrote.end-wrote.begin))}
		all = append(all, c)
		if at > wrote.begin+page {
			c.hole = true
			all = append(all, c)
		}
	}
	return all
}

// sample takes cuts of each sort: early and late in a step, whole and with a hole.
func sample(t *testing.T, all []cut, n int) []cut {
	t.Helper()
	slices.SortStableFunc(all, func(a, b cut) int { return cmp.Compare(a.place, b.place) })
	whole := slices.DeleteFunc(slices.Clone(all), func(c cut) bool { return c.hole })
	holes := slices.DeleteFunc(all, func(c cut) bool { return !c.hole })
	return append(testenv.Sample(t, whole, n/2), testenv.Sample(t, holes, n/2)...)
}

const page = 4096

// cutter has a history of everything that a node must not forget, with how far
// the disk was written after each step.
type cutter struct {
	twins *twins
	marks []mark
	disk  image
}

// mark is a step of the history.
type mark struct {
	step   int
	span        // of the write-ahead log
	values span // of the log of large values
	script *ledgertest.Script
	told   uint64 // by the witness, before the step

	watermark uint64 // before the step
}

// span is what a step wrote of a file, in bytes.
type span struct{ begin, end int }

// cuts are the ends of the step's writing, and some places between.
func (m span) cuts() []int {
	if testing.Short() {
		return []int{m.begin, (m.begin + m.end) / 2}
	}
	at := []int{m.begin, m.begin + 1, m.end - 1, m.end}
	n := 1 + 3*(m.end-m.begin)>>20 // more of those that write more
	for i := range n {
		at = append(at, m.begin+(m.end-m.begin)*(i+1)/(n+1))
	}
	slices.Sort(at)
	return slices.Compact(at)
}

func newCutter(t *testing.T) *cutter {
	t.Helper()
	dir := t.TempDir()
	s := openAt(t, dir)
	script := ledgertest.NewScript(t, s.Ledgers())
	c := &cutter{twins: newTwins(t, 97, script.Steps()+2)}
	end, valuesEnd := logEnd(t, dir, wal), logEnd(t, dir, values)
	for step := range script.Steps() {
		m := mark{step: step, script: script.Over(t, s.Ledgers()), told: uint64(step), watermark: readWatermark(dir)}
		m.begin, m.values.begin = end, valuesEnd
		c.do(t, s, script, step)
		end, valuesEnd = logEnd(t, dir, wal), logEnd(t, dir, values)
		m.end, m.values.end = end, valuesEnd
		c.marks = append(c.marks, m)
	}
	c.disk = readImage(t, dir)
	return c
}

// do does a step: the script's, another checkpoint to cosign, and now and then a
// change too large for one transaction.
func (c *cutter) do(t *testing.T, s *Store, script *ledgertest.Script, step int) {
	t.Helper()
	if err := script.Do(step); err != nil {
		t.Fatalf("step %d: %v", step, err)
	}
	r, err := s.Witness().Record(t.Context(), c.twins.origin())
	if err != nil {
		t.Fatal(err)
	}
	if size := uint64(step) + 1; r.Size < size {
		if err := c.twins.ask(t.Context(), c.twins.witness(t, s.Witness()), 0, r.Size, size); err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
	}
	if step%10 == 1 && !testing.Short() {
		commitLarge(t, s, uint64(step/10))
	}
	if step%6 == 3 && !testing.Short() {
		replaceLarge(t, s, uint64(step/6))
	}
}

// resume opens what a cut in a step left, looks at it and goes on.
func (c *cutter) resume(t *testing.T, m mark, disk image) {
	t.Helper()
	dir := disk.write(t)
	write(t, filepath.Join(dir, watermarkFile), string(encodeWatermark(m.watermark)))
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatalf("step %d: %v", m.step, err)
	}
	script := m.script.Over(t, s.Ledgers())
	script.Check()
	c.twins.remembers(t, s.Witness(), m.told)
	checkLarge(t, s)
	checkReplaced(t, s, m.replaced())
	c.do(t, s, script, m.step)
	script.Check()
	c.twins.remembers(t, s.Witness(), m.told+1)
	checkLarge(t, s)
	checkReplaced(t, s, (&mark{step: m.step + 1}).replaced())
	if err := errors.Join(s.Close(), os.RemoveAll(dir)); err != nil {
		t.Fatal(err)
	}
	if t.Failed() {
		t.Fatalf("that was step %d, with %d of the bytes %d to %d", m.step, disk.end(), m.begin, m.end)
	}
}

// image is a data directory as it is on the disk: files that end in zeros are
// kept without them.
type image map[string]file

type file struct {
	data []byte
	size int64
}

func readImage(t testing.TB, dir string) image {
	t.Helper()
	im := image{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		if err == nil {
			im[rel], err = readFile(path)
		}
		return err
	})
	if err != nil {
		t.Fatalf("reading the disk: %v", err)
	}
	return im
}

// readFile reads a file up to the last page that is not all zeros: Badger makes
// them far larger than what is in them.
func readFile(path string) (file, error) {
	f, err := os.Open(path)
	if err != nil {
		return file{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return file{}, err
	}
	const chunk = 1 << 20
	zeros, buf := make([]byte, chunk), make([]byte, chunk)
	end := info.Size()
	for end > 0 {
		from := max(0, end-chunk)
		b := buf[:end-from]
		if _, err := f.ReadAt(b, from); err != nil {
			return file{}, err
		}
		if !bytes.Equal(b, zeros[:len(b)]) {
			break
		}
		end = from
	}
	data := make([]byte, end)
	if _, err := f.ReadAt(data, 0); err != nil && end > 0 {
		return file{}, err
	}
	tail := max(0, len(data)-chunk)
	return file{data[:tail+len(bytes.TrimRight(data[tail:], "\x00"))], info.Size()}, nil
}

// The files that a power cut may leave short, by their endings.
const (
	wal    = ".mem"  // the write-ahead log
	values = ".vlog" // values of 1 KiB and more
)

// logEnd is how far the log with an ending in a directory is written.
func logEnd(t testing.TB, dir, ending string) int {
	t.Helper()
	logs, err := filepath.Glob(filepath.Join(dir, "records", "*"+ending))
	if err != nil || len(logs) != 1 {
		t.Fatalf("%d logs of %s, want one: %v", len(logs), ending, err)
	}
	f, err := readFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	return len(f.data)
}

// name is that of the log with an ending.
func (im image) name(ending string) string {
	for name := range im {
		if filepath.Ext(name) == ending {
			return name
		}
	}
	return ""
}

// end is how far the write-ahead log is written.
func (im image) end() int { return len(im[im.name(wal)].data) }

// cut is the disk with so much of a log, less the last whole page but one if a
// page is missing.
func (im image) cut(ending string, at int, hole bool) image {
	out := image{}
	for name, f := range im {
		out[name] = f
	}
	f := im[im.name(ending)]
	f.data = bytes.Clone(f.data[:min(at, len(f.data))])
	if hole {
		clear(f.data[at-page : at-page/2])
	}
	out[im.name(ending)] = f
	return out
}

func (im image) write(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	for name, f := range im {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, f.data, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(path, f.size); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
