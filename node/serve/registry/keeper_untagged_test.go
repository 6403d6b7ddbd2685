package registry

import (
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// On request, untagged manifests are collected with their unshared blobs. Children and referrers of kept manifests
// stay.
func TestCollectUntagged(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	old, now := makeImage(t, "old", "base"), makeImage(t, "now", "base")
	f.push("team/app", "latest", old)
	f.push("team/app", "latest", now)
	amd64, arm64, dropped := makeImage(t, "amd64"), makeImage(t, "arm64"), makeImage(t, "dropped")
	for _, i := range []testImage{amd64, arm64, dropped} {
		f.push("team/app", i.digest.String(), i)
	}
	index, before := indexOf(t, amd64.descriptor(), arm64.descriptor()), indexOf(t, amd64.descriptor(), dropped.descriptor())
	f.push("team/app", "multi", before)
	f.push("team/app", "multi", index)
	sbom, sbomOfOld := referring(t, amd64.descriptor(), "application/x.sbom", "a"), referring(t, old.descriptor(), "application/x.sbom", "b")
	signature := referring(t, sbom.descriptor(), "application/x.signature", "c")
	for _, i := range []testImage{sbom, sbomOfOld, signature} {
		f.push("team/app", i.digest.String(), i)
	}
	f.push("team/other", "1", old) // there a tag leads to it

	if _, left := f.collect(later(), false); len(left) != 0 {
		t.Errorf("%v went unasked", left)
	}
	if _, left := f.sweep(retention.Sweep{Before: time.Now().Add(-time.Hour), Untagged: true}); len(left) != 0 {
		t.Errorf("%v went within the grace", left)
	}
	goes := map[digest.Digest]bool{old.digest: true, before.digest: true, dropped.digest: true, sbomOfOld.digest: true}
	for _, dry := range []bool{true, false} {
		gone, left := f.sweep(retention.Sweep{Before: later(), DryRun: dry, Untagged: true})
		for name, i := range map[string]testImage{
			"old": old, "now": now, "amd64": amd64, "arm64": arm64, "dropped": dropped, "index": index, "index before": before,
			"sbom": sbom, "sbom of old": sbomOfOld, "signature": signature,
		} {
			if left[i.digest] != goes[i.digest] {
				t.Errorf("dry run %t: %s went: %t, want %t", dry, name, left[i.digest], goes[i.digest])
			}
			status := 200
			if goes[i.digest] && !dry {
				status = 404
			}
			f.want(f.do("GET", "/v2/team/app/manifests/"+i.digest.String(), nil), status)
		}
		for layer, want := range map[string]bool{"dropped": true, "old": false, "base": false, "now": false, "amd64": false} {
			if gone[digest.FromString(layer)] != want {
				t.Errorf("dry run %t: the layer %q went: %t, want %t", dry, layer, !want, want)
			}
		}
	}
	f.want(f.do("GET", "/v2/team/other/blobs/"+digest.FromString("old").String(), nil), 200)
	if _, left := f.sweep(retention.Sweep{Before: later(), Untagged: true}); len(left) != 0 {
		t.Errorf("then %v went too", left)
	}
	f.push("team/app", "latest", old) // it comes back whole
}

// Pinned and released images are kept without a tag. An unreadable kept manifest stops collection only in its own
// repository.
func TestCollectUntaggedSpares(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	kept, loose, damaged := makeImage(t, "kept"), makeImage(t, "loose"), makeImage(t, "damaged")
	f.push("team/app", kept.digest.String(), kept)
	f.push("team/app", loose.digest.String(), loose)
	f.push("team/broken", "1", damaged)
	f.push("team/broken", loose.digest.String(), loose)
	if err := f.registry.Blobs.Delete(damaged.digest); err != nil {
		t.Fatal(err)
	}
	_, left := f.sweep(retention.Sweep{Before: later(), Untagged: true, Stays: func(d digest.Digest) bool { return d == kept.digest }})
	if left[kept.digest] || !left[loose.digest] {
		t.Errorf("%v went", left)
	}
	f.want(f.do("GET", "/v2/team/app/manifests/"+kept.digest.String(), nil), 200)
	f.want(f.do("GET", "/v2/team/app/manifests/"+loose.digest.String(), nil), 404)
	f.want(f.do("GET", "/v2/team/broken/manifests/"+loose.digest.String(), nil), 200)
}
