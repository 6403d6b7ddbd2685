package forward

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
)

const quick = time.Millisecond

var noon = time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)

func logger(t testing.TB) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

func signer() (ledger.Key, error) { return ledgertest.Key(1), nil }

// openJournal opens a real journal in a directory.
func openJournal(t testing.TB, dir string, notes kv.Bucket, size int64) *journal.Journal {
	t.Helper()
	j, err := journal.Open(journal.Config{
		Dir: filepath.Join(dir, "journal"), Origin: "test/l/me", Notes: notes, Limits: journal.Limits{Size: size},
		MaySign: func() error { return nil }, Signer: signer, Log: logger(t),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = j.Close() })
	return j
}

// happen appends events of containers, named by their numbers.
func happen(t testing.TB, j *journal.Journal, from, to int) {
	t.Helper()
	var list []runs.Event
	for n := from; n < to; n++ {
		list = append(list, ended(n))
	}
	if err := j.Append(t.Context(), list); err != nil {
		t.Fatal(err)
	}
}

func ended(n int) runs.Event {
	exit := 139
	return runs.Event{
		At: noon.Add(time.Duration(n) * time.Second), Kind: runs.Container, Action: runs.Die, ID: "4f1c", Name: fmt.Sprint("web-", n),
		Image: "nginx:1.27", Exit: &exit, Class: runs.Crash,
	}
}

func open(t testing.TB, j Journal, places kv.Bucket, endpoints ...Endpoint) *Service {
	t.Helper()
	s, err := New(Config{
		Journal: j, Endpoints: endpoints, Source: "test/l/me", Host: "box", Version: "1", Signer: signer, Places: places, Log: logger(t),
		Now: func() time.Time { return noon },
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func running(t testing.TB, s *Service) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

func await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited too long for %s", what)
		}
	}
}

// receiver takes what an endpoint is sent, and checks each signature by the text of RFC 9421.
type receiver struct {
	*httptest.Server
	t      testing.TB
	answer func(n int, body []byte) int // status by the number of the request; nil: 204

	mu    sync.Mutex
	n     int
	got   []cloudEvent // of requests that were answered with 2xx
	heads []http.Header
	body  []byte // the last one
}

func newReceiver(t testing.TB, answer func(n int, body []byte) int) *receiver {
	r := &receiver{t: t, answer: answer}
	r.Server = httptest.NewServer(http.HandlerFunc(r.serve))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) serve(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return // it was killed
	}
	if err := checkSignature(req, body, ledgertest.Key(1).Public()); err != nil {
		r.t.Errorf("signature: %v", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.n++
	status := http.StatusNoContent
	if r.answer != nil {
		status = r.answer(r.n, body)
	}
	if status/100 == 2 {
		r.heads, r.body = append(r.heads, req.Header), body
		if req.Header.Get("Content-Type") == "application/cloudevents-batch+json" {
			var list []cloudEvent
			if err := json.Unmarshal(body, &list); err != nil {
				r.t.Error(err)
			}
			r.got = append(r.got, list...)
		}
	}
	w.WriteHeader(status)
}

// names are those of the containers that were told, in order, and gaps.
func (r *receiver) names() (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.got {
		if e.Data.Kind == runs.Container {
			names = append(names, e.Data.Name)
		} else {
			names = append(names, e.Data.Action)
		}
	}
	return names
}

// once leaves out what came before.
func once(names []string) []string {
	came := map[string]bool{}
	return slices.DeleteFunc(names, func(name string) bool {
		again := came[name]
		came[name] = true
		return again
	})
}

func namesOf(from, to int) (names []string) {
	for n := from; n < to; n++ {
		names = append(names, ended(n).Name)
	}
	return names
}

var inputs = regexp.MustCompile(`^dockchain=(\(([^)]*)\);created=(\d+);keyid="([0-9a-f]{64})";alg="ed25519")$`)

// checkSignature does what a receiver does.
func checkSignature(req *http.Request, body []byte, key ledger.PublicKey) error {
	sum := sha256.Sum256(body)
	if want := "sha-256=:" + base64.StdEncoding.EncodeToString(sum[:]) + ":"; req.Header.Get("Content-Digest") != want {
		return fmt.Errorf("digest %q, want %q", req.Header.Get("Content-Digest"), want)
	}
	m := inputs.FindStringSubmatch(req.Header.Get("Signature-Input"))
	if m == nil || m[4] != key.Fingerprint() {
		return fmt.Errorf("input %q", req.Header.Get("Signature-Input"))
	}
	if _, err := strconv.Atoi(m[3]); err != nil {
		return err
	}
	covered := strings.Fields(m[2])
	for _, part := range []string{`"@method"`, `"@target-uri"`, `"content-digest"`} {
		if !slices.Contains(covered, part) {
			return fmt.Errorf("%s is not signed", part)
		}
	}
	scheme := "http://"
	if req.TLS != nil {
		scheme = "https://"
	}
	var base string
	for _, part := range covered {
		value := ""
		switch name := strings.Trim(part, `"`); name {
		case "@method":
			value = req.Method
		case "@target-uri":
			value = scheme + req.Host + req.RequestURI
		default:
			value = req.Header.Get(name)
		}
		base += part + ": " + value + "\n"
	}
	base += `"@signature-params": ` + m[1]
	sig, err := base64.StdEncoding.DecodeString(strings.TrimSuffix(strings.TrimPrefix(req.Header.Get("Signature"), "dockchain=:"), ":"))
	if err != nil || !ed25519.Verify(key[:], []byte(base), sig) {
		return fmt.Errorf("it does not verify: %v\n%s", err, base)
	}
	return nil
}
