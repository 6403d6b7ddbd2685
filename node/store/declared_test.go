package store

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store/recordkind"
)

// The scenarios in testnet fail on this message.
func TestUndeclaredRecordIsLogged(t *testing.T) {
	t.Parallel()
	s := open(t)
	var log bytes.Buffer
	s.log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	for key, want := range map[string]bool{"pin/x": false, "clock": false, "new/x": true} {
		log.Reset()
		if err := s.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, nil) }); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(log.String(), "record is not declared"); got != want {
			t.Errorf("writing %s logged %q", key, &log)
		}
	}
}

// This package writes most of its own records without beforeSet, so scenarios do not check them.
func TestOwnRecordsAreDeclared(t *testing.T) {
	t.Parallel()
	constant := regexp.MustCompile(`(\w+(?:Prefix|Key)) += "(.+?)"`)
	files, _ := filepath.Glob("*.go") // the pattern is valid
	found := 0
	for _, file := range files {
		if file == "bucket.go" || strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range constant.FindAllStringSubmatch(string(source), -1) {
			found++
			if !recordkind.IsDeclared(m[2]) {
				t.Errorf("%s: %s is not declared in package recordkind", file, m[1])
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d key prefixes", found)
	}
}
