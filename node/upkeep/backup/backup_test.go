package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
)

func quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

// sample is a small data directory that is open.
func sample(t testing.TB) Source {
	t.Helper()
	home := t.TempDir()
	for name, text := range map[string]string{
		"network": "public\n", "trust.toml": "", "peer.key": "secret", "witness.key": "secret",
		"author/signing.key": "signing", "author/.id-123": "torn", "author/restored": "", "settings": "a = 1\n",
	} {
		path := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	s, err := store.OpenSmall(filepath.Join(home, "db"), quiet())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	b, err := blobs.Open(home)
	if err != nil {
		t.Fatal(err)
	}
	err = s.Notify().Update(func(tx kv.Txn) error { return tx.Set("long", bytes.Repeat([]byte("0123456789"), 20_000)) })
	if _, _, putErr := b.Ingest(t.Context(), digest.SHA256, strings.NewReader("a layer")); errors.Join(err, putErr) != nil {
		t.Fatal(err, putErr)
	}
	return Source{Home: home, Config: filepath.Join(home, "settings"), Store: s, Blobs: b, About: About{Program: "v1", Network: "public", Images: true}}
}

func archiveOf(t testing.TB, s Source) []byte {
	t.Helper()
	var sent, passed bytes.Buffer
	if err := Write(t.Context(), &sent, s); err != nil {
		t.Fatal(err)
	}
	got, err := Pass(&passed, &sent)
	if err != nil || got.Format != format || got.Records != 1 || got.Program != "v1" {
		t.Fatalf("%+v, %v", got, err)
	}
	return passed.Bytes()
}

// A backup restores everything except the peer and witness keys.
func TestUnpack(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	got, err := Unpack(t.Context(), bytes.NewReader(archiveOf(t, sample(t))), dir, quiet())
	if err != nil || got.Files != 1 || got.Bytes != 7 {
		t.Fatalf("%+v, %v", got, err)
	}
	for name, want := range map[string]string{"network": "public\n", "trust.toml": "", "author/signing.key": "signing", "config.toml": "a = 1\n"} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		info, _ := os.Stat(filepath.Join(dir, name))
		if err != nil || string(b) != want || info.Mode() != 0o600 {
			t.Errorf("%s is %q, %v, want %q", name, b, err, want)
		}
	}
	for _, name := range []string{"peer.key", "witness.key", "author/.id-123", "author/restored", "settings"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			t.Errorf("%s came along", name)
		}
	}
	b, err := blobs.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if size, err := b.Stat(digest.FromString("a layer")); err != nil || size != 7 {
		t.Errorf("the layer has %d bytes, %v", size, err)
	}
}

// A passphrase works whether typed, in a file or in a variable, and in either Unicode normalization. Backups that
// earlier releases encrypted without normalizing still open.
func TestPassphraseNormalization(t *testing.T) {
	t.Parallel()
	const composed, apart = "gr\u00fcne W\u00e4lder", "gru\u0308ne Wa\u0308lder"
	before := func(w io.Writer, text string) (io.WriteCloser, error) {
		to, err := age.NewScryptRecipient(text)
		if err != nil {
			return nil, err
		}
		to.SetWorkFactor(10)
		return age.Encrypt(w, to)
	}
	now := func(w io.Writer, text string) (io.WriteCloser, error) { return SealWith(w, text, 10) }
	for _, c := range []struct {
		seal     func(io.Writer, string) (io.WriteCloser, error)
		by, open string
	}{
		{now, "correct horse\n", "correct horse"}, {now, "correct horse", "correct horse\r\n"}, {now, composed, apart}, {now, apart + "\n", composed},
		{now, "correct\u00a0horse", "correct horse"},
		{before, "correct horse\n", "correct horse"}, {before, "correct horse\r\n", "correct horse\n"}, {before, apart, composed}, {before, composed, apart}, {before, " correct", " correct"},
	} {
		var file bytes.Buffer
		w, err := c.seal(&file, c.by)
		if err == nil {
			_, err = w.Write([]byte("content"))
			err = errors.Join(err, w.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		r, err := Unseal(&file, c.open)
		if err != nil {
			t.Errorf("sealed with %q, opened with %q: %v", c.by, c.open, err)
			continue
		}
		if b, err := io.ReadAll(r); err != nil || string(b) != "content" {
			t.Errorf("%q, %v", b, err)
		}
	}
}

// Each kind of bad file returns its own error.
func TestBadFiles(t *testing.T) {
	t.Parallel()
	var sealed bytes.Buffer
	w, err := SealWith(&sealed, "a passphrase", 10)
	if err != nil {
		t.Fatal(err)
	}
	content := archiveOf(t, sample(t))
	if _, err := w.Write(content); errors.Join(err, w.Close()) != nil {
		t.Fatal(err)
	}
	whole := sealed.Bytes()
	changed := bytes.Clone(whole)
	changed[len(changed)-5] ^= 1
	for name, tt := range map[string]struct {
		file       []byte
		passphrase string
		want       error
	}{
		"whole":            {whole, "a passphrase", nil},
		"wrong passphrase": {whole, "another one", ErrPassphrase},
		"cut":              {whole[:len(whole)/2], "a passphrase", ErrDamaged},
		"cut at the head":  {whole[:60], "a passphrase", ErrDamaged},
		"changed":          {changed, "a passphrase", ErrDamaged},
		"longer":           {append(bytes.Clone(whole), 0), "a passphrase", ErrDamaged},
		"empty":            {nil, "a passphrase", ErrNoBackup},
		"not sealed":       {content, "a passphrase", ErrNoBackup},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := Unseal(bytes.NewReader(tt.file), tt.passphrase)
			if err == nil {
				_, err = Unpack(t.Context(), r, t.TempDir(), quiet())
			}
			if !errors.Is(err, tt.want) {
				t.Errorf("error %v, want %v", err, tt.want)
			}
		})
	}
}

// Pass rejects an archive that the node could not finish.
func TestPassRefuses(t *testing.T) {
	t.Parallel()
	s := sample(t)
	whole := archiveOf(t, s)
	if _, err := Pass(io.Discard, bytes.NewReader(whole[:len(whole)-3000])); err == nil {
		t.Error("an archive without an end was taken")
	}
	if err := errors.Join(os.Remove(s.Blobs.Path(digest.FromString("a layer"))), os.Mkdir(s.Blobs.Path(digest.FromString("a layer")), 0o700)); err != nil {
		t.Fatal(err)
	}
	s.About.Images = false
	archiveOf(t, s) // does without
	_ = s.Store.Close()
	var sent bytes.Buffer
	if err := Write(t.Context(), &sent, s); !errors.Is(err, store.ErrClosed) || sent.Len() > 0 {
		t.Errorf("a closed store: %v, and %d bytes", err, sent.Len())
	}
}

// memory takes what is in an archive without a disk.
type memory struct{ n int }

func (m *memory) file(_ string, content io.Reader) error {
	_, err := io.Copy(io.Discard, content)
	return err
}

func (m *memory) records(_ int, next func() (string, []byte, error)) error {
	for {
		key, value, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		m.n += len(key) + len(value)
	}
}

func (m *memory) blob(_ digest.Digest, _ int64, content io.Reader) error {
	return m.file("", content)
}

// FuzzArchive fuzzes the decrypted content of a backup.
func FuzzArchive(f *testing.F) {
	f.Add(archiveOf(f, sample(f)))
	var small bytes.Buffer
	w := tar.NewWriter(&small)
	for name, text := range map[string]string{aboutName: `{"format":1,"data_format":1}`} {
		if err := w.WriteHeader(&tar.Header{Name: name, Size: int64(len(text)), Mode: 0o600}); err != nil {
			f.Fatal(err)
		}
		_, _ = io.WriteString(w, text)
	}
	f.Add(small.Bytes())
	f.Fuzz(func(_ *testing.T, b []byte) {
		_, _ = read(bytes.NewReader(b), &memory{})
		_, _ = Pass(io.Discard, bytes.NewReader(b))
		_, _ = ReadRecords(bytes.NewReader(b), "", func(next func() (string, []byte, error)) error {
			_, _, err := next()
			return err
		})
	})
}

// FuzzRecords checks that valid records round-trip.
func FuzzRecords(f *testing.F) {
	f.Add([]byte("+4,5:name->value\n+0,0:->\n"))
	f.Add([]byte("+4,67108865:name->"))
	f.Add([]byte("+04,5:name->value\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := bufio.NewReader(bytes.NewReader(b))
		var again bytes.Buffer
		for {
			key, value, err := readRecord(r)
			if err != nil {
				if !errors.Is(err, io.EOF) && !errors.Is(err, ErrDamaged) {
					t.Errorf("error %v, want ErrDamaged", err)
				}
				break
			}
			if err := writeRecord(&again, key, value); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.HasPrefix(b, again.Bytes()) {
			t.Errorf("read %q, and wrote %q", b, again.Bytes())
		}
	})
}

// ReadRecords lets use read the database records of a backup archive, until next returns io.EOF. It skips all else. It
// refuses the backup of any other author than the given one.
func ReadRecords(
	r io.Reader, author string, use func(next func() (key string, value []byte, err error)) error,
) (Summary, error) {
	skip := func(digest.Digest, int64, io.Reader) error { return nil }
	return ReadContent(r, author, Visitor{Records: use, Blob: skip})
}
