//go:build long

package main

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// A signingRow is one use of a command that takes --keeper. The rows run in order.
type signingRow struct {
	command, args string
	uploads       bool
}

func (r signingRow) changesKeys() bool {
	return slices.Contains([]string{"author rotate", "author recover", "author retire"}, r.command)
}

func signingRows() []signingRow {
	return []signingRow{
		{"ledger append", "DIR/proposal", true},
		{"publish", "oci:DIR/new --as me/app:3", true},
		{"publish", "me/app:1 --as me/app:stable", false},
		{"ledger prove", "me/app:1 --attach", true},
		{"endorse", "me/app:1", false},
		{"attest", "me/app:1 --predicate DIR/old.json --type https://example.org/plain", false},
		{"disclose", "me SEALED --to all --yes", false},
		{"talk", "me/app hello --yes", false},
		{"share", "REGISTRY/org/app:2 --yes", false},
		{"unshare", "REGISTRY/org/app:1", false},
		{"vouch", "server", false},
		{"judgement", "server", false},
		{"accept", "server/tool", false},
		{"revoke", "me/app:1", false},
		{"transfer", "me/app --to server", false},
		{"author claim", "alice.example", false},
		{"author reader-key", "", false},
		{"author ci-key", "", false},
		{"network invite", "carol", false},
		{"network rm", "bob", false},
		{"revoke key", "OLDKEY --last-valid 1", false},
		{"author recover", "--void-from SEALED", false},
		{"author rotate", "", false},
		{"author retire", "--yes", false},
	}
}

// A signingLab is a private network with its founder alice and her keeper server.
type signingLab struct {
	t          *testing.T
	words      []string // placeholders and their values
	stopKeeper func()
	dir        string
}

func (l *signingLab) runAt(home, line string) (code int, stdout, stderr string) {
	args := strings.Fields(strings.NewReplacer(l.words...).Replace(line + " --home DIR/" + home))
	return executeIn(l.t.Context(), nil, args...)
}

// await repeats a command until it succeeds, and returns the first group of pattern in its output.
func (l *signingLab) await(home, line, pattern string) string {
	l.t.Helper()
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		code, out, stderr := l.runAt(home, line)
		if found := regexp.MustCompile(cmp.Or(pattern, "()")).FindStringSubmatch(out); code == 0 && found != nil {
			return found[1]
		}
		if time.Since(began) > patience || code == 2 {
			l.t.Fatalf("%s: exit code %d: %s%s", line, code, out, stderr)
		}
	}
}

func (l *signingLab) must(errs ...error) {
	l.t.Helper()
	if err := errors.Join(errs...); err != nil {
		l.t.Fatal(err)
	}
}

func (l *signingLab) define(word, value string) { l.words = append([]string{word, value}, l.words...) }

func (l *signingLab) logSize(home string) string {
	return l.await(home, "ledger log ALICE -o json", `"size": (\d+)`)
}

func (l *signingLab) startKeeper(flags ...string) {
	l.stopKeeper = startIsolatedNode(l.t, l.dir+"/server", append(flags, "--invitation", l.dir+"/invitation")...)
	l.define("KEEPER", l.await("server", "status -o json", `"peer": \[\s+"(.*?)"`))
}

func newSigningLab(t *testing.T) *signingLab {
	l := &signingLab{t: t, dir: t.TempDir()}
	upstream := httptest.NewServer(registry.New(registry.Logger(slog.NewLogLogger(slog.DiscardHandler, 0))))
	t.Cleanup(upstream.Close)
	host := upstream.Listener.Addr().String()
	l.words = []string{"DIR", l.dir, "REGISTRY", host}
	for i, layout := range []string{"old", "new", "proposed"} {
		path := filepath.Join(l.dir, layout)
		l.must(os.WriteFile(path+".json", fmt.Appendf(nil, `{"n":%d}`, i), 0o600))
		_, err := buildLayout(t.Context(), path, path+".json", "test")
		img, imageErr := random.Image(100, 1)
		tag, tagErr := name.NewTag(fmt.Sprint(host, "/org/app:", i))
		l.must(err, imageErr, tagErr, remote.Write(tag, img))
	}
	l.await("alice", "network create acme --name alice", "")
	startIsolatedNode(t, l.dir+"/alice")
	l.define("ALICE", l.await("alice", "author show -o name", `(\S+)`))
	l.define("OLDKEY", l.await("alice", "author show -o json", `"keys": \[[^]]*?([0-9a-f]{8,})`))
	l.await("alice", "author rotate", "")
	l.must(os.WriteFile(l.dir+"/invitation", []byte(l.await("alice", "network invite server", `(\S+)`)), 0o600))
	l.startKeeper()
	for _, line := range []string{
		"pin --follow alice/*", "author reader-key", "publish oci:DIR/old --as me/tool:1", "transfer me/tool --to alice",
	} {
		l.await("server", line, "")
	}
	l.await("alice", "ledger log server", "(transfer)")
	for _, line := range []string{"network invite bob", "publish oci:DIR/old --as me/app:1", "share --yes REGISTRY/org/app:1"} {
		l.await("alice", line+" --keeper KEEPER", "")
	}
	const seal = "attest me/app:1 --predicate DIR/old.json --type https://example.org/sealed --for server"
	l.define("SEALED", l.await("alice", seal+" --keeper KEEPER -o json", `"entry": (\d+)`))
	l.await("alice", "publish oci:DIR/proposed --as me/app:2 --propose DIR/proposal", "")
	return l
}

// checkRow runs a row. If it has a refusal to expect, the log must stay as it is. Otherwise the keeper must have all of it.
func (l *signingLab) checkRow(row signingRow, refusal string) {
	before := l.logSize("alice")
	code, _, stderr := l.runAt("alice", row.command+" "+row.args+" --keeper KEEPER")
	after := l.logSize("alice")
	var ok bool
	switch {
	case refusal == "":
		addsNothing := slices.Contains([]string{"author ci-key", "author reader-key", "unshare"}, row.command)
		ok = code == 0 && l.logSize("server") == after && (after != before || addsNothing)
	case row.changesKeys():
		ok = code == 3 && after != before
	default:
		ok = code == 1 && after == before && strings.Contains(stderr, refusal)
	}
	if !ok {
		l.t.Errorf("%v: exit code %d, and %s entries after %s: %s", row, code, after, before, stderr)
	}
}

func TestEverySigningCommandWithKeeper(t *testing.T) {
	t.Parallel()
	for _, command := range commandsThat(t, signingMode.takesKeeper) {
		if !slices.ContainsFunc(signingRows(), func(r signingRow) bool { return r.command == command }) {
			t.Errorf("%s has no row", command)
		}
	}
	for state, c := range map[string]struct {
		enter          func(*signingLab)
		uploads, other string // the refusals
	}{
		"healthy": {func(*signingLab) {}, "", ""},
		"full":    {func(l *signingLab) { l.stopKeeper(); l.startKeeper("--storage-quota=1kB") }, "the keeper is full", ""},
		"paused":  {func(l *signingLab) { l.await("server", "limits --pause=1h", "") }, "is paused", ""},
		"absent":  {func(l *signingLab) { l.stopKeeper() }, "does not answer", "does not answer"},
	} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			l := newSigningLab(t)
			c.enter(l)
			var dialing sync.WaitGroup
			for _, row := range signingRows() {
				switch {
				case c.other != "" && !row.changesKeys():
					dialing.Go(func() { l.checkRow(row, c.other) })
				case row.uploads:
					l.checkRow(row, c.uploads)
				default:
					dialing.Wait()
					l.checkRow(row, c.other)
				}
			}
		})
	}
}
