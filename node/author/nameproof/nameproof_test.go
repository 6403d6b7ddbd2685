package nameproof

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"
	"unicode/utf16"
)

const (
	alice = "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"
	bob   = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
)

var typedNames = map[string]string{
	"alice.example": "alice.example", " 'Alice.Example.' ": "alice.example", "https://alice.example/": "alice.example",
	"https://alice.example:443/.well-known/dockchain": "alice.example", "bücher.example": "xn--bcher-kva.example", "\u0430lice.example": "xn--lice-43d.example",
	"https://github.com/Alice?tab=repositories": "github.com/alice", "https://github.com/orgs/acme": "github.com/acme",
	"docker.io/alice/*": "docker.io/alice", "https://hub.docker.com/u/alice": "docker.io/alice", "index.docker.io/alice": "docker.io/alice",
	"registry.gitlab.com/group/project": "registry.gitlab.com/group/project", "r.example:5000/team": "r.example:5000/team",
	"public.ecr.aws/a1b2": "public.ecr.aws/a1b2", "registry.gitlab.com/alice/app": "registry.gitlab.com/alice/app",
	"alice": "", "": "", "docker.io": "", "github.com": "", "github.com/alice/app": "", "hub.docker.com/r/alice/app": "", "10.0.0.1": "", "alice.example:8443": "", "alice@example.org": "",
}

func TestParse(t *testing.T) {
	t.Parallel()
	for text, want := range typedNames {
		if got, err := Parse(text); got != want || want == "" && !errors.Is(err, ErrBadName) {
			t.Errorf("%q is %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for text := range typedNames {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name, err := Parse(text)
		if err == nil && (!IsCanonical(name) || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789._-/:") != "") {
			t.Errorf("%q is %q", text, name)
		}
	})
}

func inUTF16(text string) string {
	var b []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

// files say what is wrong with each; "": it names alice.
var files = map[string]string{
	alice: "", alice + "\n": "", "\ufeff" + alice + "\r\n": "", inUTF16(alice + "\r\n"): "", "\"" + strings.ToUpper(alice) + "\" \r\n": "",
	"# Jürgen's id\n\n  " + alice + "  # since 2026\n" + alice: "", "# " + bob + "\r" + alice: "",
	"": "no author id", "# " + alice: "no author id", alice + "\n" + bob: "several", alice[:20] + "…": "line 1", "put this line\n" + alice: "line 1",
	"\n<!DOCTYPE html>" + strings.Repeat(" ", MaxFileSize): "web page", alice + strings.Repeat("\n", MaxFileSize): "16 KiB", `{\rtf1 ` + alice: "plain text",
}

func TestParseAuthor(t *testing.T) {
	t.Parallel()
	for file, want := range files {
		got, err := ParseAuthor([]byte(file))
		if want == "" && got != alice || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%.100q names %q, %v; want %q", file, got, err, want)
		}
	}
}

func FuzzAuthorIn(f *testing.F) {
	for file := range files {
		f.Add([]byte(file))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		got, err := ParseAuthor(file)
		if again, _ := ParseAuthor([]byte(got)); (err == nil) != (got != "") || again != got {
			t.Errorf("%q names %q, %v", file, got, err)
		}
	})
}

// Proof images are already in registries, so their bytes must never change.
func TestImage(t *testing.T) {
	t.Parallel()
	img := NewImage(alice)
	if got := img.Digest(); got != "sha256:c893f1c35124b31e0ac3fe4dcdc5383b9f77fd2dad4d60e87185db396c57208c" || got == NewImage(bob).Digest() {
		t.Errorf("its digest is %s", got)
	}
	z, err := gzip.NewReader(bytes.NewReader(img.Layer))
	if err != nil {
		t.Fatal(err)
	}
	if tar, err := io.ReadAll(z); err != nil || !bytes.Equal(tar, make([]byte, 1024)) {
		t.Errorf("its layer has %d bytes, %v", len(tar), err)
	}
}
