package tally

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// day counts from 1970, in UTC.
type day int64

func dayOf(t time.Time) day { return day(t.Unix() / (24 * 60 * 60)) }

func (d day) start() time.Time { return time.Unix(int64(d)*24*60*60, 0).UTC() }

// windowDays is how many days are counted, as long as the journal keeps its entries by default.
const windowDays = 400

// daySet are some of the last window days.
type daySet [(windowDays + 63) / 64]uint64

func bitPos(d day) (word, bit int) {
	n := int(((d % windowDays) + windowDays) % windowDays)
	return n / 64, n % 64
}

func (s *daySet) set(d day) {
	w, b := bitPos(d)
	s[w] |= 1 << b
}

// clearRange makes room for the days from first to last.
func (s *daySet) clearRange(first, last day) {
	if last-first >= windowDays {
		*s = daySet{}
		return
	}
	for d := first; d <= last; d++ {
		w, b := bitPos(d)
		s[w] &^= 1 << b
	}
}

func (s daySet) and(other daySet) daySet {
	for w := range s {
		s[w] &= other[w]
	}
	return s
}

func (s daySet) count() (n int) {
	for _, w := range s {
		n += bits.OnesCount64(w)
	}
	return n
}

// image is what became of one on this machine.
type image struct {
	id       string // by which it is counted: the first of the following that was known
	config   string // digest of its configuration
	digest   string // of its manifest or index, where the Engine knows it
	name     string // by which containers were made of it last
	ran, bad daySet
	ends     map[runs.Class]int
	last     day // on which it ran
}

func keyOf(config, digest, name string) string {
	switch {
	case config != "":
		return config
	case digest != "":
		return digest
	}
	return name
}

func (i *image) days() runs.Days {
	bad := i.bad.count()
	return runs.Days{Clean: i.ran.count() - bad, Bad: bad}
}

// image is that of an event, which it is noted with; the caller holds t.mu.
func (t *Tally) image(e runs.Event) *image {
	i := t.find(e)
	if i == nil {
		if len(t.images) >= maxImages {
			t.evictOldest()
		}
		i = &image{id: keyOf(e.Config, e.Digest, e.Image), config: e.Config}
		t.add(i)
	} else if i.config == "" && e.Config != "" {
		t.rename(i, e.Config)
		i.config = e.Config
	}
	if e.Image != "" {
		i.name = e.Image
		t.byName.Set(e.Image, i)
	}
	digest := e.Digest
	if digest == "" && i.digest == "" && t.Known != nil && e.Config != "" {
		digest = t.Known(e.Image, e.Config)
	}
	if digest != "" && digest != i.digest {
		i.digest = digest
		t.indexByDigest(digest, i)
	}
	i.last = max(i.last, dayOf(e.At))
	return i
}

func (t *Tally) add(i *image) {
	t.images[i.id] = i
	t.list = append(t.list, i)
}

// indexByDigest notes an image by a digest of its manifest; it can have several.
func (t *Tally) indexByDigest(digest string, i *image) {
	if t.byRoot[digest] == nil {
		t.byRoot[digest] = map[*image]bool{}
	}
	t.byRoot[digest][i] = true
}

// evictOldest forgets the tenth of the images that ran longest ago.
func (t *Tally) evictOldest() {
	order := slices.SortedFunc(maps.Keys(t.images), func(a, b string) int {
		return cmp.Or(cmp.Compare(t.images[a].last, t.images[b].last), cmp.Compare(a, b))
	})
	for _, key := range order[:len(order)/10+1] {
		delete(t.images, key)
	}
	t.list = slices.DeleteFunc(t.list, func(i *image) bool { return t.images[i.id] != i })
	for name, i := range t.byName.All() {
		if t.images[i.id] != i {
			t.byName.Delete(name)
		}
	}
	for digest, of := range t.byRoot {
		maps.DeleteFunc(of, func(i *image, _ bool) bool { return t.images[i.id] != i })
		if len(of) == 0 {
			delete(t.byRoot, digest)
		}
	}
}
