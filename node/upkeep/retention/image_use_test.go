package retention

import (
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// lettered returns cached images, used at the seconds 1, 2 and so on. Each letter is a file, and the first is the root.
func lettered(specs ...string) (all []*storedImage) {
	byRoot := map[digest.Digest]*storedImage{}
	for i, spec := range specs {
		u := &storedImage{root: digest.Digest(spec[:1]), reason: upstreamImage, lastUsed: time.Unix(int64(i+1), 0)}
		for _, file := range spec {
			u.files = append(u.files, digest.Digest(file))
		}
		all, byRoot[u.root] = append(all, u), u
	}
	linkIndexes(byRoot)
	return all
}

func TestCreditReads(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		images []*storedImage
		read   string // at second 9
		want   []int64
	}{
		"own layer":          {lettered("Abx", "Bby"), "x", []int64{9, 2}},
		"manifest":           {lettered("Abx", "Bby"), "A", []int64{9, 2}},
		"base layer":         {lettered("Abx", "Bby"), "b", []int64{1, 9}},
		"whole image":        {lettered("Abx", "Bby"), "bx", []int64{9, 2}},
		"unknown blob":       {lettered("Abx"), "z", []int64{1}},
		"platform of index":  {lettered("IAxBy", "Ax", "By"), "x", []int64{9, 9, 9}},
		"platform by digest": {lettered("IAx", "Ax"), "", []int64{2, 2}},
		"shared platform":    {lettered("IAx", "JAx", "Ax"), "Ix", []int64{9, 2, 9}},
		"fetched and pulled": {lettered("Ax", "Ax"), "x", []int64{9, 9}},
	} {
		reads := map[digest.Digest]time.Time{}
		for _, file := range tt.read {
			reads[digest.Digest(file)] = time.Unix(9, 0)
		}
		creditReads(tt.images, reads)
		var got []int64
		for _, u := range tt.images {
			got = append(got, u.lastUsed.Unix())
		}
		expect(t, name, got, tt.want)
	}
}

func TestManifestsGoWithTheirIndex(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		images      []*storedImage
		inUse, want digest.Digest
	}{
		"together":     {lettered("Ax", "IAx", "By"), "", "IA"},
		"index stays":  {lettered("Ax", "IAx", "By"), "I", "B"},
		"second index": {lettered("Ax", "IAx", "JAx"), "", "I"},
	} {
		p := &evictionPlan{
			sizes:    map[digest.Digest]int64{},
			refCount: map[digest.Digest]int{},
			isIdle:   func(digest.Digest) bool { return true },
			frees:    map[*storedImage]int64{},
			trimmed:  map[*storedImage]bool{},
			used:     100,
		}
		for _, u := range tt.images {
			for _, d := range u.files {
				p.sizes[d] = 1
				p.refCount[d]++
			}
		}
		var got digest.Digest
		for _, u := range p.choose(tt.images, p.used-1, func(u *storedImage) bool { return u.root == tt.inUse }) {
			got += u.root
		}
		expect(t, name, got, tt.want)
	}
}
