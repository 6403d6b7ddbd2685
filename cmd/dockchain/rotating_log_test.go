package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRotatingLog(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "node.log")
	if err := os.WriteFile(path, []byte("before\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	l, err := newRotatingLog(f, path+".1", 40)
	if err != nil {
		t.Fatal(err)
	}
	want := func(name, text string) {
		t.Helper()
		if b, err := os.ReadFile(name); err != nil || string(b) != text {
			t.Errorf("%s is %q, %v; want %q", filepath.Base(name), b, err, text)
		}
	}
	write := func(text string) {
		t.Helper()
		if n, err := l.Write([]byte(text)); err != nil || n != len(text) {
			t.Fatalf("wrote %d bytes: %v", n, err)
		}
	}
	write("one\n")
	want(path, "before\none\n")
	write(strings.Repeat("a", 30) + "\n")
	want(path+".1", "before\none\n")
	want(path, strings.Repeat("a", 30)+"\n")
	if _, err := f.WriteString("a panic\n"); err != nil { // past it, as the runtime does
		t.Fatal(err)
	}
	write("a line longer than the whole log is one line all the same\n")
	want(path+".1", strings.Repeat("a", 30)+"\na panic\n")
	want(path, "a line longer than the whole log is one line all the same\n")
}
