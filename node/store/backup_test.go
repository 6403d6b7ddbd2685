package store

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
)

// Copy and Fill transfer exactly the records that belong in a backup.
func TestCopyAndFill(t *testing.T) {
	t.Parallel()
	s := open(t)
	want := map[string]string{"alias/alice": `{"author":"a"}`, "storage/pin/x": "{}", "peer/p": "{}"}
	for key, value := range want {
		put(t, s, key, value)
	}
	for n := range 300 {
		key := fmt.Sprintf("notify/%d", n)
		put(t, s, key, `"statistics"`)
		want[key] = `"statistics"`
	}
	for _, key := range []string{"witness/o", "cosigned/a", "held/0", "torrent/0", "torrent-of/layer/0", "info/0"} {
		put(t, s, key, "{}")
	}
	type record struct {
		key   string
		value []byte
	}
	var all []record
	c, err := s.Copy(noBlobs, func() error { return s.SetAlias("later", "") }, func(key string, value []byte) error {
		all = append(all, record{key, value})
		return nil
	})
	if err == nil {
		t.Fatal("an error of begin was passed over")
	}
	c, err = s.Copy(noBlobs, func() error { put(t, s, "alias/later", "{}"); return nil }, func(key string, value []byte) error {
		all = append(all, record{key, value})
		return nil
	})
	if err != nil || c.Records != len(want) || c.Names != 1 || c.Pins != 1 {
		t.Fatalf("%+v, %v, want %d records", c, err, len(want))
	}
	if with, err := s.Copy(allBlobs, func() error { return nil }, func(string, []byte) error { return nil }); err != nil || with.Records != len(want)+5 {
		t.Errorf("with images %+v, %v, want five more", with, err)
	}
	dir := filepath.Join(t.TempDir(), "db")
	n := 0
	next := func() (string, []byte, error) {
		if n == len(all) {
			return "", nil, io.EOF
		}
		n++
		return all[n-1].key, all[n-1].value, nil
	}
	if err := Fill(dir, Format()+1, testLog(t), next); !errors.Is(err, ErrVersion) {
		t.Errorf("records of a newer format: %v", err)
	}
	if err := Fill(dir, currentFormat, testLog(t), next); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	if _, err := openAt(t, dir).Copy(allBlobs, func() error { return nil }, func(key string, value []byte) error {
		got[key] = string(value)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if len(got) != len(want) {
		t.Errorf("%d records, want %d", len(got), len(want))
	}
	for key, value := range want {
		if got[key] != value {
			t.Errorf("%s is %q, want %q", key, got[key], value)
		}
	}
	bad := func() (string, []byte, error) { return "witness/o", nil, nil }
	if err := Fill(filepath.Join(t.TempDir(), "db"), currentFormat, testLog(t), bad); !errors.Is(err, ErrInvalid) {
		t.Errorf("what this node cosigned: %v, want ErrInvalid", err)
	}
}

func allBlobs(digest.Digest) bool { return true }
func noBlobs(digest.Digest) bool  { return false }
