package robustness

import (
	"io/fs"
	"path/filepath"
	"slices"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A sample is the state of the disks and the registry's counters at one moment.
type sample struct {
	at     time.Time
	stored map[*world.Member][]*world.Image // complete images
	files  map[*world.Member]fileSet
	copies map[*world.Image]float64 // sent so far, of the image's own layer
}

// A fileSet holds files by their base names.
type fileSet map[string]fs.FileInfo

// takeSample adds a sample to the history, and checks the disks.
func (r *run) takeSample() {
	time.Sleep(time.Millisecond) // orders faults, samples and pulls
	synctest.Wait()
	s := sample{
		at:     time.Now(),
		stored: map[*world.Member][]*world.Image{},
		files:  map[*world.Member]fileSet{},
		copies: map[*world.Image]float64{},
	}
	for _, img := range r.images {
		s.copies[img] = r.w.Registry.Copies(ownLayer(img))
	}
	for _, m := range r.site {
		if m.Node == nil {
			last := r.samples[len(r.samples)-1]
			s.stored[m], s.files[m] = last.stored[m], last.files[m]
			continue
		}
		files, bytes := r.listFiles(m, "blobs", "staging")
		s.files[m] = files
		lacks := func(img *world.Image) bool { return !hasAll(files, img) }
		s.stored[m] = slices.DeleteFunc(slices.Clone(r.images), func(img *world.Image) bool { return lacks(img) || !m.Has(img) })
		r.check(bytes <= quota, violation{rule: quotaHolds}, "%s stores %d bytes, with a quota of %d", m, bytes, quota)
		for _, img := range r.kept[m] {
			r.check(!lacks(img), violation{rule: keptImagesStay}, "%s has lost %s", m, img.Name)
		}
		r.kept[m] = slices.DeleteFunc(r.kept[m], lacks)
	}
	r.samples = append(r.samples, s)
}

// listFiles returns the files below some folders of m's data directory, and their total size.
func (r *run) listFiles(m *world.Member, folders ...string) (files fileSet, bytes int64) {
	files = fileSet{}
	for _, folder := range folders {
		r.must(filepath.Walk(filepath.Join(m.Config.Home, folder), func(_ string, info fs.FileInfo, err error) error {
			if err == nil && !info.IsDir() {
				files[info.Name()], bytes = info, bytes+sizeOnDisk(info)
			}
			return err
		}))
	}
	return files, bytes
}

func hasAll(files fileSet, img *world.Image) bool {
	for d := range img.Blobs {
		if files[d.Encoded()] == nil {
			return false
		}
	}
	return true
}

// checkEviction makes sure that the other rules were tested on caches that evict.
func (r *run) checkEviction() {
	evicted := slices.ContainsFunc(r.pulls, func(p *pull) bool {
		end := p.period().to.Add(2 * time.Second)
		rest := period{end, time.Now()}
		return r.held(p.member, p.image, period{end, end}) && !r.held(p.member, p.image, rest) && !r.had(p.member, wiped, period{p.Began, rest.to})
	})
	r.check(evicted, violation{rule: evictionRuns}, "no member has evicted an image")
}
