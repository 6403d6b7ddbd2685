package retention

import (
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// factsOf parses a log and rules. A release is REPO:TAG=IMAGE with a one-letter image, and the tag @a is the signature
// of image a. Image A is a platform of a. Suffixes: ? missing, ! revoked, - removed, p pinned, l lent.
func factsOf(log, rules string, keep int) wantedFacts {
	marks, parents := map[metainfo.Infohash]string{}, map[digest.Digest][]digest.Digest{}
	f := wantedFacts{
		lendable:   1,
		isHere:     func(r release, _ platforms) bool { return !strings.ContainsAny(marks[r.infohash], "?-") },
		isRemoved:  func(r release) bool { return marks[r.infohash] == "-" },
		isLost:     func(release) bool { return false },
		imagesWith: func(d digest.Digest) []digest.Digest { return parents[d] },
		blobsOf: func(r release) []digest.Digest {
			return []digest.Digest{digest.FromString(strings.ToUpper(string(r.infohash[:1])))}
		},
	}
	for entry := range strings.FieldsSeq(log) {
		name, img, _ := strings.Cut(entry, "=")
		r := release{digest: digest.FromString(img[:1]), infohash: metainfo.Infohash{img[0]}, size: 1}
		r.repo, r.tag = splitName(name)
		marks[r.infohash], r.revoked = img[1:], img[1:] == "!"
		f.releases = append(f.releases, r)
		parents[f.blobsOf(r)[0]] = []digest.Digest{r.digest}
		switch img[1:] {
		case "p":
			f.named = append(f.named, wantedImage{release: r, pin: &pinRecord{}})
		case "l":
			f.named = append(f.named, wantedImage{release: r, isLent: true})
		}
	}
	for rule := range strings.FieldsSeq(rules) {
		f.rules = append(f.rules, followRule{key: "alice/" + rule, keep: keep})
	}
	return f
}

func splitName(name string) (repo, tag string) {
	repo, tag, _ = strings.Cut(name, ":")
	if subject, ok := strings.CutPrefix(tag, "@"); ok {
		tag = image.ReferrersTag(digest.FromString(subject)) + ".sig"
	}
	return repo, tag
}

func TestWantedImages(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		log, rules string
		keep       int
		want       string
	}{
		"no release yet":          {"", "*", 0, ""},
		"author":                  {"app:1=a app:2=b? db:1=c", "*", 0, "abc"},
		"repository":              {"app:1=a app:2=b db:1=c", "app:*", 0, "ab"},
		"newest":                  {"app:2=a app:1=b app:@a=c", "app", 0, "b"},
		"tag patterns":            {"app:v1=a app:v2=b app:pr-1=c app:pr-2=d app:latest=e", "app:v* *:pr-*", 1, "bd"},
		"inner wildcard":          {"app:1-rc1=a app:1=b app:@b=c", "app:*-*", 0, "a"},
		"one tag":                 {"app:1=a app:2=b", "app:1", 0, "a"},
		"moved tag":               {"app:1=a app:1=b", "*", 0, "b"},
		"moving tag":              {"app:1=a app:1=b app:1=c! app:1=d? app:1=e?", "*", 0, "be"},
		"revoked":                 {"app:1=a app:1=b! app:@b=c", "*", 0, ""},
		"removed":                 {"app:1=a app:1=b-", "* app", 0, ""},
		"limit":                   {"app:latest=a app:3=b app:2=c app:1=d db:1=e", "*", 2, "acde"},
		"latest is extra":         {"app:1=a app:latest=b", "*", 1, "ab"},
		"released again":          {"app:1=a app:2=b app:1=c", "*", 1, "c"},
		"signatures are extra":    {"app:1=a app:2=b app:@a=c app:@b=d", "*", 1, "bd"},
		"dead tags displace none": {"app:1=a app:2=b app:3=c? app:4=d?", "*", 1, "bd"},
		"nested referrers":        {"app:1=ap app:@A=b app:@b=c? app:@x=d", "", 0, "abc"},
		"only signatures":         {"app:1=a! sigs:@a=b sigs:@x=c? app:@y=d", "sigs:sha256-*", 0, "c"},
		"moving signature":        {"app:1=ap app:@a=b app:@a=c?", "", 0, "abc"},
		"cycle":                   {"app:1=ap app:@a=b app:@b=a", "", 0, "ab"},
		"lent space":              {"app:1=al app:@a=b? app:@b=c?", "", 0, "ab"},
	} {
		var got []string
		for _, w := range wantedImages(factsOf(tt.log, tt.rules, tt.keep)) {
			got = append(got, string(w.infohash[:1]))
		}
		expect(t, name, strings.Join(compacted(got), ""), tt.want)
	}
}

func TestForecast(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		log, rules string
		keep       int
		next       string
		isKept     bool
		displaced  string
	}{
		"first release":                 {"", "*", 0, "app:1", true, ""},
		"other repository":              {"app:1=a", "app:*", 1, "db:1", false, ""},
		"limit":                         {"app:1=a app:@a=b app:2=c", "*", 2, "app:3", true, "app:1"},
		"same tag":                      {"app:1=a app:2=b", "*", 2, "app:1", true, ""},
		"newest":                        {"app:1=a", "app", 0, "app:2", true, "app:1"},
		"pinned too":                    {"app:1=ap", "*", 1, "app:2", true, ""},
		"signature":                     {"app:1=a", "*", 1, "app:@a", true, ""},
		"signature of a replaced image": {"app:1=a app:1=b", "*", 0, "app:@a", true, ""},
		"signature before its image":    {"app:1=a", "app:*", 0, "app:@x", false, ""},
		"repository of signatures":      {"app:1=a", "sigs:sha256-*", 0, "sigs:@x", true, ""},
		"before the first release":      {"app:1=a", "*", 0, "new:@x", false, ""},
		"the same with a tag pattern":   {"app:v1=a", "app:v*", 0, "app:@x", false, ""},
		"the same with a limit":         {"app:1=a", "*", 1, "app:@x", false, ""},
		"signature of an old tag":       {"app:1=a app:2=b", "*", 1, "app:@a", false, ""},
	} {
		f := factsOf(tt.log, tt.rules, tt.keep)
		repo, tag := splitName(tt.next)
		isKept, displaced := forecast(f, repo+":"+tag)
		expect(t, name+": kept", isKept, tt.isKept)
		expect(t, name+": displaced", strings.Join(displaced, " "), tt.displaced)
		f.rules[0].platforms = platforms{"linux/arm64"}
		isKept, _ = forecast(f, repo+":"+tag)
		expect(t, name+": kept by a rule for one platform", isKept, false)
	}
}

func TestForecastOfSeveralNames(t *testing.T) {
	t.Parallel()
	isKept, displaced := forecast(factsOf("app:1=a app:2=b", "*", 2), "app:3.0", "app:3", "app:latest")
	expect(t, "kept", isKept, true)
	expect(t, "displaced", strings.Join(displaced, " "), "app:1 app:2")
}

func TestReplacedImages(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		log, rules string
		keep       int
		want       string
	}{
		"oldest first":       {"app:1=a db:1=b app:1=c db:1=d app:1=e", "*", 0, "abc"},
		"released again":     {"app:1=a app:1=b app:1=a app:1=c", "*", 0, "ba"},
		"with its signature": {"app:1=a app:1=b app:1=c app:@a=d app:@a=e", "*", 0, "aeb"},
		"no subject":         {"app:1=a app:1=b app:@A=c app:@x=d app:@y=e?", "*", 0, "ac"},
		"still has a tag":    {"app:1=a app:2=a app:1=b", "*", 0, ""},
		"revoked":            {"app:1=a! app:1=b app:1=c!", "*", 0, "b"},
		"never here":         {"app:1=a? app:1=b", "*", 0, ""},
		"limit":              {"app:1=a app:1=b", "*", 5, ""},
		"no pattern matches": {"app:1=a app:1=b", "app app:1 app:v*", 0, ""},
	} {
		f, got := factsOf(tt.log, tt.rules, tt.keep), ""
		for _, w := range replacedImages(f, wantedImages(f)) {
			got += string(w.infohash[:1])
		}
		expect(t, name, got, tt.want)
	}
}
