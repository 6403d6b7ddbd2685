//go:build e2e

package swarm

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// aria2c, a standard client, downloads the image directory from a magnet link.
func TestOrdinaryClient(t *testing.T) {
	t.Parallel()
	aria2c := testenv.Program(t, "aria2c")
	al := newAlbum(t, 80)
	tn := newTown(t)
	alice := tn.node("alice", ordinary, func(c *Config) { c.PEX = true })
	if err := alice.Seed(t.Context(), al.info, al.files); err != nil {
		t.Fatal(err)
	}
	for name, target := range map[string]func(dir string) string{
		"torrent file": func(dir string) string {
			path := filepath.Join(dir, "a.torrent")
			torrent := slices.Concat([]byte("d4:info"), al.info, []byte("e"))
			if err := os.WriteFile(path, torrent, 0o600); err != nil {
				t.Fatal(err)
			}
			return path
		},
		"magnet link": func(string) string {
			return metainfo.Magnet{Infohash: al.ih, Name: "me/app:1.0", Peers: []string{alice.Addr()}}.String()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			cmd := exec.CommandContext(ctx, aria2c, "--enable-dht=false", "--enable-dht6=false",
				"--bt-enable-lpd=false", "--disable-ipv6", "--interface=127.0.0.1", "--listen-port=20000-60000",
				"--file-allocation=none", "--seed-time=0", "--no-conf", "--bt-tracker-connect-timeout=30",
				"--dir="+dir, target(t.TempDir()))
			// It takes peers from x.pe in no version, so it is told by a tracker.
			cmd.Args = append(cmd.Args, "--bt-tracker="+trackerFor(t, al.ih, alice.Addr()))
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("aria2c: %v\n%s", err, out)
			}
			for i, f := range al.files {
				path := filepath.Join(append([]string{dir, al.name}, f.Path...)...)
				got, err := os.ReadFile(path)
				if err != nil {
					t.Error(err)
				} else if !bytes.Equal(got, al.data[i]) {
					t.Errorf("%s differs", path)
				}
			}
		})
	}
}

// A node fetches a blob from a standard client.
func TestFetchFromOrdinaryClient(t *testing.T) {
	t.Parallel()
	aria2c := testenv.Program(t, "aria2c")
	al := newAlbum(t, 90)
	dir := t.TempDir()
	for i, f := range al.files {
		path := filepath.Join(append([]string{dir, al.name}, f.Path...)...)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, al.data[i], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "a.torrent")
	if err := os.WriteFile(file, slices.Concat([]byte("d4:info"), al.info, []byte("e")), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, aria2c, "--enable-dht=false", "--enable-dht6=false", "--bt-enable-lpd=false",
		"--disable-ipv6", "--interface=127.0.0.1", "--listen-port=20000-60000", "--no-conf", "--check-integrity=true",
		"--seed-ratio=0.0", "--dir="+dir, file)
	said, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait()
	})
	port := awaitPort(t, said)
	bob := newTown(t).node("bob")
	job := swarmdefs.Job{
		Infohash: al.ih, Name: al.name, Addrs: []string{"127.0.0.1:" + port},
		Partial: filepath.Join(t.TempDir(), "partial"),
	}
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(job.Partial)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, al.flat()) {
		t.Error("other bytes")
	}
}

// awaitPort reads in the output of aria2c which port it chose, and the rest of
// it so that it can go on.
func awaitPort(t *testing.T, output io.Reader) string {
	t.Helper()
	var seen strings.Builder
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		seen.WriteString(lines.Text() + "\n")
		if m := listeningOn.FindStringSubmatch(lines.Text()); m != nil {
			go func() { _, _ = io.Copy(io.Discard, output) }()
			return m[1]
		}
	}
	t.Fatalf("aria2c does not say where it listens:\n%s", seen.String())
	return ""
}

var listeningOn = regexp.MustCompile(`listening on TCP port (\d+)`)
