//go:build e2e

package archive_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/trust/archive"
)

// openEngine connects to the sandbox's Engine, and starts it if necessary.
func openEngine(t *testing.T) *engine.Engine {
	t.Helper()
	sandbox.StartDocker(t)
	e, err := engine.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

// saved is an archive as docker save writes it, of an image that no Engine has yet.
type saved struct {
	tar  []byte
	name string // of the image
	id   string
}

func newSaved(t *testing.T, e *engine.Engine) saved {
	t.Helper()
	name := "archives-test-" + strings.ToLower(rand.Text()) + ":1"
	var layer bytes.Buffer
	pack(t, &layer, file{"hello", []byte(name)})
	sum := sha256.Sum256(layer.Bytes())
	config, err := json.Marshal(map[string]any{
		"architecture": "amd64", "os": "linux", "config": map[string]any{}, "rootfs": map[string]any{"type": "layers", "diff_ids": []string{"sha256:" + hex.EncodeToString(sum[:])}},
	})
	if err != nil {
		t.Fatal(err)
	}
	id := sha256.Sum256(config)
	// With containerd's image store, Docker mixes up files of the same name in archives that it loads at the same time.
	layerPath := hex.EncodeToString(sum[:]) + "/layer.tar"
	manifest, err := json.Marshal([]any{map[string]any{
		"Config": hex.EncodeToString(id[:]) + ".json", "RepoTags": []string{name}, "Layers": []string{layerPath},
	}})
	if err != nil {
		t.Fatal(err)
	}
	var all bytes.Buffer
	pack(t, &all, file{hex.EncodeToString(id[:]) + ".json", config}, file{layerPath, layer.Bytes()}, file{"manifest.json", manifest})
	s := saved{all.Bytes(), name, "sha256:" + hex.EncodeToString(id[:])}
	t.Cleanup(func() {
		for _, ref := range []string{s.name, s.id} {
			if err := e.Remove(context.WithoutCancel(t.Context()), ref); err != nil && !errors.Is(err, api.ErrNoSuchImage) {
				t.Error(err)
			}
		}
	})
	return s
}

type file struct {
	name    string
	content []byte
}

func pack(t *testing.T, out *bytes.Buffer, files ...file) {
	t.Helper()
	w := tar.NewWriter(out)
	for _, f := range files {
		if err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: f.name, Mode: 0o644, Size: int64(len(f.content))}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(f.content); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

func zipped(t *testing.T, b []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(b); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// packedBy compresses with the program of that name.
func packedBy(t *testing.T, program string, b []byte) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testenv.Program(t, program), "-c")
	cmd.Stdin = bytes.NewReader(b)
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// has tells whether the Engine has an image by its name or id.
func has(t *testing.T, e *engine.Engine, s saved) bool {
	t.Helper()
	for _, ref := range []string{s.name, s.id} {
		switch there, err := e.Has(t.Context(), ref); {
		case err != nil:
			t.Fatal(err)
		case there:
			return true
		}
	}
	return false
}

// folder writes files beside each other and gives the path of the first.
func folder(t *testing.T, files ...file) string {
	t.Helper()
	dir := t.TempDir()
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(dir, f.name), f.content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, files[0].name)
}

// signer is somebody with a key.
type signer struct {
	gpgtest.GPG
	id string
}

// crew has alice, bob and carol, whom the user trusts, and eve.
func crew(t *testing.T, rules ...people.Rule) (map[string]signer, *people.Trust) {
	t.Helper()
	g := gpgtest.New(t)
	all, trust := map[string]signer{}, &people.Trust{}
	var err error
	for _, name := range []string{"alice", "bob", "carol", "eve"} {
		all[name] = signer{g, g.Key(name+" <"+name+"@example.org>", "ed25519", "sign", "never")}
		if name == "eve" {
			continue
		}
		keys, err := people.ReadKeys(all[name].public())
		if err != nil {
			t.Fatal(err)
		}
		if trust, err = trust.Change(func(n *people.Trust) error { n.Add(name, keys...); return nil }); err != nil {
			t.Fatal(err)
		}
	}
	text, err := trust.Write(nil)
	if err != nil {
		t.Fatal(err)
	}
	if trust, err = people.Read(text); err != nil {
		t.Fatal(err)
	}
	trust.Rules = rules
	if trust, err = trust.Change(func(*people.Trust) error { return nil }); err != nil {
		t.Fatal(err)
	}
	return all, trust
}

func (s signer) public() []byte { return s.Run(nil, "--armor", "--export", s.id) }

func (s signer) on(b []byte) []byte { return s.Sign(b, s.id) }

// words are what became of the signatures: "good alice".
func words(l archive.Loaded) string {
	var all []string
	for _, s := range l.Signers {
		all = append(all, s.Word+" "+s.Name)
	}
	return strings.Join(all, ", ")
}
