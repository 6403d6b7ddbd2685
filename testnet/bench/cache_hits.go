package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

const (
	// The images of the Zipf workload have one layer of one to four times zipfUnit bytes, and five times the quota
	// together. The first zipfWarmUp pulls are not counted.
	zipfImages, zipfUnit   = 100, 200_000
	zipfPulls, zipfWarmUp  = 700, 100
	zipfExponent, overload = 1.01, 5
)

func cacheRows() []plannedRow {
	const name = "cache/zipf"
	return []plannedRow{{
		name: name, what: "bytes from the cache, Zipf workload of five times the quota", unit: "%", digits: 1,
		ours: name + "/" + ours, who: "ideal LRU", peer: name + "/" + baseline,
	}, {
		name: name + "/gap", what: "the same, behind the ideal LRU cache", unit: "points", digits: 1,
		ours: name + "/gap/" + ours, aim: &aim{bound: 3},
	}}
}

// zipf replays one trace at a node and at an idealLRU. Every second image is pulled by digest.
func (l *downloadLab) zipf() {
	random := rand.New(rand.NewPCG(1, 2))
	var images []*cloudImage
	var total int64
	for range zipfImages {
		img := l.push(1, zipfUnit+random.Int64N(3*zipfUnit))
		img.rate.Store(0)
		images, total = append(images, img), total+img.blobBytes()
	}
	// The trace stands for days, so the default of gc-settle would cover far too much of it.
	n := l.startSite(1, "--storage-quota", fmt.Sprint(total/overload), "--gc-settle", "1ms")[0]
	ideal := idealLRU{free: total / overload}
	ranks := rand.NewZipf(random, zipfExponent, 1, zipfImages-1)
	var pulled, missed, idealMissed int64
	for i := range zipfPulls {
		if i == zipfWarmUp {
			pulled, missed, idealMissed = 0, 0, 0
		}
		rank := ranks.Uint64()
		img, ref := images[rank], "1"
		if rank%2 == 1 {
			ref = img.root.String()
		}
		l.check(l.get(n, img, "manifests/"+ref, "", img.blobs[img.root].Size()))
		l.check(l.getBlobs(n, img))
		pulled, missed = pulled+img.blobBytes(), missed+img.toNodes.Swap(0)
		if !ideal.use(img) {
			idealMissed += img.blobBytes()
		}
	}
	percent := func(bytes int64) float64 { return 100 * float64(bytes) / float64(pulled) }
	l.record(ours, percent(pulled-missed))
	l.record(baseline, percent(pulled-idealMissed))
	l.record("gap/"+ours, percent(missed-idealMissed))
}

// blobBytes returns the size of the config and the only layer.
func (i *cloudImage) blobBytes() int64 { return i.manifest.Config.Size + i.layer().Size }

// An idealLRU evicts no more than it must, and needs no space for manifests.
type idealLRU struct {
	free   int64
	images []*cloudImage // least recently used first
}

// use reports whether img was cached, and caches it.
func (c *idealLRU) use(img *cloudImage) bool {
	if i := slices.Index(c.images, img); i >= 0 {
		c.images = append(slices.Delete(c.images, i, i+1), img)
		return true
	}
	c.images = append(c.images, img)
	for c.free -= img.blobBytes(); c.free < 0; c.images = c.images[1:] {
		c.free += c.images[0].blobBytes()
	}
	return false
}
