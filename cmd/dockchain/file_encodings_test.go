package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/serve/httpapi"
)

// editors are what becomes of a text file when people save it.
var editors = map[string]func(string) string{
	"as it is":              func(s string) string { return s },
	"byte-order mark":       func(s string) string { return "\ufeff" + s },
	"CRLF":                  func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
	"no newline at the end": func(s string) string { return strings.TrimRight(s, "\n") },
	"empty lines around it": func(s string) string { return "\n" + s + "\n\n" },
	"spaces at line ends":   func(s string) string { return strings.ReplaceAll(s, "\n", "  \n") },
	"UTF-16 of PowerShell": func(s string) string {
		return inUTF16("\ufeff"+strings.ReplaceAll(s, "\n", "\r\n"), binary.LittleEndian)
	},
	"UTF-16, big-endian": func(s string) string { return inUTF16("\ufeff"+s, binary.BigEndian) },
}

func inUTF16(s string, order binary.AppendByteOrder) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(s)) {
		b = order.AppendUint16(b, u)
	}
	return string(b)
}

// User-supplied files are read the same way in UTF-8 and UTF-16, whatever their line endings. Other encodings are
// refused. Add a row for each new kind of file.
func TestFileEncodings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cert, key := certificateOf(t)
	signer := filepath.Join(dir, "signer")
	if _, err := authorkeys.MakeHolder(signer, ""); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "cert"), cert)
	writeFile(t, filepath.Join(dir, "key"), key)
	const link = "magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567&dn=app"

	for _, kind := range []struct {
		name, text string
		read       func(file string) (any, error)
	}{
		{"configuration", "# für uns\nupload_limit = \"5MB\"\n\n[storage]\nquota = \"50GB\"\n", configurationIn(t)},
		{"witness policy", "# für uns\nquorum none\n", func(f string) (any, error) { return loadPolicy(nil, f) }},
		{"NAME.pub of a signer", textOf(t, signer+".pub"), func(f string) (any, error) { return authorkeys.LoadHolder(f) }},
		{"NAME.key of a signer", textOf(t, signer+".next.key"), keyIn(t)},
		{"proposal", proposalOf(t), func(f string) (any, error) { return authorkeys.LoadProposal(f) }},
		{"proof", textOf(t, "../../ledger/testdata/golden/proved.json"), proofIn},
		{"predicate", "{\n  \"builder\": \"Büro\"\n}\n", func(f string) (any, error) {
			req, err := attestOptions{file: f}.request(nil, "me/app:1")
			if err != nil {
				return nil, fmt.Errorf("reading %s: %w", f, err) // as the command does
			}
			return string(req.Predicate), nil
		}},
		{"users", "alice:$2y$04$dv9.joiXpQgHSZjgLJ6E2ObFJRhVseOYiGkEdXEFSSCm248vsCHRe\n", usersIn},
		{"token", "s3cret\n", func(f string) (any, error) { return typed.ReadToken(f) }},
		{"certificate", cert, func(f string) (any, error) {
			_, err := httpapi.NewCertificate(f, filepath.Join(dir, "key"), slog.New(slog.DiscardHandler))
			return nil, err
		}},
		{"key of a certificate", key, func(f string) (any, error) {
			_, err := httpapi.NewCertificate(filepath.Join(dir, "cert"), f, slog.New(slog.DiscardHandler))
			return nil, err
		}},
		{"files of an endpoint", cert, func(f string) (any, error) {
			c, err := notificationsConfig{Endpoints: []endpointsConfig{{Name: "ci", URL: "https://ci.example", CAFile: f}}}.config()
			return c.Validate(), err
		}},
		{"magnet link", link + "\n", func(f string) (any, error) { return resolveTarget(f) }},
		{"magnet link as a shortcut", "[InternetShortcut]\nURL=" + link + "\n", func(f string) (any, error) { return resolveTarget(f) }},
	} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			var want any
			for i, editor := range append([]string{"as it is"}, sortedKeys(editors)...) {
				file := filepath.Join(dir, fmt.Sprint(i, ".key"))
				if err := os.WriteFile(file, []byte(editors[editor](kind.text)), 0o600); err != nil {
					t.Fatal(err)
				}
				got, err := kind.read(file)
				if i == 0 {
					want = got
				}
				if d := cmp.Diff(want, got); err != nil || d != "" {
					t.Errorf("%s: %v\n%s", editor, err, d)
				}
			}
			if strings.HasPrefix(kind.name, "magnet link") {
				return // a file without a link is taken for the name of an image
			}
			for _, text := range []string{inUTF16(kind.text, binary.LittleEndian), "# f\xfcr uns\n" + kind.text} {
				file := filepath.Join(dir, "other.key")
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				_, err := kind.read(file)
				if err == nil || !strings.Contains(err.Error(), ".key") || !strings.Contains(err.Error(), "as UTF-8") {
					t.Errorf("%.20q: got %v, want the file's name and the advice to save it as UTF-8", text, err)
				}
			}
		})
	}
}

func textOf(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func configurationIn(t *testing.T) func(string) (any, error) {
	return func(file string) (any, error) {
		_, o, err := resolved(t, nil, "--config", file)
		if err == nil && (o.node.Bandwidth.Limits.Upload != 5e6 || o.node.Storage.Quota != 50e9) {
			err = fmt.Errorf("read as %+v", o.node.Bandwidth)
		}
		return nil, err
	}
}

// keyIn reads a key as the next one of a signer: that is what the command does with it.
func keyIn(t *testing.T) func(string) (any, error) {
	return func(file string) (any, error) {
		dir := t.TempDir()
		if err := os.Rename(file, filepath.Join(dir, "old.next.key")); err != nil {
			return nil, err
		}
		made, err := authorkeys.MakeHolder(filepath.Join(dir, "new"), filepath.Join(dir, "old"))
		return made.Key, err
	}
}

// proposalOf is the first entry of an author, as an editor indents it.
func proposalOf(t *testing.T) string {
	t.Helper()
	cfg := node.DefaultConfig()
	cfg.Home, cfg.WorkBits = t.TempDir(), -1
	text, err := cfg.ProposeAuthor(t.Context(), 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := json.Indent(&b, []byte(text), "", "  "); err != nil {
		t.Fatal(err)
	}
	return b.String() + "\n"
}

func proofIn(file string) (any, error) {
	b, err := readProof(nil, file)
	if err != nil {
		return nil, err
	}
	checked, err := authorlog.CheckSignatures(b, authorlog.Checking{})
	if err != nil {
		return nil, explainFile(file, b, err)
	}
	return checked.Release.Root, nil
}

// usersIn tells how alice is answered.
func usersIn(file string) (any, error) {
	users, err := httpapi.LoadUsers(file)
	if err != nil {
		return nil, err
	}
	r := httptest.NewRequest(http.MethodGet, "http://localhost/v2/", nil)
	r.SetBasicAuth("alice", "secret")
	w := httptest.NewRecorder()
	httpapi.Door{Users: users}.Clients(http.NotFoundHandler()).ServeHTTP(w, r)
	if w.Code != http.StatusNotFound {
		err = fmt.Errorf("alice is answered %d", w.Code)
	}
	return nil, err
}

func certificateOf(t *testing.T) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "hub.example"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	block := func(kind string, b []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}))
	}
	return block("CERTIFICATE", der), block("PRIVATE KEY", pkcs8)
}
