package main

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A simulated release changes only the files of the chosen packages, including those moved to /usr, and the requested
// timestamps.
func TestDebianReleases(t *testing.T) {
	t.Parallel()
	files := map[string]string{"./usr/lib/libssl.so": "ssl", "./usr/bin/apt": "apt", "./usr/lib/libz.so": "z", "./etc/hosts": "hosts", "./var/lib/dpkg/status": "status"}
	for i, name := range []string{"apt", "libssl3:amd64", "zlib1g"} {
		files["./"+debianInfo+name+".list"] = []string{"/usr/bin/apt\n", "/lib/libssl.so\n", "/usr/lib/libz.so\n"}[i]
		files["./"+debianInfo+name+".md5sums"] = name
	}
	tree := filepath.Join(t.TempDir(), "tree.tar")
	began := time.Unix(1_700_000_000, 5000)
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for name, content := range files {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content)), ModTime: began, Format: tar.FormatPAX}); err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(w, content)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(tree, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, of := range []debianRelease{{}, {packages: 1, mask: 1}, {packages: 2, mask: 2}, {later: time.Hour}} {
		changed, err := changedFiles(tree, of.packages)
		if err != nil {
			t.Fatal(err)
		}
		var layer bytes.Buffer
		if err := of.write(&layer, bytes.NewReader(b.Bytes()), changed); err != nil {
			t.Fatal(err)
		}
		var differ []string
		for r := tar.NewReader(&layer); ; {
			h, err := r.Next()
			if err == io.EOF {
				break
			}
			content, rerr := io.ReadAll(r)
			if err != nil || rerr != nil {
				t.Fatal(err, rerr)
			}
			isOther := string(content) != files[h.Name]
			if isOther {
				differ = append(differ, h.Name)
			}
			if later := h.ModTime.Sub(began.Truncate(time.Second)); later != of.later && !isOther {
				t.Errorf("%s is %s later", h.Name, later)
			}
			if h.Size != int64(len(files[h.Name])) {
				t.Errorf("%s has %d bytes", h.Name, h.Size)
			}
		}
		want := 2 * of.packages // the file of each, and its sums
		if want > 0 {
			want++ // the status of all
		}
		if len(differ) != want {
			t.Errorf("%+v: %v differ", of, differ)
		}
	}
	if _, err := changedFiles(tree, 4); err == nil {
		t.Error("four of three packages changed")
	}
}
