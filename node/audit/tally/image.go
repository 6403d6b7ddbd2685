package tally

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// day is a number of UTC days since 1970.
type day int64

func dayOf(t time.Time) day { return day(t.Unix() / (24 * 60 * 60)) }

func (d day) start() time.Time { return time.Unix(int64(d)*24*60*60, 0).UTC() }

// windowDays is how many days of history are kept for each image. It equals the journal's default retention.
const windowDays = 400

// daySet is a circular bit set over the last windowDays days.
type daySet [(windowDays + 63) / 64]uint64

func bitPos(d day) (word, bit int) {
	n := int(((d % windowDays) + windowDays) % windowDays)
	return n / 64, n % 64
}

func (s *daySet) set(d day) {
	w, b := bitPos(d)
	s[w] |= 1 << b
}

// clearRange clears the bits for the days first through last, so that they can be reused.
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

func (s daySet) or(other daySet) daySet {
	for w := range s {
		s[w] |= other[w]
	}
	return s
}

func (s daySet) count() (n int) {
	for _, w := range s {
		n += bits.OnesCount64(w)
	}
	return n
}

// image holds the run statistics of one image on this machine.
type image struct {
	id       string   // key in Tally.images: the config digest if known, else the manifest digest, else the name
	config   string   // digest of its configuration
	digest   string   // manifest or index digest, if Docker knows it
	name     string   // reference that the latest container was created from; an ID only if it has no other
	aliases  []string // other references that it ran under, oldest first
	ran, bad daySet
	ends     map[runs.Class]int
	last     day // last day on which the image ran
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

// image finds or creates the record for e's image, and updates its identifiers from e. The caller holds t.mu.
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
	digest := e.Digest
	if digest == "" && i.digest == "" && t.Known != nil && e.Config != "" {
		digest = t.Known(e.Image, e.Config)
	}
	if digest != "" && digest != i.digest {
		i.digest = digest
		t.indexByDigest(digest, i)
	}
	if e.Image != "" {
		i.addName(e.Image)
		t.byName.Set(e.Image, i)
	}
	i.last = max(i.last, dayOf(e.At))
	return i
}

func (t *Tally) add(i *image) {
	t.images[i.id] = i
	t.list = append(t.list, i)
}

// indexByDigest indexes i under a manifest digest. An image can have several.
func (t *Tally) indexByDigest(digest string, i *image) {
	if t.byRoot[digest] == nil {
		t.byRoot[digest] = map[*image]bool{}
	}
	t.byRoot[digest][i] = true
}

// evictOldest evicts the least recently run tenth of the images.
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
