package authorlog

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// A fakeKeeper is the registry of one author, and the claims that lead to it.
type fakeKeeper struct {
	registrykeeper.Registries
	author *authortest.Author

	mu       sync.Mutex
	log      api.KeptImage
	isDown   bool
	requests map[string]int
}

func (k *fakeKeeper) release(t *testing.T, tag string) {
	t.Helper()
	leaves := func(from, to uint64) ([][]byte, error) { return k.author.Ledger.Leaves(k.author.ID, from, to) }
	img, _, err := registrykeeper.LogImage(registrykeeper.LogContent{Head: k.author.Release(t, tag, authortest.FakeInfohash), Leaves: leaves}, nil)
	if err != nil {
		t.Fatal(err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.log = img
}

func (k *fakeKeeper) answer(request string) (api.KeptImage, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.requests[request]++
	if k.isDown {
		return api.KeptImage{}, api.ErrRegistryUnreachable
	}
	return k.log, nil
}

func (k *fakeKeeper) HeadOrStatus(context.Context, upstream.Ref) (digest.Digest, error) {
	log, err := k.answer("HEAD")
	return digest.FromBytes(log.Manifest), err
}

func (k *fakeKeeper) Manifest(context.Context, upstream.Ref) (image.Descriptor, []byte, error) {
	log, err := k.answer("manifest")
	return image.Descriptor{}, log.Manifest, err
}

func (k *fakeKeeper) Document(_ context.Context, _ upstream.Ref, d digest.Digest, _ int64) ([]byte, error) {
	log, err := k.answer("blob")
	for _, b := range log.Blobs {
		if b.Digest == d {
			return b.Data, nil
		}
	}
	return nil, err
}

func (k *fakeKeeper) KeeperOf(ledger.AuthorID) (string, bool)            { return "hub.example/alice", true }
func (k *fakeKeeper) CheckKeeper(context.Context, ledger.AuthorID) error { return nil }
func (k *fakeKeeper) KeptLog(string) registrykeeper.Contact              { return registrykeeper.Contact{} }
func (k *fakeKeeper) SetKeptLog(string, registrykeeper.Contact)          {}
func (k *fakeKeeper) WithKeepers() []ledger.AuthorID                     { return []ledger.AuthorID{k.author.ID} }

func TestKeeperIsPolledHourlyWhileInUse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k := &fakeKeeper{author: authortest.NewAuthor(t), requests: map[string]int{}}
		k.release(t, "1")
		keepers := registrykeeper.New(registrykeeper.Deps{
			Client:     registrykeeper.Client{Registries: k},
			Names:      k,
			IsConfined: func(ledger.AuthorID) bool { return false },
		})
		x := open(t, authortest.OpenStores(t), fixtureConfig{Keepers: keepers, Quota: quota.Config{WorkBits: -1}})
		authortest.ImportLog(t, x.Ledger, k.author) // the search index does not run in virtual time
		ctx, stop := context.WithCancel(t.Context())
		var polling sync.WaitGroup
		defer polling.Wait()
		defer stop()
		polling.Go(func() { x.Syncer.pollKeepersLoop(ctx) })
		after := func(what string, d time.Duration, want map[string]int) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			k.mu.Lock()
			defer k.mu.Unlock()
			if diff := cmp.Diff(want, k.requests); diff != "" {
				t.Errorf("%s: requests (-want +got):\n%s", what, diff)
			}
			clear(k.requests)
		}

		after("a stranger", 2*time.Hour, map[string]int{})
		x.Syncer.AskKeeper(ctx, Target{Author: k.author.ID})
		x.Quotas.Touch(k.author.ID, true)
		after("the first fetch", 0, map[string]int{"manifest": 1, "blob": 1})
		after("an unchanged log", 10*time.Hour, map[string]int{"HEAD": 10})

		k.mu.Lock()
		k.isDown = true
		k.mu.Unlock()
		after("an outage", time.Hour, map[string]int{"HEAD": 5}) // the first is due after 38 minutes
	})
}
