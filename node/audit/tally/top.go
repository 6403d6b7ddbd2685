package tally

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Top returns the highest-ranked images that match req, and the total number of matches.
func (t *Tally) Top(req api.TopRequest) ([]api.RanImage, int) {
	t.countAllRunning()
	t.mu.RLock()
	defer t.mu.RUnlock()
	best := ranking{worst: req.Worst, limit: req.Limit}
	for _, i := range t.list {
		d := i.days()
		if d.Clean+d.Bad == 0 || (req.Worst && d.Bad == 0) || !i.matches(req.Image) {
			continue
		}
		best.add(rankedImage{i, d})
	}
	all := best.sorted()
	running := map[string]int{}
	for _, r := range t.running {
		running[r.imageKey]++
	}
	out := make([]api.RanImage, len(all))
	for n, i := range all {
		out[n] = api.RanImage{
			Name: i.name, Digest: i.digest, Config: i.config, Days: i.Days,
			Ends: maps.Clone(i.ends), Running: running[i.id], Last: i.last.start(),
		}
	}
	return out, best.total
}

type rankedImage struct {
	*image
	runs.Days
}

// ranking collects the top limit images and counts all candidates.
type ranking struct {
	worst bool
	limit int // 0 means no limit
	total int
	top   []rankedImage
}

func (r *ranking) compare(a, b rankedImage) int {
	first, second := cmp.Compare(b.Clean, a.Clean), cmp.Compare(a.Bad, b.Bad)
	if r.worst {
		first, second = cmp.Compare(b.Bad, a.Bad), cmp.Compare(a.Clean, b.Clean)
	}
	switch {
	case first != 0:
		return first
	case second != 0:
		return second
	}
	if byName := strings.Compare(a.name, b.name); byName != 0 {
		return byName
	}
	return strings.Compare(a.id, b.id)
}

func (r *ranking) add(i rankedImage) {
	r.total++
	if r.limit == 0 {
		r.top = append(r.top, i)
		return
	}
	if len(r.top) == r.limit {
		if r.compare(i, r.top[r.limit-1]) > 0 {
			return
		}
		r.top = r.top[:r.limit-1]
	}
	at, _ := slices.BinarySearchFunc(r.top, i, r.compare)
	r.top = slices.Insert(r.top, at, i)
}

func (r *ranking) sorted() []rankedImage {
	if r.limit == 0 {
		slices.SortFunc(r.top, r.compare)
	}
	return r.top
}

// matches reports whether the query is a substring of any of i's names, or a digest prefix of at least six digits.
func (i *image) matches(typed string) bool {
	if typed == "" {
		return true
	}
	contains := func(name string) bool { return strings.Contains(name, typed) }
	return contains(i.name) || slices.ContainsFunc(i.aliases, contains) || (len(hexOf(typed)) >= 6 && i.hasID(typed))
}

// OwnDays returns on how many days an image ran on this machine with and without failures. image is its manifest or
// index digest.
func (t *Tally) OwnDays(image digest.Digest) runs.Days { return t.Days(string(image)) }

// Ran returns on how many days within [from, to) each image ran with and without failures. The map is keyed by
// manifest or index digest, and omits images that did not run then.
func (t *Tally) Ran(from, to time.Time) map[digest.Digest]runs.Days {
	t.countAllRunning()
	t.mu.RLock()
	defer t.mu.RUnlock()
	var in daySet
	for d := max(dayOf(from), t.today-windowDays+1); d < dayOf(to) && d <= t.today; d++ {
		in.set(d)
	}
	out := map[digest.Digest]runs.Days{}
	first := dayOf(from)
	for _, i := range t.list {
		if i.last < first || i.digest == "" || i.ran.and(in) == (daySet{}) {
			continue
		}
		all := t.united(i.digest)
		all.ran, all.bad = all.ran.and(in), all.bad.and(in)
		out[digest.Digest(i.digest)] = all.days()
	}
	return out
}

// Days returns on how many days an image ran with and without failures. digest is its manifest, index or config
// digest.
func (t *Tally) Days(digest string) (d runs.Days) {
	t.countAllRunning()
	t.mu.RLock()
	defer t.mu.RUnlock()
	if i := t.images[digest]; i != nil {
		return i.days()
	}
	all := t.united(digest)
	return all.days()
}

// united returns the days of all images with a manifest or index digest, such as the platforms of one index. The
// caller holds t.mu.
func (t *Tally) united(digest string) (all image) {
	for i := range t.byRoot[digest] {
		all.ran, all.bad = all.ran.or(i.ran), all.bad.or(i.bad)
	}
	return all
}
