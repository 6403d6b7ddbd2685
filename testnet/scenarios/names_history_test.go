//go:build long

package scenarios

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

var nameSeeds = flag.Int("name-seeds", 3, "number of histories of TestNamesAgreeWithModel")

// Two authors publish, move and revoke tags at random. After each step, all nodes answer as the model does.
func TestNamesAgreeWithModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*nameSeeds) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) { newNamesHistory(t, seed+1).run() })
		})
	}
}

type namesHistory struct {
	t        *sim.T
	random   *rand.Rand
	model    namesModel
	net      *testnet.Net
	authors  []*testnet.Node
	ids      []string
	follower *testnet.Node
	images   []*testnet.Layout

	hasThief        bool // a peer serves another history of the first author
	usesJobs        bool
	ciKey           string // makes the next node a job
	jobs, fallbacks int
}

func newNamesHistory(t *sim.T, seed uint64) *namesHistory {
	h := &namesHistory{t: t, random: rand.New(rand.NewPCG(seed, 0)), model: namesModel{isBanned: map[[2]int]bool{}}}
	h.net = testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
		if i == 0 {
			forGuests(cfg, "me/*")
		}
		if h.ciKey != "" {
			cfg.CIKey, cfg.PublishOnly = h.ciKey, &keeper.PublishOnly{MaxLog: 0}
		}
	}).Start().Connect().AwaitPeers(2)
	h.authors, h.follower = h.net.Nodes()[:2], h.net.Node(2)
	for _, n := range h.authors {
		h.ids = append(h.ids, fixture.AuthorID(t, n))
	}
	if seed%2 == 0 { // names must not depend on the search index
		for _, n := range h.net.Nodes() {
			n.Primary().Catalog.SetBacklogThreshold(0)
		}
	}
	for i := range uint64(3) {
		h.images = append(h.images, fixture.TinyImage(i+1).Lay(t))
	}
	h.publish(0, 0, "app:1.0", "app:latest")
	h.settle()
	fixture.SetAlias(t, h.follower, h.authors[0], "alice")
	_, err := fixture.APIOf(h.follower).Pin(t.Context(), api.PinRequest{Target: "alice/*", Follow: true}, nil)
	h.must(err)
	return h
}

func (h *namesHistory) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *namesHistory) digest(image int) string { return h.images[image].Root.Digest.String() }

func (h *namesHistory) pick(all modelReleases) *modelRelease { return all[h.random.IntN(len(all))] }

// settle waits until the running nodes have both logs.
func (h *namesHistory) settle(others ...*testnet.Node) {
	for i, n := range h.authors {
		head, err := n.Primary().Ledger.Head(ledger.AuthorID(h.ids[i]))
		h.must(err)
		if head.Size > 1 {
			fixture.AwaitSameLog(h.t, h.ids[i], head.Size, append(others, h.net.Nodes()[:3]...)...)
		}
	}
	synctest.Wait()
}

func (h *namesHistory) run() {
	for range 8 {
		h.step()
		h.askEverybody()
	}
}

func (h *namesHistory) step() {
	tagged := h.model.current().valid()
	switch n := h.random.IntN(20); {
	case n < 10 || len(tagged) == 0:
		names := []string{"app:1.0", "app:1.1", "app:latest", "app:latest", "tool:latest"}
		h.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		h.publish(h.random.IntN(5)/4, h.random.IntN(len(h.images)), names[:1+h.random.IntN(3)]...)
	case n < 17:
		h.revokeTag(h.pick(tagged))
	case n < 18:
		r := h.pick(tagged)
		h.t.Logf("author %d revokes image %d", r.author, r.image)
		_, err := fixture.APIOf(h.authors[r.author]).Revoke(h.t.Context(), api.RevokeRequest{Target: h.digest(r.image)})
		h.must(err)
		h.model.revokeImage(r.author, r.image)
	default:
		h.forkAndRecover(h.pick(tagged))
	}
}

func (h *namesHistory) send(author, image int, req api.PublishRequest) (api.Published, error) {
	if h.usesJobs && author == 0 {
		return h.publishInJob(image, req)
	}
	return fixture.APIOf(h.authors[author]).Publish(h.t.Context(), req, nil)
}

func (h *namesHistory) publish(author, image int, names ...string) {
	h.t.Logf("author %d publishes image %d as %v", author, image, names)
	req := api.PublishRequest{Source: "oci:" + h.images[image].Dir, As: names[0], AlsoAs: names[1:]}
	got, err := h.send(author, image, req)
	if h.model.isBanned[[2]int{author, image}] {
		if err == nil {
			h.t.Fatal("a revoked digest was published again")
		}
		return
	}
	h.must(err)
	earlier := h.model.by(author).of(image)
	isRevokedName := func(r *modelRelease) bool { return !r.isVoid && len(earlier.namedAs(r).valid()) == 0 }
	if want := slices.ContainsFunc(earlier, isRevokedName); want != (got.RevokedWarning != "") {
		h.t.Errorf("the warning is %q, want one: %t", got.RevokedWarning, want)
	}
	published := []api.PublishedName{{Ref: got.Ref, Magnet: got.Magnet, Entry: got.Entry}}
	if got.Also != nil {
		published = append(published, *got.Also...)
	}
	for _, name := range names {
		p := published[slices.IndexFunc(published, func(p api.PublishedName) bool { return p.Ref == "me/"+name })]
		repo, tag, _ := strings.Cut(name, ":")
		h.model.publish(&modelRelease{author: author, image: image, repo: repo, tag: tag, entry: p.Entry, link: p.Magnet})
	}
}

func (h *namesHistory) revokeTag(r *modelRelease) {
	req := api.RevokeRequest{Target: "me/" + r.name()}
	if h.random.IntN(4) == 0 {
		req.LastValid = h.random.Uint64N(r.entry)
	}
	h.t.Logf("author %d revokes %s after entry %d", r.author, r.name(), req.LastValid)
	got, err := fixture.APIOf(h.authors[r.author]).Revoke(h.t.Context(), req)
	if h.model.cannotSpare(r, req.LastValid) {
		if err == nil {
			h.t.Fatal("revoke has ended a release that it was to spare")
		}
		return
	}
	h.must(err)
	r.revokedBy = got.Entry
	h.model.revokeTag(r, req.LastValid)
	left := h.model.by(r.author).of(r.image).valid()
	a := namesAsker{h, h.authors[r.author]}
	a.wantNames("the tags that revoke names", strings.Fields(strings.ReplaceAll(got.ValidTags, ",", " ")), left.current())
	if (got.ValidDigest != "") != (len(left) > 0) {
		h.t.Errorf("revoke names the digest %q, which has %d valid releases", got.ValidDigest, len(left))
	}
	ended := h.model.namedAs(r).where(func(old *modelRelease) bool {
		return old.entry > req.LastValid && len(h.model.inRepoOf(r).of(old.image).valid()) == 0
	})
	if (got.Ended != "") != (len(ended) > 0) {
		h.t.Errorf("revoke says that %q ends, but %d images do", got.Ended, len(ended))
	}
}

// forkAndRecover lets the author and a thief both move the tag of r. The recovery moves it back.
func (h *namesHistory) forkAndRecover(r *modelRelease) {
	author, id, image := h.authors[r.author], ledger.AuthorID(h.ids[r.author]), (r.image+1)%len(h.images)
	if h.model.isBanned[[2]int{r.author, image}] {
		return
	}
	stolen := author.Steal()
	common := stolen.Size()
	h.publish(r.author, image, r.name())
	lost := h.model.namedAs(r).current()[0]
	h.settle()

	h.t.Log("a thief forks the log")
	forged, thief := stolen.Release(testnet.Invent(r.repo, r.tag)), h.net.Hostile()
	stolen.Serve(thief)
	h.hasThief = h.hasThief || r.author == 0
	thief.Connect(h.follower).Gossip(forged.Encode())
	for _, n := range h.net.Nodes()[:3] {
		awaitStands(h.t, n, id, common)
	}
	lost.isReplaced, lost.isRevoked, lost.isVoid = true, true, true
	synctest.Wait()
	h.askRunningNodes()

	h.t.Log("the author recovers")
	got, err := fixture.APIOf(author).RecoverKeys(h.t.Context(), api.RecoverRequest{})
	h.must(err)
	r.isReplaced = false
	want := api.MovedTag{Ref: "me/" + r.name(), From: h.digest(image), To: h.digest(r.image), Local: true}
	if !slices.Contains(got.MovedBack, want) {
		h.t.Errorf("recover names %+v, want %+v", got.MovedBack, want)
	}
}

func (h *namesHistory) askRunningNodes() {
	namesAsker{h, h.authors[0]}.askAll()
	namesAsker{h, h.follower}.askAll()
	h.askAsGuest()
}

func (h *namesHistory) askEverybody() {
	h.settle()
	h.askRunningNodes()

	// The newcomer has nothing but a link at first.
	newcomer, r := namesAsker{h, h.net.Add()}, h.pick(h.model.modelReleases)
	newcomer.fetch(r.link, h.model.namedAs(r).of(r.image).valid())
	newcomer.n.Connect(h.follower)
	h.settle(newcomer.n)
	newcomer.askAll()
	newcomer.n.Stop()
	if h.t.Failed() {
		h.t.FailNow()
	}
}
