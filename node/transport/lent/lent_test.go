package lent

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/transport"
)

// lend serves a place to a disk, over a real socket. gone ends the command's side and waits
// for it.
func lend(t *testing.T, p Place) (_ Disk, gone func()) {
	t.Helper()
	dir, err := os.MkdirTemp("", "lent") // a socket's path is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	ln, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			all.Go(func() { p.Serve(ctx, c.(*net.UnixConn)) })
		}
	})
	gone = func() {
		_ = ln.Close()
		cancel()
		all.Wait()
	}
	t.Cleanup(gone)
	return Disk{Dial: func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", ln.Addr().String())
	}}, gone
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// The node gets what the user named, and nothing else.
func TestOnlyNamedPathIsAccessible(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	write(t, filepath.Join(home, "secret"), "secret")
	write(t, filepath.Join(home, "image", "blobs", "a"), "a")
	for link, to := range map[string]string{"out": "../secret", "in": "blobs/a"} {
		if err := os.Symlink(to, filepath.Join(home, "image", link)); err != nil {
			t.Fatal(err)
		}
	}
	disk, _ := lend(t, Place{Path: filepath.Join(home, "image")})
	d, err := disk.OpenDir(t.Context(), filepath.Join(home, "image"), false)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for name, want := range map[string]string{"blobs/a": "a", "in": "a", "out": "", "../secret": "", filepath.Join(home, "secret"): "", "blobs": "", ".": ""} {
		f, err := d.Open(name)
		if err != nil {
			if want != "" {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		b, err := io.ReadAll(f)
		if err := errors.Join(err, f.Close()); err != nil || string(b) != want || want == "" {
			t.Errorf("%s: %q, %v", name, b, err)
		}
	}
	if _, err := d.Stat("none"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a name that is not there: %v", err)
	}
	if err := d.Write("new", func(io.Writer) error { return nil }); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("writing into what is to be read: %v", err)
	}
	for _, path := range []string{home, filepath.Join(home, "secret"), filepath.Join(home, "image", "blobs", "a")} {
		if _, err := disk.Open(t.Context(), path); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: %v", path, err)
		}
		if _, err := disk.OpenDir(t.Context(), path, false); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// A written file appears complete or not at all.
func TestWriteIsAtomic(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file, layout := filepath.Join(home, "a.tar"), filepath.Join(home, "layout")
	errEnough := errors.New("enough")
	writes := map[string]func(context.Context, Disk, func(io.Writer) error) error{
		file: func(ctx context.Context, d Disk, write func(io.Writer) error) error { return d.Write(ctx, file, write) },
		layout: func(ctx context.Context, d Disk, write func(io.Writer) error) error {
			dir, err := d.OpenDir(ctx, layout, true)
			if err != nil {
				return err
			}
			defer dir.Close()
			if err := dir.Lock(ctx); err != nil {
				return err
			}
			return dir.Write("blobs/a", write)
		},
	}
	count := func() (n int) {
		err := filepath.WalkDir(home, func(_ string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				n++
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
		return n
	}
	for path, do := range writes {
		disk, gone := lend(t, Place{Path: path, Write: true})
		if err := do(t.Context(), disk, func(w io.Writer) error { _, err := io.WriteString(w, "half"); return errors.Join(err, errEnough) }); !errors.Is(err, errEnough) {
			t.Errorf("%s: %v", path, err)
		}
		if n := count(); n != 0 {
			t.Errorf("%s: %d files are left of one that failed", path, n)
		}
		// The command ends while the node writes.
		err := do(t.Context(), disk, func(w io.Writer) error {
			_, err := io.WriteString(w, "half")
			gone()
			return err
		})
		if n := count(); err == nil || n != 0 {
			t.Errorf("%s: %d files are left after the command's end: %v", path, n, err)
		}
		disk, _ = lend(t, Place{Path: path, Write: true})
		// The node ends while it writes.
		ctx, cancel := context.WithCancel(t.Context())
		err = do(ctx, disk, func(io.Writer) error { cancel(); return ctx.Err() })
		for deadline := time.Now().Add(time.Minute); count() != 0 && time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		}
		if n := count(); err == nil || n != 0 {
			t.Errorf("%s: %d files are left after the node's end: %v", path, n, err)
		}
		if err := do(t.Context(), disk, func(w io.Writer) error { _, err := io.WriteString(w, "whole"); return err }); err != nil || count() != 1 {
			t.Errorf("%s: %d files: %v", path, count(), err)
		}
		if err := errors.Join(os.RemoveAll(file), os.RemoveAll(layout)); err != nil {
			t.Error(err)
		}
	}
}

// Both sides take a path with colons apart in the same way.
func TestSplit(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "a:b", "new.tar")
	for name, text := range map[string]string{"": path, "app:1": path + ":app:1"} {
		disk, _ := lend(t, Place{Path: path, Name: name, Write: true})
		if p, n := disk.Split(t.Context(), text); p != path || n != name {
			t.Errorf("%s: %s and %s", text, p, n)
		}
	}
}

var _ Conn = (*net.UnixConn)(nil)

var _ transport.Dir = dir{}
