//go:build e2e

package archive_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/trust/archive"
)

// TestLoad runs the tests of Load. They share one Engine.
func TestLoad(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	sandbox.StartDocker(t)
	t.Run("Signatures", testSignatures)
	t.Run("HowManyAreNeeded", testHowManyAreNeeded)
	t.Run("TenThousandStrangers", testTenThousandStrangers)
	t.Run("FilesThatAreNoArchive", testFilesThatAreNoArchive)
	t.Run("ReadOnce", testReadOnce)
}

func testSignatures(t *testing.T) {
	t.Parallel()
	e := openEngine(t)
	crew, trust := crew(t)
	alice, bob, eve := crew["alice"], crew["bob"], crew["eve"]
	parcel := func(files ...file) []byte {
		var b bytes.Buffer
		pack(t, &b, files...)
		return b.Bytes()
	}
	for name, c := range map[string]struct {
		files func(b []byte) []file
		least int
		want  string // "" of who is good: refused
		loads bool
	}{
		"one":        {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.6FD2ECE3.sig", alice.on(b)}} }, 0, "good alice", true},
		"plain name": {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.asc", alice.Sign(b, alice.id, "--armor")}} }, 1, "good alice", true},
		"one of two": {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.1.sig", alice.on(b)}} }, 2, "good alice", false},
		"one twice": {func(b []byte) []file {
			return []file{{"a.tar", b}, {"a.tar.1.sig", alice.on(b)}, {"a.tar.2.sig", alice.on(b)}}
		}, 2, "good alice", false},
		"two in a file": {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.sig", append(alice.on(b), bob.on(b)...)}} }, 2, "good alice, good bob", true},
		"none":          {func(b []byte) []file { return []file{{"a.tar", b}} }, 0, "", true},
		"none of one":   {func(b []byte) []file { return []file{{"a.tar", b}} }, 1, "", false},
		"altered":       {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.1.sig", alice.on([]byte("other"))}} }, 0, "altered alice", false},
		"a stranger":    {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.1.sig", eve.on(b)}} }, 0, "unknown " + eve.id[24:], false},
		"rubbish beside": {func(b []byte) []file {
			return []file{{"a.tar", b}, {"a.tar.1.sig", []byte("x")}, {"a.tar.2.sig", bob.on(b)}}
		}, 0, "good bob, unread a.tar.1.sig", true},
		"signed, then gzip": {func(b []byte) []file { return []file{{"a.tar.gz", zipped(t, b)}, {"a.tar.1.sig", alice.on(b)}} }, 0, "good alice", true},
		"gzip, then signed": {func(b []byte) []file {
			z := zipped(t, b)
			return []file{{"a.tgz", z}, {"a.tgz.1.sig", alice.on(z)}, {"a.tar.sig", bob.on(b)}}
		}, 2, "good alice, good bob", true},
		"xz": {func(b []byte) []file {
			z := packedBy(t, "xz", b)
			return []file{{"a.tar.xz", z}, {"a.tar.xz.1.sig", alice.on(z)}}
		}, 0, "good alice", true},
		"bzip2": {func(b []byte) []file {
			return []file{{"a.tar.bz2", packedBy(t, "bzip2", b)}, {"a.tar.1.sig", alice.on(b)}}
		}, 0, "good alice", true},
		"for the packed one": {func(b []byte) []file { return []file{{"a.tar", b}, {"a.tar.gz.1.sig", alice.on(zipped(t, b))}} }, 0, "unfit alice", false},
		"in one tar": {func(b []byte) []file {
			return []file{{"all.tar", parcel(file{"a.tar", b}, file{"a.tar.1.sig", alice.on(b)})}}
		}, 0, "good alice", true},
		"in one compressed tar": {func(b []byte) []file {
			return []file{{"all.tar.gz", zipped(t, parcel(file{"d/a.tar.1.sig", alice.on(b)}, file{"d/a.tar", b}, file{"d/a.tar.2.sig", bob.on(b)}))}}
		}, 2, "good alice, good bob", true},
		"compressed in one tar": {func(b []byte) []file {
			return []file{{"all.tar", parcel(file{"a.tar.gz", zipped(t, b)}, file{"a.tar.1.sig", alice.on(b)})}}
		}, 0, "good alice", true},
		"others in one tar": {func(b []byte) []file {
			return []file{{"all.tar", parcel(file{"a.tar", b}, file{"a.tar.1.sig", eve.on(b)})}}
		}, 0, "unknown " + eve.id[24:], false},
		"ends in zeros": {func(b []byte) []file {
			b = append(slices.Clone(b), make([]byte, 5<<20)...)
			return []file{{"a.tar", b}, {"a.tar.1.sig", alice.on(b)}}
		}, 0, "good alice", true},
		"zeros that nobody saw": {func(b []byte) []file {
			return []file{{"a.tar", append(slices.Clone(b), make([]byte, 5<<20)...)}, {"a.tar.1.sig", alice.on(b)}}
		}, 0, "altered alice", false},
		"another tar at the end": {func(b []byte) []file {
			return []file{{"a.tar", append(slices.Clone(b), b...)}, {"a.tar.1.sig", alice.on(b)}}
		}, 0, "altered alice", false},
		"no end": {func(b []byte) []file {
			b = bytes.TrimRight(b, "\x00")
			b = append(b, make([]byte, 512-len(b)%512)...)
			return []file{{"a.tar", b}, {"a.tar.1.sig", eve.on(b)}}
		}, 0, "unknown " + eve.id[24:], false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSaved(t, e)
			res, err := archive.Load(t.Context(), e, archive.Loading{File: folder(t, c.files(s.tar)...), Trust: trust, AtLeast: c.least})
			if got := words(res); got != c.want || (err == nil) != c.loads || err != nil && !errors.Is(err, archive.ErrTooFew) {
				t.Errorf("%s, %d of %d, %v; want %s", got, res.Provided, res.Required, err, c.want)
			}
			if c.loads && !slices.Equal(res.Images, []string{s.name}) {
				t.Errorf("loaded %q, want %s", res.Images, s.name)
			}
			if has(t, e, s) != c.loads {
				t.Errorf("that the Engine has the image is %v", !c.loads)
			}
		})
	}
}

func testHowManyAreNeeded(t *testing.T) {
	t.Parallel()
	e := openEngine(t)
	crew, trust := crew(t, people.Rule{Images: "*", Signatures: 1, Of: []string{"bob", "carol"}})
	s := newSaved(t, e)
	signed := folder(t, file{"a.tar", s.tar}, file{"a.tar.1.sig", crew["alice"].on(s.tar)}, file{"a.tar.2.sig", crew["eve"].on(s.tar)})
	for name, c := range map[string]struct {
		l              archive.Loading
		required, have int
		loads          bool
	}{
		"the rule":           {archive.Loading{}, 1, 0, false},
		"more than the rule": {archive.Loading{AtLeast: 2}, 2, 0, false},
		"another signature":  {archive.Loading{Signatures: []string{folder(t, file{"bob.asc", crew["bob"].on(s.tar)})}}, 1, 1, true},
		"a keyring": {func() (l archive.Loading) {
			if err := l.TrustKeyring(crew["eve"].public()); err != nil {
				t.Fatal(err)
			}
			return l
		}(), 1, 1, true},
		"the flag": {archive.Loading{AtLeast: 1, Exactly: 3, Signatures: []string{folder(t, file{"bob.asc", crew["bob"].on(s.tar)})}}, 3, 1, false},
	} {
		c.l.File, c.l.Trust = signed, trust
		res, err := archive.Load(t.Context(), e, c.l)
		if res.Required != c.required || res.Provided != c.have || (err == nil) != c.loads {
			t.Errorf("%s: %d required, %d provided: %v", name, res.Required, res.Provided, err)
		}
	}
}

// Strangers cannot hide a signature that counts, nor claim somebody else's.
func testTenThousandStrangers(t *testing.T) {
	t.Parallel()
	e := openEngine(t)
	crew, trust := crew(t)
	s := newSaved(t, e)
	files := []file{{"a.tar", s.tar}, {"a.tar.zzz.sig", crew["alice"].on(s.tar)}}
	other := append(crew["eve"].on(s.tar), crew["alice"].on([]byte("other"))...)
	for i := range 100 {
		files = append(files, file{fmt.Sprintf("a.tar.%d.sig", i), bytes.Repeat(other, 50)})
	}
	res, err := archive.Load(t.Context(), e, archive.Loading{File: folder(t, files...), Trust: trust})
	if err != nil || words(res) != "good alice, unknown "+crew["eve"].id[24:] {
		t.Errorf("%s, %v", words(res), err)
	}
}

func testFilesThatAreNoArchive(t *testing.T) {
	t.Parallel()
	e := openEngine(t)
	crew, trust := crew(t)
	s := newSaved(t, e)
	link := func() []byte {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		if err := errors.Join(w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "manifest.json", Linkname: "x"}), w.Close()); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	var two, none bytes.Buffer
	pack(t, &two, file{"a.tar", s.tar}, file{"b.tar", s.tar})
	pack(t, &none, file{"a.tar.sig", crew["alice"].on(s.tar)})
	for name, b := range map[string][]byte{
		"empty": nil, "text": []byte("hello"), "cut": s.tar[:len(s.tar)/2], "a signature": crew["alice"].on(s.tar),
		"cut gzip": zipped(t, s.tar)[:300], "a link for a name": link(), "two archives": two.Bytes(), "signatures alone": none.Bytes(),
	} {
		if res, err := archive.Load(t.Context(), e, archive.Loading{File: folder(t, file{"a.tar", b}), Trust: trust}); err == nil {
			t.Errorf("%s: loaded %q", name, res.Images)
		}
	}
	if has(t, e, s) {
		t.Error("the Engine has the image")
	}
}

// The archive is read once, and hashed while it goes to the Engine.
func testReadOnce(t *testing.T) {
	t.Parallel()
	e := openEngine(t)
	crew, trust := crew(t)
	s := newSaved(t, e)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	go func() {
		_, _ = io.Copy(w, bytes.NewReader(s.tar)) // the loader says what went wrong
		_ = w.Close()
	}()
	res, err := archive.Load(t.Context(), e, archive.Loading{Stream: r, Signatures: []string{folder(t, file{"alice.sig", crew["alice"].on(s.tar)})}, Trust: trust})
	if err != nil || words(res) != "good alice" || !has(t, e, s) {
		t.Errorf("%s, %v", words(res), err)
	}
}
