package overview

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const postgres = "docker.io/library/postgres:17"

var (
	now        = time.Date(2026, 12, 21, 13, 30, 0, 0, time.UTC)
	earlier    = now.Add(-time.Hour)
	one, other = digest.FromString("one"), digest.FromString("other")
)

var namer = imageNamer{
	globalName: strings.NewReplacer("alice/", "bafkalice/", "unknown/app:1", "").Replace,
	cachedTag: func(ref upstream.Ref) (pulled.TagRecord, bool) {
		return pulled.TagRecord{Root: image.Descriptor{Digest: other}}, ref.Tag == "moved"
	},
}

func TestUsedImages(t *testing.T) {
	t.Parallel()
	type recent = []transfers.RecentImage
	pull := func(name string, at time.Time) transfers.RecentImage {
		return transfers.RecentImage{Name: name, Digest: one, At: at}
	}
	byDigest, byTag := "docker.io/library/postgres@"+one.String(), []usedImage{{Name: postgres, Digest: one, At: now}}
	for name, c := range map[string]struct {
		recent recent
		want   []usedImage
	}{
		"two spellings": {recent{pull(postgres, earlier), pull("index.docker.io/postgres:17", now)}, byTag},
		"tag and digest": {
			recent{pull(postgres, now), pull(byDigest, earlier)},
			[]usedImage{byTag[0], {Name: byDigest, Digest: one, At: earlier}},
		},
		"a moved tag":  {recent{pull("quay.io/a:moved", now)}, []usedImage{{Name: "quay.io/a:moved", Digest: other, At: now}}},
		"published":    {recent{pull("alice/app:1", now)}, []usedImage{{Name: "bafkalice/app:1", Digest: one, At: now}}},
		"a lost alias": {recent{pull("unknown/app:1", now)}, nil},
		"a signature":  {recent{pull("quay.io/a:sha256-"+one.Encoded()+".sig", now)}, nil},
	} {
		if diff := cmp.Diff(c.want, namer.lists(c.recent).Used); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
	var many recent
	for i := range 2 * maxUsed {
		many = append(many, pull(fmt.Sprintf("quay.io/app%d:1", i), now))
	}
	if got := len(namer.lists(many).Used); got != maxUsed {
		t.Errorf("a report has %d images, want %d", got, maxUsed)
	}
}

func TestImagesAtRisk(t *testing.T) {
	t.Parallel()
	type holders = []api.CacheHolder
	has := func(name string, platforms ...string) api.CacheHolder {
		return api.CacheHolder{Name: name, Platforms: platforms}
	}
	const rare = "plan9/386"
	for name, c := range map[string]struct {
		holders holders
		hasSite bool
		want    string
	}{
		"no holder":         {nil, true, "[]"},
		"one holder":        {holders{has("a", ownPlatform)}, true, "[a]"},
		"two holders":       {holders{has("a", ownPlatform), has("b", ownPlatform)}, true, ""},
		"a scarce platform": {holders{has("a", ownPlatform), has("b", ownPlatform, rare)}, true, rare + "[b]"},
		"a platform twice":  {holders{has("a", rare, rare)}, true, rare + "[a]"},
		"an artifact":       {holders{has("a"), has("b")}, true, ""},
		"alone, held":       {holders{has("a", ownPlatform)}, false, ""},
		"alone, evicted":    {nil, false, "[]"},
	} {
		got := ""
		for _, img := range imagesAtRisk([]usedImage{{Name: postgres, Digest: one, At: now}}, listing.Holders{Of: []holders{c.holders}}, c.hasSite) {
			got += fmt.Sprint(img.Platform, img.Holders)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCountPulls(t *testing.T) {
	t.Parallel()
	done := api.PullRecord{Name: postgres, Digest: one.String(), State: api.PullDone, Started: now}
	short, failed, old, own := done, done, done, done
	short.Name, failed.State = "docker.io/postgres:17", api.PullFailed
	old.Started, own.Client = earlier, transfers.SelfClient
	got := namer.countPulls([]api.PullRecord{done, short, failed, old, own}, now)
	if diff := cmp.Diff(map[string]int64{postgres: 2}, got); diff != "" {
		t.Error(diff)
	}
}

// Two members hold their platform. A third, of another kind, has evicted the image.
func TestEvictedPlatformIsAtRisk(t *testing.T) {
	t.Parallel()
	const rare = "plan9/386"
	sum := newSummary(now)
	sum.add("a", report{Platform: ownPlatform, nameLists: nameLists{Used: []usedImage{{Name: postgres, Digest: one, At: now}}}})
	sum.add("c", report{Platform: rare, nameLists: nameLists{Used: []usedImage{{Name: postgres, Digest: one, At: earlier}}}})
	own := []string{ownPlatform}
	of := [][]api.CacheHolder{{{Name: "a", Platforms: own}, {Name: "b", Platforms: own}}}
	for builtFor, want := range map[string]string{rare: rare + "[]", "plan9/arm": ""} {
		holders, got := listing.Holders{Of: of, Offered: map[int][]string{0: {ownPlatform, builtFor}}}, ""
		for _, img := range imagesAtRisk(sum.used, holders, true) {
			got += fmt.Sprint(img.Platform, img.Holders)
		}
		if got != want {
			t.Errorf("built for %s: got %q, want %q", builtFor, got, want)
		}
	}
}

func TestPlatformOf(t *testing.T) {
	for arch, want := range map[string]string{"amd64": "linux/amd64", "arm64": "linux/arm64", "arm": "linux/arm/v7"} {
		if got := platformOf(arch); got != want {
			t.Errorf("platformOf(%s) = %s, want %s", arch, got, want)
		}
	}
}

// imagesAtRisk judges images that no member has an objection to.
func imagesAtRisk(used []usedImage, holders listing.Holders, hasSite bool) (all []api.ImageAtRisk) {
	for i, u := range used {
		if img := (evidence{u, holders.Of[i], holders.Offered[i], nil, hasSite}).judge(); img.Reason != "" {
			all = append(all, img)
		}
	}
	return all
}

func TestObstacles(t *testing.T) {
	t.Parallel()
	whole := tags.Whole{ownPlatform}
	of := func(o tags.Outlook) outlook { return outlook{Outlook: o} }
	public, waived := of(tags.Outlook{ToMembers: whole}), of(tags.Outlook{ToMembers: whole, Waived: true})
	own, unsigned := of(tags.Outlook{ToClients: whole, Obstacle: tags.NeedsLogin}), outlook{HasRule: true, Unsigned: true}
	for name, c := range map[string]struct {
		outlooks []outlook
		want     string
	}{
		"public":               {[]outlook{public, public, {}}, ""},
		"waived":               {[]outlook{waived, waived, {}}, ""},
		"waived by one":        {[]outlook{waived, own, {}}, "only one member"},
		"logins for nobody":    {[]outlook{waived, waived, of(tags.Outlook{NoWaivers: true})}, "it needs a login"},
		"all have their own":   {[]outlook{own, own}, ""},
		"one has not":          {[]outlook{own, own, {}}, "it needs a login"},
		"one was refused":      {[]outlook{public, public, of(tags.Outlook{Obstacle: tags.Refused})}, "the registry has refused"},
		"no signatures":        {[]outlook{public, public, unsigned}, "the cached signatures"},
		"another's signatures": {[]outlook{public, public, unsigned, {HasRule: true}}, ""},
	} {
		holders := []api.CacheHolder{{Name: "a", Platforms: whole}, {Name: "b", Platforms: whole}}
		got := evidence{usedImage{Name: postgres, Digest: one}, holders, nil, c.outlooks, true}.judge()
		if !strings.HasPrefix(got.Reason, c.want) || (got.Fix == "") != (c.want == "") {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
