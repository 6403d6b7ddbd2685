//go:build e2e

package authors

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/dated/datedtest"
	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// dateLab has an authority, and a clock for its nodes that the test moves.
type dateLab struct {
	t *testing.T
	*datedtest.Authority
	url   string
	ahead atomic.Int64
}

func newDateLab(t *testing.T) *dateLab {
	t.Helper()
	testenv.Program(t, "openssl")
	a, err := datedtest.NewAuthority(t.TempDir(), "Clocks")
	if err != nil {
		t.Fatal(err)
	}
	return &dateLab{t: t, Authority: a, url: served(t, a)}
}

func served(t *testing.T, h http.Handler) string {
	s := httptest.NewServer(h)
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return s.URL
}

func (l *dateLab) now() time.Time { return time.Now().Add(time.Duration(l.ahead.Load())) }

func (l *dateLab) pass(span time.Duration) { l.ahead.Add(int64(span)) }

func (l *dateLab) configure(cfg *node.Config, services ...string) {
	cfg.Now, cfg.Dates = l.now, timestamps.Config{Services: services, Roots: l.Root(), Every: 20 * time.Millisecond}
}

// service waits until the first one of a node is so.
func (l *dateLab) service(n *testnet.Node, what string, so func(api.TimestampService) bool) {
	l.t.Helper()
	testnet.AwaitNil(l.t, what, func() error {
		s, err := fixture.APIOf(n).Status(l.t.Context())
		if err == nil && !so(s.Timestamps[0]) {
			err = fmt.Errorf("%+v", s.Timestamps)
		}
		return err
	})
}

func logOf(t *testing.T, n *testnet.Node) []api.LogEntry {
	t.Helper()
	log, err := fixture.APIOf(n).Log(t.Context(), api.LogRequest{Author: "me", Limit: 100})
	if err != nil {
		t.Fatal(err)
	}
	return log.Entries
}

// Alice publishes and has her log timestamped. Bob fetches, and verifies a proof without a node.
func TestDatesOfAnAuthority(t *testing.T) {
	t.Parallel()
	l := newDateLab(t)
	net := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
		if i < 2 {
			l.configure(cfg, []string{l.url}[:1-i]...)
		}
	}).Start().Connect().AwaitPeers(2)
	alice, bob, stranger := userOf(t, net.Node(0)), userOf(t, net.Node(1)), userOf(t, net.Node(2))
	p := alice.Publish("app:1.0", fixture.TinyImage(4900))
	image := p.Author + "/app:1.0"
	bob.awaits("dockchain show "+image, 0, "UTC, as Clocks signed")
	bob.Fetch(image)
	bob.types("dockchain verify "+image, 0, "said before "+time.Now().UTC().Format("2006-01"))
	stranger.awaits("dockchain ledger log "+p.Author, 0, "not dated: Clocks is no authority that this machine trusts")
	stranger.Fetch(image) // a date that does not count refuses nothing

	for i := range 20 {
		alice.Publish(fmt.Sprint("app:2.", i), fixture.TinyImage(4901+uint64(i)))
	}
	alice.Restart()
	alice.types("dockchain ledger log me", 0, "ENTRY BEFORE TYPE ABOUT", "UTC release app:1.0", "pending release app:2.19", "dates the entries up to 1: said before")
	l.pass(time.Hour)
	alice.awaits("dockchain show me/app:2.19", 0, "as Clocks signed")
	l.pass(2 * time.Hour) // stamps are no reason for another
	alice.types("dockchain status", 0, l.url+": last stamp")
	entries := logOf(t, alice.Node)
	last, err := fixture.APIOf(alice.Node).LogEntry(t.Context(), "me", entries[len(entries)-1].Index)
	first, ferr := fixture.APIOf(alice.Node).LogEntry(t.Context(), "me", 2)
	if asked := l.Asked.Load(); asked != 2 || len(entries) != 24 || err != nil || ferr != nil || len(last.Statement) > len(first.Statement)-400 {
		t.Errorf("the authority was asked %d times for %d entries; the stamps have %d and %d bytes", asked, len(entries), len(first.Statement), len(last.Statement))
	}
	if n, err := testnet.Metric(t.Context(), alice.Addresses().Socket, `dockchain_timestamps_total{result="dated",service="`+l.url+`"}`); n != 1 || err != nil {
		t.Errorf("the metric is %v since the restart, %v", n, err)
	}

	alice.Connect(bob.Node)
	bob.awaits("dockchain show "+p.Author+"/app:2.19", 0, "as Clocks signed")
	bob.types("dockchain ledger prove "+p.Author+"/app:2.19 > proof && dockchain ledger prove "+image+" -o json > proof.json && dockchain ledger prove "+image+" --format tlog > tlog", 0)
	bob.types("dockchain ledger prove "+image+" | tail -1 > earlier", 0)
	bob.Stop()
	// The second stamp shares its certificates with the first, and the export must still have them.
	bob.types("cp "+l.Root()+" ROOTS && dockchain ledger prove "+p.Author+"/app:2.19 --format tsr 2>&1 > FILE | "+
		"grep -o 'openssl ts .*' | sh", 0, "Verification: OK")
	bob.types("dockchain ledger prove "+image+" --format ots", 1, "has no stamp from Bitcoin")
	for _, file := range []string{"proof", "proof.json", "- < proof"} {
		bob.types("dockchain ledger verify --timestamp-ca "+l.Root()+" "+file, 0, "UTC, as Clocks signed the proof holds")
	}
	bob.types("dockchain ledger verify proof", 0, "not dated: Clocks is no authority", "the proof holds")
	bob.types("dockchain ledger verify tlog && sed 's/^dated: ....../dated: /' proof | dockchain ledger verify -", 0, "is damaged")
	bob.types("head -1 proof | cat - earlier | dockchain ledger verify --timestamp-ca "+l.Root()+" - | grep -c 'said before'", 1) // the date of an earlier entry
}

// A failing timestamp service does not delay the others, is retried later, and is reported after a day.
func TestBadTimestampServices(t *testing.T) {
	t.Parallel()
	l := newDateLab(t)
	var mended atomic.Bool
	var misled atomic.Int64
	elsewhere := served(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { misled.Add(1) }))
	bad := served(t, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch path := req.URL.Path; {
		case mended.Load():
			l.ServeHTTP(w, req)
		case path == "/portal":
			http.Redirect(w, req, elsewhere, http.StatusTemporaryRedirect)
		case path == "/page":
			fmt.Fprint(w, "<html>Log in</html>")
		case path == "/endless":
			for _, err := w.Write(nil); err == nil; _, err = w.Write(make([]byte, 1<<20)) {
			}
		default:
			_, _ = io.Copy(io.Discard, req.Body)
			<-req.Context().Done()
		}
	}))
	alice := userOf(t, testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		l.configure(cfg, bad+"/portal", bad+"/page", bad+"/endless", bad+"/slow", l.url)
		cfg.Dates.Patience = 5 * time.Second
	}).Start().Node(0))
	alice.Publish("app:1.0", fixture.TinyImage(4930))
	alice.awaits("dockchain show me/app:1.0", 0, "as Clocks signed")
	alice.awaits("dockchain status", 0, "Client.Timeout")
	alice.types("dockchain status", 0, "it answers 307", "it answers with a web page", "more than 16384 bytes")
	l.pass(25 * time.Hour)
	alice.Restart()
	s, err := fixture.APIOf(alice.Node).Status(t.Context())
	if err != nil || l.now().Sub(s.Timestamps[0].FailingSince) < 24*time.Hour || misled.Load() > 0 {
		t.Errorf("after a day: %+v, %v; %d requests followed a redirect", s.Timestamps, err, misled.Load())
	}
	mended.Store(true)
	l.service(alice.Node, "the service to be asked again", func(s api.TimestampService) bool {
		l.pass(21 * time.Minute)
		return s.Problem == "" && !s.Dated.IsZero()
	})
}

// A pending Bitcoin timestamp survives a restart, a calendar outage and a chain reorganization.
func TestDatesOfBitcoin(t *testing.T) {
	t.Parallel()
	l := &dateLab{t: t}
	var chain, other datedtest.Calendar
	var gone atomic.Bool
	vanishing := served(t, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if gone.Load() {
			panic(http.ErrAbortHandler)
		}
		other.ServeHTTP(w, req)
	}))
	server, headers := served(t, &chain), filepath.Join(t.TempDir(), "headers")
	mine := func(blocks int) {
		chain.Mine(blocks, time.Now())
		if err := os.WriteFile(headers, chain.Headers(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	mine(1)
	gone.Store(true)
	alice := userOf(t, testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Now, cfg.Dates = l.now, timestamps.Config{Services: []string{"Bitcoin"}, Calendars: []string{vanishing, server}, Server: server, Headers: headers, Every: 20 * time.Millisecond}
	}).Start().Node(0))
	later := func(what string, so func(api.TimestampService) bool) {
		t.Helper()
		l.pass(21 * time.Minute)
		l.service(alice.Node, what, so)
	}
	alice.Publish("app:1.0", fixture.TinyImage(4940))
	l.service(alice.Node, "one calendar to be too few", func(s api.TimestampService) bool { return strings.Contains(s.Problem, "1 of 2 calendars answer") })
	gone.Store(false)
	later("a promise", func(s api.TimestampService) bool { return s.Pending == 1 && s.Problem == "" })
	gone.Store(true)
	alice.Restart()
	mine(2)
	chain.Reorganise(2, time.Now())
	waiting := chain.Waiting()
	alice.types("dockchain ledger log me", 0, "pending release")
	mine(dated.Blocks)
	later("a date", func(s api.TimestampService) bool { return s.Pending == 0 && !s.Dated.IsZero() })
	block := "UTC, by Bitcoin's block " + dated.BlockID(chain.Headers()[3*dated.HeaderSize:4*dated.HeaderSize])
	alice.types("dockchain ledger prove me/app:1.0 > proof && dockchain ledger verify proof --bitcoin-headers "+headers, 0, block)
	alice.types("dockchain ledger verify proof", 0, "not dated: its blocks have too little work")
	alice.Publish("app:1.1", fixture.TinyImage(4941))
	l.pass(23 * time.Hour)
	gone.Store(false)
	if alice.types("dockchain status", 0, "bitcoin: last stamp"); waiting != 2 || chain.Waiting() != 0 {
		t.Errorf("the calendar was asked %d times, and %d more within the day", waiting, chain.Waiting())
	}
	l.pass(time.Hour)
	testnet.Await(t, "the next day's request", func() bool { return chain.Waiting() == 1 })
}

// A timestamped signature stays valid after its key does not, unlike a signature without a timestamp.
func TestSignaturesOutliveKeys(t *testing.T) {
	t.Parallel()
	l, gpg := newDateLab(t), gpgtest.New(t)
	key := gpg.Key("Dave <dave@example.org>", "ed25519", "sign", "2d")
	net := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) { l.configure(cfg, []string{l.url}[:1-min(i, 1)]...) }).Start().Connect().AwaitPeers(2)
	dated, undated, bob := userOf(t, net.Node(0)), userOf(t, net.Node(1)), userOf(t, net.Node(2))
	write := func(u shellUser, name string, b []byte) {
		if err := os.WriteFile(filepath.Join(u.dir, name), b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(bob, "dave.asc", gpg.Run(nil, "--armor", "--export", key))
	bob.types("dockchain trust add dave dave.asc && dockchain trust require 1 '*'", 0)
	var images []string
	for i, u := range []shellUser{dated, undated} {
		p := u.Publish("app:1", fixture.TinyImage(4950+uint64(i)))
		images = append(images, p.Author+"/app:1")
		u.types("dockchain endorse me/app:1 --openpgp-text text", 0)
		text, _ := os.ReadFile(filepath.Join(u.dir, "text"))
		write(u, "text.sig", gpg.Sign(text, key))
		u.types("dockchain endorse me/app:1 --openpgp-signature text.sig", 0)
		bob.awaits("dockchain verify "+images[i], 0, "Signed by dave; the rule requires 1 signature")
	}
	l.pass(time.Hour)
	testnet.Await(t, "a date of the signature", func() bool {
		return !slices.ContainsFunc(logOf(t, dated.Node), func(e api.LogEntry) bool { return e.DatePending })
	})
	l.pass(72 * time.Hour)
	bob.awaits("dockchain verify "+images[0], 0, "Signed by dave, before the key expired; the rule requires 1 signature.")
	fixture.PullThrough(t, bob.Node, images[0])
	bob.types("dockchain verify "+images[1], 12, "dave: expired")

	trust, err := authorlog.OpenDateTrust(l.Root(), "")
	text, terr := os.ReadFile(filepath.Join(bob.Home(), "trust.toml"))
	by := authorlog.Checking{Now: l.now(), Dates: &trust}
	if err != nil || terr != nil {
		t.Fatal(err, terr)
	}
	if by.Trust, err = people.Read(text); err != nil {
		t.Fatal(err)
	}
	for i, image := range images {
		got, err := authorlog.CheckSignatures([]byte(bob.types("dockchain ledger prove --signatures "+image, 0)), by)
		if err != nil || got.Rule.OK != (i == 0) {
			t.Errorf("the proof of image %d: %+v, %v", i, got.Rule, err)
		}
	}
	gpg.Revoke(key)
	write(bob, "dave.asc", gpg.Run(nil, "--armor", "--export", key))
	bob.types("dockchain trust add dave dave.asc; dockchain verify "+images[0], 12, "revoked")
}

// A journal without witnesses gets timestamps. If root rewrites it and timestamps it again, this is detectable.
func TestDatesOfAJournal(t *testing.T) {
	t.Parallel()
	l := newDateLab(t)
	alice := userOf(t, testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { l.configure(cfg, l.url) }).Start().Node(0))
	note := func(name string, ago time.Duration) {
		t.Helper()
		if err := alice.Primary().Journal.Append(t.Context(), []runs.Event{{At: time.Now().Add(-ago), Kind: runs.Container, Action: "start", Name: name}}); err != nil {
			t.Fatal(err)
		}
		l.pass(time.Hour)
	}
	alice.types("dockchain journal verify", 3, "no witness")
	note("web", 0)
	alice.awaits("dockchain journal verify", 0, "entry 0 existed before "+time.Now().UTC().Format("2006-01"))
	alice.Stop()
	dir, _ := filepath.Glob(filepath.Join(alice.Home(), "journal", "[0-9]*"))
	alice.types("rm "+dir[0]+"/*.entries", 0)
	alice.Start()
	note("innocent", 48*time.Hour)
	alice.awaits("dockchain journal verify", 12, "entry 0: dated more than a day after the time that they claim")
	alice.types("dockchain journal verify", 12, "the date of entry 0 is gone")
	alice.Stop()
	alice.types("rm "+dir[0]+"/dated", 0) // the old dates too
	alice.Start()
	note("harmless", 0)
	alice.awaits("dockchain journal verify", 0, "entry 0: dated more than a day after")
}

// Witness cosignatures also serve as timestamps, and each entry keeps its first one.
func TestDatesOfWitnesses(t *testing.T) {
	t.Parallel()
	l := &dateLab{t: t}
	var policy string
	net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Now, cfg.Policy, cfg.Dates.Every = l.now, policy, 5*time.Millisecond
	}).Start()
	witness := net.Node(0)
	policy = filepath.Join(t.TempDir(), "policy")
	if err := os.WriteFile(policy, fmt.Appendf(nil, "witness bob %s http://%s/witness/\nquorum bob\n", witness.Primary().Witness.Key(), witness.Addresses().API), 0o600); err != nil {
		t.Fatal(err)
	}
	alice := userOf(t, net.Add(witness))
	alice.Publish("app:1.0", fixture.TinyImage(4960))
	alice.awaits("dockchain show me/app:1.0", 0, "UTC, as bob saw")
	alice.types("dockchain ledger prove me/app:1.0 | dockchain ledger verify - --witness-policy "+policy, 0, "seen by bob at 20")
	l.pass(48 * time.Hour)
	alice.Publish("app:1.1", fixture.TinyImage(4961))
	alice.awaits("dockchain show me/app:1.1", 0, "UTC, as bob saw")
	if entries := logOf(t, alice.Node); entries[2].Dated.Before.Sub(entries[1].Dated.Before) < 47*time.Hour {
		t.Errorf("the dates are %v and %v", entries[1].Dated, entries[2].Dated)
	}
}
