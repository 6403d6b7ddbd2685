package released_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/testnet/released"
)

// expected is what a newer program must answer from the data of a release: a is the
// author's own directory, b one that fetched from it.
type expected struct {
	Author  string            // of a
	Other   string            // the author of b
	A, B    map[string]string // digests by the name to pull
	Revoked map[string]string // in a
	Magnets map[string]string // the beginnings of links, by digest

	Shared  map[string]string // in a, digests by name
	Readmes map[string]string // in a, their digests by the name of the image
	Journal struct {          // in a
		Container string
		Entries   int
	}
	Trusted, Rules, Pinned []string                          // in b
	Backup                 struct{ File, Passphrase string } // of a, without images

	Talk    struct{ Thread, Question, Answer string } // in a and b
	Sealed  sealedDocument
	Blocked map[string][]string // names of images, by data directory
	Private privateNetwork

	Cache registryCache
}

// readExpected reads the expected.json in dir.
func readExpected[T any](t testing.TB, dir string) (want T) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(readFile(t, filepath.Join(dir, "expected.json"))))
	d.DisallowUnknownFields() // an unknown field would be a promise that nothing checks
	if err := d.Decode(&want); err != nil {
		t.Fatal(err)
	}
	return want
}

// Data of every release opens whole, and once more after this program had it.
func TestReleasedData(t *testing.T) {
	t.Parallel()
	releases, err := filepath.Glob("testdata/*/expected.json")
	if err != nil || len(releases) == 0 {
		t.Fatalf("no data of any release: %v", err)
	}
	for _, file := range releases {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) {
			t.Parallel()
			want := readExpected[expected](t, filepath.Dir(file))
			dir := released.Unpack(t, filepath.Dir(file))
			for home, images := range map[string]map[string]string{"a": want.A, "b": want.B} {
				for range 2 {
					n := start(t, filepath.Join(dir, home))
					c := api.NewTCPClient(n.Addresses().API, n.token)
					for name, digest := range images {
						checkPull(t, n, name, digest)
						checkRelease(t, c, name, digest, want.Magnets[digest])
					}
					if home == "a" {
						checkAuthor(t, c, want.Author)
						checkSaid(t, n, c, want)
						checkJournal(t, c, want)
					} else {
						checkTrust(t, c, want)
						if want.Other != "" {
							checkAuthor(t, c, want.Other)
						}
					}
					checkTalk(t, c, want)
					checkBlocked(t, n, c, want.Blocked[home])
					if home == want.Sealed.Reader {
						checkSealed(t, c, want.Sealed)
					}
					_ = c.Close()
					n.stop()
				}
			}
			if want.Backup.File != "" {
				checkBackup(t, dir, want)
			}
			if want.Cache.ClientLogin.Repo != "" { // TestReleasedCacheInOutage checks the other caches
				checkCache(t, filepath.Dir(file), want.Cache)
			}
			if want.Private.Network != "" {
				for range 2 {
					checkPrivate(t, dir, want)
				}
			}
		})
	}
}

func checkAuthor(t *testing.T, c *api.Client, author string) {
	t.Helper()
	s, err := c.Status(t.Context())
	if err != nil || s.Author != author {
		t.Errorf("the data belongs to %s, %v, want %s", s.Author, err, author)
	}
	a, err := c.Author(t.Context(), "me")
	if err != nil || !a.CanSign || a.Frozen != "" {
		t.Errorf("the node no longer speaks for its author: %+v, %v", a, err)
	}
}

// checkSaid wants everything else that the author's log says.
func checkSaid(t *testing.T, n *running, c *api.Client, want expected) {
	t.Helper()
	for name, digest := range want.Revoked {
		checkRevoked(t, n, c, name, digest)
	}
	shares, err := c.Shares(t.Context())
	if err != nil || len(shares) != len(want.Shared) {
		t.Errorf("shared are %+v, %v, want %v", shares, err, want.Shared)
	}
	for _, s := range shares {
		if want.Shared[s.Name] != s.Digest {
			t.Errorf("%s is shared as %s, want %s", s.Name, s.Digest, want.Shared[s.Name])
		}
	}
	for name, digest := range want.Readmes {
		r, err := c.Readme(t.Context(), name)
		if got := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(r.Text))); err != nil || got != digest || r.Author != want.Author {
			t.Errorf("the README of %s is %+v, %v, want %s", name, r, err, digest)
		}
	}
}

func checkJournal(t *testing.T, c *api.Client, want expected) {
	t.Helper()
	if want.Journal.Entries == 0 {
		return
	}
	p, err := c.JournalEntries(t.Context(), api.JournalRequest{Container: want.Journal.Container})
	if err != nil || len(p.Entries) != want.Journal.Entries {
		t.Errorf("the journal has %d entries of %s, %v, want %d", len(p.Entries), want.Journal.Container, err, want.Journal.Entries)
	}
	v, err := c.VerifyJournal(t.Context())
	if err != nil || len(v.Faults) > 0 || len(v.Lost) > 0 {
		t.Errorf("verifying the journal: %+v, %v", v, err)
	}
}

// checkTrust wants whom and what the user of b chose.
func checkTrust(t *testing.T, c *api.Client, want expected) {
	t.Helper()
	aliases, err := c.Aliases(t.Context())
	if err != nil || len(aliases) != 1 || aliases[0].Author != want.Author {
		t.Errorf("the aliases are %v, %v, want one for %s", aliases, err, want.Author)
	}
	trust, err := c.Trusted(t.Context())
	if err != nil || trust.Problem != "" {
		t.Errorf("reading whom the user trusts: %+v, %v", trust, err)
	}
	pins, err := c.Pins(t.Context())
	if err != nil {
		t.Error(err)
	}
	var people, rules, pinned []string
	for _, p := range trust.People {
		people = append(people, p.Name)
	}
	for _, r := range trust.Rules {
		rules = append(rules, r.Images)
	}
	for _, p := range pins.Pins {
		pinned = append(pinned, p.Ref)
	}
	if !slices.Equal(people, want.Trusted) || !slices.Equal(rules, want.Rules) || !slices.Equal(pinned, want.Pinned) {
		t.Errorf("trusted are %q, with rules for %q and pins of %q, want %q, %q and %q", people, rules, pinned, want.Trusted, want.Rules, want.Pinned)
	}
}

// checkBackup restores the backup of a, and wants its author's releases.
func checkBackup(t *testing.T, dir string, want expected) {
	t.Helper()
	f, err := os.Open(filepath.Join(dir, want.Backup.File))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	archive, err := backup.Unseal(f, want.Backup.Passphrase)
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(dir, "restored")
	if _, err := datadir.Restore(t.Context(), archive, home, true, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	n := start(t, home)
	c := api.NewTCPClient(n.Addresses().API, n.token)
	defer c.Close()
	checkAuthor(t, c, want.Author)
	for name, digest := range want.A {
		s, err := c.Show(t.Context(), name)
		if err != nil || s.Digest != digest || !strings.HasPrefix(s.Magnet, want.Magnets[digest]) {
			t.Errorf("%s is restored as %+v, %v, want %s", name, s, err, digest)
		}
	}
}

// checkPull pulls an image as docker does, and hashes all of it.
func checkPull(t *testing.T, n *running, name, digest string) {
	t.Helper()
	repo, tag, _ := strings.Cut(name, ":")
	manifest := pullOne(t, n, repo+"/manifests/"+tag, digest)
	var m struct {
		Config, Subject struct{ Digest string }
		Layers          []struct{ Digest string }
	}
	if err := json.Unmarshal(manifest, &m); err != nil || len(m.Layers) == 0 {
		t.Errorf("%s has no layers: %v in %s", name, err, manifest)
	}
	pullOne(t, n, repo+"/blobs/"+m.Config.Digest, m.Config.Digest)
	for _, l := range m.Layers {
		pullOne(t, n, repo+"/blobs/"+l.Digest, l.Digest)
	}
}

func pullOne(t *testing.T, n *running, path, digest string) []byte {
	t.Helper()
	status, b := n.ask(t, http.MethodGet, "/v2/"+path, "")
	if got := fmt.Sprintf("sha256:%x", sha256.Sum256(b)); status != http.StatusOK || got != digest {
		t.Errorf("%s: status %d, %s, want %s", path, status, got, digest)
	}
	return b
}

// checkRelease wants a release to be accepted, and to be found by its link. What was
// pushed and never published has neither.
func checkRelease(t *testing.T, c *api.Client, name, digest, magnet string) {
	t.Helper()
	if strings.HasPrefix(name, "plain/") {
		return
	}
	v, err := c.Verify(t.Context(), name, nil)
	if err != nil || !v.Verdict.Accepted || v.Digest != digest {
		t.Errorf("verifying %s: %+v, %v, want %s", name, v, err, digest)
	}
	s, err := c.Show(t.Context(), name)
	if err != nil || magnet == "" || !strings.HasPrefix(s.Magnet, magnet) {
		t.Errorf("the link of %s is %s, %v, want %s", name, s.Magnet, err, magnet)
	}
	f, err := c.Fetch(t.Context(), api.FetchRequest{Target: magnet}, nil)
	if err != nil || f.Digest != digest || f.BytesFromPeers != 0 {
		t.Errorf("fetching %s: %+v, %v, want %s from the disk", magnet, f, err, digest)
	}
}

func checkRevoked(t *testing.T, n *running, c *api.Client, name, digest string) {
	t.Helper()
	repo, tag, _ := strings.Cut(name, ":")
	if status, b := n.ask(t, http.MethodGet, "/v2/"+repo+"/manifests/"+tag, ""); status != http.StatusForbidden {
		t.Errorf("%s was revoked, and is answered with status %d: %s", name, status, b)
	}
	s, err := c.Show(t.Context(), name)
	if err != nil || s.Revoked == "" || s.Digest != digest {
		t.Errorf("showing %s: %+v, %v, want %s and that it is revoked", name, s, err, digest)
	}
}
