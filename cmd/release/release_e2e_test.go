//go:build e2e

package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// program answers as dockchain does where a release asks it.
const program = `#!/bin/sh
case $1 in
completion) echo "# $2" ;;
man) mkdir -p "$2/man1" && echo .TH DOCKCHAIN 1 > "$2/man1/dockchain.1" ;;
esac
`

// Each artifact has the expected contents, and is identical when rebuilt in another directory.
func TestRelease(t *testing.T) {
	t.Parallel()
	var first map[string][]byte
	for range 2 {
		dir := t.TempDir()
		file := filepath.Join(dir, "program")
		if err := os.WriteFile(file, []byte(program), 0o700); err != nil {
			t.Fatal(err)
		}
		out := filepath.Join(dir, "out")
		if err := run(t.Context(), []string{"-out", out, "-program", file, "-arch", runtime.GOARCH, "-version", "v1.2.3-rc.1"}); err != nil {
			t.Fatal(err)
		}
		files := map[string][]byte{}
		for _, name := range list(t, out) {
			b, err := os.ReadFile(filepath.Join(out, name))
			if err != nil {
				t.Fatal(err)
			}
			files[name] = b
		}
		if first == nil {
			first = files
			continue
		}
		for name, b := range files {
			if !bytes.Equal(b, first[name]) {
				t.Errorf("%s has other bytes the second time", name)
			}
		}
	}

	stem := "dockchain_1.2.3-rc.1_linux_" + runtime.GOARCH
	for _, name := range []string{"SHA256SUMS", "dockchain-1.2.3-rc.1.tgz", stem + ".tar.gz", stem + ".deb", stem + ".rpm"} {
		if len(first[name]) == 0 {
			t.Errorf("no %s", name)
		}
	}
	has(t, names(t, first[stem+".tar.gz"]), "-rwxr-xr-x "+stem+"/dockchain", "-rw-r--r-- "+stem+"/LICENSE", "-rw-r--r-- "+stem+"/README.md",
		"-rw-r--r-- "+stem+"/man/man1/dockchain.1", "-rw-r--r-- "+stem+"/completions/_dockchain")
	has(t, names(t, member(t, first[stem+".deb"], "data.tar.gz")), "-rwxr-xr-x ./usr/bin/dockchain", "-rw-r--r-- ./usr/lib/systemd/system/dockchain.service",
		"-rw-r--r-- ./usr/lib/systemd/system/dockchain-load.service",
		"-rw-r--r-- ./etc/dockchain/config.toml", "-rw-r--r-- ./usr/share/man/man1/dockchain.1.gz", "-rw-r--r-- ./usr/share/bash-completion/completions/dockchain",
		"-rw-r--r-- ./usr/share/zsh/vendor-completions/_dockchain", "-rw-r--r-- ./usr/share/fish/vendor_completions.d/dockchain.fish")
	has(t, names(t, member(t, first[stem+".deb"], "control.tar.gz")), "-rw-r--r-- ./conffiles", "-rwxr-xr-x ./postinst", "-rwxr-xr-x ./prerm", "-rwxr-xr-x ./postrm")
	has(t, names(t, first[stem+".tar.gz"]), "-rw-r--r-- "+stem+"/THIRD_PARTY_LICENSES")
	has(t, names(t, member(t, first[stem+".deb"], "data.tar.gz")),
		"-rw-r--r-- ./usr/share/licenses/dockchain/THIRD_PARTY_LICENSES")
	// The header of an rpm is not compressed.
	for _, want := range []string{
		"dockchain.service", "config.toml", "/usr/sbin/useradd", "site-functions/", "1.2.3~rc.1", "localhost",
		"THIRD_PARTY_LICENSES",
	} {
		if !bytes.Contains(first[stem+".rpm"], []byte(want)) {
			t.Errorf("the rpm has no %s", want)
		}
	}
}

func list(t *testing.T, dir string) (files []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		files = append(files, e.Name())
	}
	return files
}

func has(t *testing.T, all []string, want ...string) {
	t.Helper()
	for _, name := range want {
		if !slices.Contains(all, name) {
			t.Errorf("no %s among\n%s", name, strings.Join(all, "\n"))
		}
	}
}

// names are the files of a .tar.gz with their modes.
func names(t *testing.T, b []byte) (all []string) {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, fmt.Sprint(h.FileInfo().Mode(), " ", h.Name))
	}
}

// member is a file of an ar archive, which a .deb is: after "!<arch>\n" each has 60 bytes of
// header, with its name first and its length at 48, and begins at an even place.
func member(t *testing.T, deb []byte, name string) []byte {
	t.Helper()
	for rest := deb[8:]; len(rest) > 60; {
		size, err := strconv.Atoi(strings.TrimSpace(string(rest[48:58])))
		if err != nil {
			t.Fatal(err)
		}
		if strings.TrimRight(string(rest[:16]), " /") == name {
			return rest[60 : 60+size]
		}
		rest = rest[min(len(rest), 60+size+size%2):]
	}
	t.Fatalf("the package has no %s", name)
	return nil
}
