package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// strangersNetwork also names the cached data. Change its number when you change what is generated.
	strangersNetwork = "bench-strangers-1"
	strangerRepos    = 5
	strangerTags     = 20 // in each repository
	strangerReleases = strangerRepos * strangerTags
	strangerWorkBits = 16 // the least that a default node accepts
)

// Words for names and descriptions, the most popular first.
var (
	productWords = strings.Fields(`nginx postgres redis python node alpine ubuntu mysql golang debian php java mongo
		grafana prometheus traefik rabbitmq kafka elasticsearch jenkins caddy haproxy mariadb ruby rust wordpress
		keycloak minio vault consul etcd memcached tomcat spark airflow jupyter pytorch ffmpeg terraform ansible`)
	roleWords = strings.Fields(`server api worker web proxy exporter operator builder backup agent cli gateway runner
		scheduler migrations frontend sidecar dashboard controller tools`)
	qualityWords = strings.Fields(`Minimal Hardened Rootless Lightweight Patched Static Nightly Custom Portable Tuned`)
	purposeWords = strings.Fields(`production Kubernetes development CI testing staging monitoring analytics research`)
)

// A stranger is a generated author. Its keys and releases are functions of its number.
type stranger int

// project returns a pronounceable word that no other stranger has.
func (s stranger) project() string {
	const consonants, vowels = "bdfgklmnprstvz", "aeiou"
	var word []byte
	n := int(s) * 7919 // a prime, to scatter neighbours
	for range 4 {
		word = append(word, consonants[n%len(consonants)], vowels[n/len(consonants)%len(vowels)])
		n /= len(consonants) * len(vowels)
	}
	return string(word)
}

// releases returns the stranger's releases, oldest first. Two repositories are named after its project, and the others
// after well-known products.
func (s stranger) releases() []ledger.Release {
	random := rand.New(rand.NewPCG(uint64(s), 0))
	pick := func(words []string) string { return words[rand.NewZipf(random, 1.1, 4, uint64(len(words)-1)).Uint64()] }
	repos := []string{s.project(), s.project() + "-" + pick(roleWords), pick(productWords)}
	for len(repos) < strangerRepos {
		if repo := pick(productWords) + "-" + pick(roleWords); !slices.Contains(repos, repo) {
			repos = append(repos, repo)
		}
	}
	all := make([]ledger.Release, strangerReleases)
	for i, repo := range repos {
		description := fmt.Sprintf("%s %s image for %s", pick(qualityWords), repo, pick(purposeWords))
		major := random.IntN(12)
		for tag := range strangerTags {
			at := tag*strangerRepos + i
			all[at] = ledgertest.Release(repo, fmt.Sprintf("%d.%d.%d", major, tag/4, tag%4), int(s)*len(all)+at)
			all[at].Description = description
		}
	}
	return all
}

// writeLog signs and stores the stranger's log, unless l already has it.
func (s stranger) writeLog(ctx context.Context, l *ledger.Ledger) (err error) {
	key := ledgertest.Key(uint64(s) + 1)
	in := ledger.Inception{Network: l.Network(), Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}
	if in.Work, err = in.Mine(ctx, strangerWorkBits); err != nil {
		return err
	}
	author, err := l.Incept(ctx, in, key)
	if err != nil {
		return err
	}
	if head, err := l.Head(author); err != nil || head.Size > 1 {
		return err
	}
	var drafts []ledger.Draft
	for _, release := range s.releases() {
		drafts = append(drafts, ledger.Draft{Statement: &release, Keys: []ledger.Key{key}})
	}
	_, err = l.AppendAll(ctx, author, drafts)
	return err
}

// createStrangersDB creates a node's database with the logs of n strangers, unless dir exists. It resumes an
// interrupted call.
func createStrangersDB(ctx context.Context, dir string, n int) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	part := dir + ".part"
	st, err := store.OpenSmall(part, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	if err := errors.Join(writeStrangers(ctx, ledger.New(st.Ledgers(), strangersNetwork), n), st.Close()); err != nil {
		return err
	}
	return os.Rename(part, dir)
}

// writeStrangers adds those of the first n strangers' logs that l lacks.
func writeStrangers(ctx context.Context, l *ledger.Ledger, n int) error {
	begun, err := l.Heads("", n)
	if err != nil {
		return err
	}
	for i := max(0, len(begun)-1); i < n; i++ { // the last log may lack its releases
		if err := stranger(i).writeLog(ctx, l); err != nil {
			return fmt.Errorf("writing log %d of %d: %w", i+1, n, err)
		}
	}
	return nil
}
