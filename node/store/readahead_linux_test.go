package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

// randomLogs returns the names of the files in dir that this process has mapped without read-ahead.
func randomLogs(t *testing.T, dir string) (names []string) {
	t.Helper()
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	name := ""
	for line := range strings.Lines(string(smaps)) {
		if _, file, ok := strings.Cut(line, dir+"/"); ok {
			name = strings.TrimSpace(file)
		}
		if flags, ok := strings.CutPrefix(line, "VmFlags:"); ok {
			if name != "" && slices.Contains(strings.Fields(flags), "rr") {
				names = append(names, name)
			}
			name = ""
		}
	}
	return names
}

// With read-ahead, a commit of a few bytes writes a whole large folio.
func TestLogsHaveNoReadahead(t *testing.T) {
	t.Parallel()
	s := open(t)
	dir, err := filepath.EvalSymlinks(s.disk.records())
	if err != nil {
		t.Fatal(err)
	}
	write := func(key, records int) {
		t.Helper()
		err := s.Storage().Update(func(tx kv.Txn) (err error) {
			for i := range records {
				err = errors.Join(err, tx.Set(fmt.Sprint(key, "/", i), make([]byte, valueThreshold/2)))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	write(0, 1)
	first := randomLogs(t, dir)
	slices.Sort(first)
	if len(first) != 2 || !strings.HasSuffix(first[0], ".vlog") || !strings.HasSuffix(first[1], ".mem") {
		t.Fatalf("without read-ahead: %q, want the value log and the write-ahead log", first)
	}

	for key := range 2 * smallMemTable / (500 * valueThreshold / 2) { // Badger begins another write-ahead log
		write(key, 500)
	}
	write(0, 1)
	isNewLog := func(name string) bool { return strings.HasSuffix(name, ".mem") && name > first[1] }
	if later := randomLogs(t, dir); !slices.ContainsFunc(later, isNewLog) {
		t.Errorf("without read-ahead: %q, want a newer write-ahead log than %s", later, first[1])
	}
}
