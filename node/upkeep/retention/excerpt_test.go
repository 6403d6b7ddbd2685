package retention

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func excerptOf(f wantedFacts, fill func(*excerpt)) (wantedFacts, map[digest.Digest]bool) {
	log := newReleaseIndex()
	log.update(f.releases[:len(f.releases)/2])
	log.update(f.releases)
	e := newExcerpt(log, f)
	fill(e)
	f.releases = e.releases()
	return f, e.images
}

type randomLog struct{ *rand.Rand }

func (r randomLog) oneOf(list string) string {
	all := strings.Split(list, ",")
	return all[r.IntN(len(all))]
}

func (r randomLog) image() string { return string(rune('a' + r.IntN(16))) }

func (r randomLog) name() string {
	if r.IntN(3) == 0 {
		return r.oneOf("app,db,sigs") + ":@" + r.oneOf(r.image()+","+strings.ToUpper(r.image()))
	}
	return r.oneOf("app,app,db") + ":" + r.oneOf("latest,1,2,3,4,v1,v2,v3")
}

func (r randomLog) facts() wantedFacts {
	var log string
	for range 1 + r.IntN(40) {
		log += " " + r.name() + "=" + r.image() + r.oneOf(",,,,,,,,,,,?,?,?,!,!,-,p,l")
	}
	f := factsOf(log, "", 0)
	for range 1 + r.IntN(3) {
		rule := followRule{key: "alice/" + r.oneOf("*,*,app:*,sigs:*,sigs:sha256-*,*:v*,app:v*,app,app:1")}
		if rule.isPattern() {
			rule.keep = r.IntN(2) * (1 + r.IntN(3))
		}
		if r.IntN(6) == 0 {
			rule.platforms = platforms{"linux/arm64"}
		}
		if !slices.ContainsFunc(f.rules, func(other followRule) bool { return other.key == rule.key }) {
			f.rules = append(f.rules, rule)
		}
	}
	isHere, partial, lost := f.isHere, r.image()[0], r.image()[0]
	f.isHere = func(r release, p platforms) bool { return isHere(r, p) && (p != nil || r.infohash[0] != partial) }
	f.isLost = func(r release) bool { return r.infohash[0] == lost }
	f.lendable = 100
	return f
}

func describeKept(wanted, replaced []wantedImage) (all []string) {
	for i, w := range slices.Concat(wanted, replaced) {
		all = append(all, fmt.Sprintln(w.infohash[:1], w.name(), w.rule.key, w.isLent, w.isReferrer, i < len(wanted)))
	}
	return compacted(all)
}

func TestExcerptDecidesLikeWholeLog(t *testing.T) {
	t.Parallel()
	seeds := uint64(1000)
	if testenv.Nightly() {
		seeds = 20_000
	}
	for seed := uint64(0); seed < seeds && !t.Failed(); seed++ {
		r := randomLog{rand.New(rand.NewPCG(seed, 0))}
		whole := r.facts()
		var names []string
		for range 1 + r.IntN(3) {
			repo, tag := splitName(r.name())
			names = append(names, repo+":"+tag)
		}
		part, _ := excerptOf(whole, func(e *excerpt) { e.addForecast(names) })
		expect(t, fmt.Sprint("forecast ", seed),
			fmt.Sprint(forecast(part, names...)), fmt.Sprint(forecast(whole, names...)))

		last, before := whole.releases[len(whole.releases)-1], whole
		part, decided := excerptOf(whole, func(e *excerpt) { e.addWithReferrers([]digest.Digest{last.digest}) })
		expect(t, fmt.Sprint("kept ", seed),
			describeKept(keptAmong(part, decided)), describeKept(keptAmong(whole, decided)))
		if last.revoked || !whole.isHere(last, nil) {
			continue // it is no upload
		}
		before.releases = whole.releases[:len(whole.releases)-1]
		for _, w := range wantedImages(before) {
			decided[w.digest] = true
		}
		for _, w := range wantedImages(whole) {
			expect(t, fmt.Sprint("protected ", seed, " ", w.name()), decided[w.digest], true)
		}
	}
}

func TestExcerptDoesNotGrow(t *testing.T) {
	t.Parallel()
	size := func(images, keep int) int {
		f := factsOf("", "*", keep)
		var d digest.Digest
		for i := range images {
			d = digest.FromString(fmt.Sprint(i))
			f.releases = append(f.releases,
				release{repo: "app", tag: fmt.Sprint(i), digest: d},
				release{repo: "app", tag: "latest", digest: d},
				release{repo: "app", tag: image.ReferrersTag(d), digest: digest.FromString(d.String())})
		}
		part, _ := excerptOf(f, func(e *excerpt) {
			e.addForecast([]string{"app:new", "app:latest", "app:" + image.ReferrersTag(d)})
			e.addWithReferrers([]digest.Digest{d})
		})
		return len(part.releases)
	}
	expect(t, "without a limit", size(1000, 0), size(10, 0))
	expect(t, "with a limit", size(1000, 3), size(10, 3))
}

func TestUploadNeedsNoFullUpdate(t *testing.T) {
	t.Parallel()
	runNode(t, "with a limit", StorageConfig{}, func(t *testing.T, n *testNode) {
		n.add("alice/app:1")
		n.pin(api.PinRequest{Target: "alice/*", Follow: true, Keep: 1})
		n.start(n.keep)
		advance(2 * time.Second)
		upload := func(img *fakeImage) {
			keep := n.pinner.Expect(img.Author, []digest.Digest{img.Digest})
			released := &ledger.Release{Image: ledger.Descriptor{Digest: img.Digest}}
			n.pinner.OnEntries([]*ledger.Entry{{Author: img.Author, Release: released, Statement: released}})
			n.check(keep(t.Context()))
			advance(time.Second)
		}
		state := n.pinner.deps.PinState
		before, img := state.wanted.Load(), n.add("alice/app:2")
		upload(img)
		expect(t, "updated", state.wanted.Load() != before, false)
		expect(t, "protected", state.isKept(img.Infohash), true)
		expect(t, "kept", n.evictAll(), []int{1})

		upload(n.release("alice/app:3"))
		expect(t, "after an upload that was not stored", n.which(n.isSeeded), []int{1, 2})
	})
}

func TestLargeKeeperAddsUploadsToItsCounts(t *testing.T) {
	t.Parallel()
	runNode(t, "all tags", StorageConfig{}, func(t *testing.T, n *testNode) {
		author := n.add("alice/app:1").Author
		n.pin(api.PinRequest{Target: "alice/*", Follow: true})
		counts := func() string {
			kept, err := n.pinner.Kept(t.Context())
			n.check(err)
			_, total := n.pinner.KeptBytes()
			return fmt.Sprint(kept[author], total)
		}
		_, err := n.pinner.updateWanted(t.Context())
		n.check(err)
		large := n.pinner.deps.PinState.wanted.Load()
		large.replaced = make([]wantedImage, maxRefreshed) // they count for no rule
		before := counts()
		for _, name := range []string{"alice/app:2", "alice/app:3"} {
			img := n.add(name)
			n.check(n.pinner.Expect(author, []digest.Digest{img.Digest})(t.Context()))
			counts()
		}
		after := counts()
		expect(t, "updated", n.pinner.deps.PinState.wanted.Load() != large, false)
		expect(t, "changed", after != before, true)
		_, err = n.pinner.updateWanted(t.Context())
		n.check(err)
		expect(t, "after a full update", counts(), after)
	})
}
