//go:build e2e

package archive_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/author/gpg"
	"github.com/dockchains/dockchain/node/trust/archive"
)

// Several people sign one file, each with her own gpg, and others load it.
func TestSaveAndSign(t *testing.T) {
	if !sandbox.Enter(t) {
		return
	}
	e := openEngine(t)
	crew, trust := crew(t)
	t.Setenv("GNUPGHOME", crew["alice"].Home)
	s, other := newSaved(t, e), newSaved(t, e)
	for _, one := range []saved{s, other} {
		if _, err := archive.Load(t.Context(), e, archive.Loading{File: folder(t, file{"a.tar", one.tar}), Trust: trust}); err != nil {
			t.Fatal(err)
		}
	}
	out := filepath.Join(t.TempDir(), "out.tar")
	var before []byte
	for i, id := range []string{crew["alice"].id[32:], "bob@example.org", "0x" + strings.ToLower(crew["carol"].id[24:])} {
		res, err := archive.Save(t.Context(), e, archive.Saving{Image: s.name, File: out, Keys: []string{id}})
		if err != nil {
			t.Fatal(err)
		}
		want := out + "." + crew[[]string{"alice", "bob", "carol"}[i]].id[32:] + ".sig"
		if res.Existed != (i > 0) || len(res.Signatures) != 1 || res.Signatures[0] != want {
			t.Errorf("%s: %+v, want %s", id, res, want)
		}
		now, err := os.ReadFile(out)
		if err != nil || i > 0 && string(now) != string(before) {
			t.Errorf("%s: the file is another one: %v", id, err)
		}
		before = now
	}
	for _, image := range []string{other.name, "archives-test-nothing:1"} {
		if _, err := archive.Save(t.Context(), e, archive.Saving{Image: image, File: out}); !errors.Is(err, archive.ErrSigned) {
			t.Errorf("%s over a signed file: %v", image, err)
		}
	}
	if err := e.Remove(t.Context(), s.name); err != nil {
		t.Fatal(err)
	}
	res, err := archive.Load(t.Context(), e, archive.Loading{File: out, Trust: trust, Exactly: 3})
	if err != nil || words(res) != "good alice, good bob, good carol" {
		t.Errorf("%s, %v", words(res), err)
	}
	if _, err := archive.Save(t.Context(), e, archive.Saving{Image: other.name, File: filepath.Join(t.TempDir(), "x.tar"), Keys: []string{"nobody@example.org"}}); !errors.Is(err, gpg.ErrNoKey) {
		t.Errorf("nobody's key: %v", err)
	}
	if _, err := archive.Save(t.Context(), e, archive.Saving{Image: "archives-test-nothing:1", File: filepath.Join(t.TempDir(), "x.tar")}); err == nil {
		t.Error("saved an image that is not there")
	}
}
