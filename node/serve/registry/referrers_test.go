package registry

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
)

// fakeReferrers knows what refers to digests, by name.
type fakeReferrers struct {
	lists     map[string][]image.Descriptor
	published chan string
}

func (f fakeReferrers) Referrers(_ context.Context, req mirror.ReferrersRequest) ([]image.Descriptor, error) {
	list, ok := f.lists[req.Name]
	if !ok {
		return nil, fmt.Errorf("%w: nobody can tell", api.ErrNotFound)
	}
	return slices.DeleteFunc(slices.Clone(list), func(d image.Descriptor) bool {
		return req.ArtifactType != "" && d.ArtifactType != req.ArtifactType
	}), nil
}

func (f fakeReferrers) PublishReferrers(_ context.Context, name string, subject digest.Digest) error {
	if f.published != nil {
		f.published <- name + "@" + subject.String()
	}
	return nil
}

func (img *testImage) listed(artifactType string) image.Descriptor {
	return image.Descriptor{
		MediaType: img.mediaType, Digest: img.digest, Size: int64(len(img.manifest)),
		ArtifactType: artifactType, Annotations: map[string]string{"x": "listed"},
	}
}

// Referrers combine pushed, released and upstream entries. Without a source, a 404 makes clients fall back to the tag.
func TestReferrersOfOthers(t *testing.T) {
	t.Parallel()
	img := makeImage(t, "layer")
	var made []testImage
	var lists []image.Descriptor
	for i := range 5 {
		m := referring(t, img.descriptor(), "application/x.a", fmt.Sprint(i))
		made, lists = append(made, m), append(lists, m.listed("application/x.a"))
	}
	lists[4].ArtifactType = "application/x.b"
	others := fakeReferrers{lists: map[string][]image.Descriptor{"alice/app": lists, "me/app": lists[1:], "quay.io/org/app": {}}}
	f := newFixture(t, withReferrers(others))
	of := "/referrers/" + img.digest.String()

	f.referrers("/v2/alice/app"+of, "", made...)
	f.referrers("/v2/alice/app"+of+"?artifactType=application/x.b", "application/x.b", made[4])
	f.referrers("/v2/quay.io/org/app"+of, "")
	f.referrers("/v2/org/app"+of+"?ns=quay.io", "")
	f.code(f.want(f.do("GET", "/v2/bob/app"+of, nil), 404), "MANIFEST_UNKNOWN")
	f.code(f.want(f.do("GET", "/v2/quay.io/org/other"+of, nil), 404), "MANIFEST_UNKNOWN")

	f.push("me/app", "1", img)
	f.push("me/app", made[0].digest.String(), made[0])
	f.push("me/app", made[1].digest.String(), made[1])
	f.referrers("/v2/me/app"+of, "", made...)
	for _, name := range []string{"alice", "me"} {
		var got []string
		for next := "/v2/" + name + "/app" + of + "?n=2"; next != ""; {
			a := f.want(f.do("GET", next, nil), 200)
			for _, m := range made {
				if strings.Contains(string(a.body), m.digest.String()) {
					got = append(got, m.digest.String())
				}
			}
			next, _, _ = strings.Cut(strings.TrimPrefix(a.header.Get("Link"), "<"), ">")
		}
		slices.Sort(got)
		if len(got) != len(made) || len(slices.Compact(got)) != len(made) {
			t.Errorf("pages of %s/app have %v", name, got)
		}
	}

	f.want(f.do("DELETE", "/v2/me/app/manifests/"+made[1].digest.String(), nil), 202)
	f.referrers("/v2/me/app"+of, "", made[0], made[2], made[3], made[4])
	if err := f.registry.RemoveRepo(t.Context(), "me/app"); err != nil {
		t.Fatal(err)
	}
	f.referrers("/v2/me/app"+of, "", made[1:]...) // what was published
}

// With publish-on-push, a signature that is pushed after its image is published too.
func TestReferrersPublishOnPush(t *testing.T) {
	t.Parallel()
	others := fakeReferrers{published: make(chan string, 1)}
	f := newFixture(t, withReferrers(others))
	on := true
	if _, err := f.registry.SetRepo(t.Context(), "me/app", api.RepositorySettings{PublishOnPush: &on}); err != nil {
		t.Fatal(err)
	}
	img := makeImage(t, "layer")
	signature := referring(t, img.descriptor(), "application/x.a", "signature")
	f.push("me/other", signature.digest.String(), signature)
	f.push("me/app", signature.digest.String(), signature)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- f.registry.Run(ctx) }()
	if got, want := <-others.published, "me/app@"+img.digest.String(); got != want {
		t.Errorf("published what refers to %s, want %s", got, want)
	}
	cancel()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	if w := f.waiting(); len(w) != 0 {
		t.Errorf("waiting: %+v", w)
	}
}

// Attached returns pushed referrers in chronological order, and cosign's tags.
func TestAttached(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img := makeImage(t, "layer")
	first, second := referring(t, img.descriptor(), "application/x.a", "first"), referring(t, img.descriptor(), "", "second")
	cosign := makeImage(t, "signature")
	f.push("me/app", first.digest.String(), first)
	f.push("me/app", second.digest.String(), second)
	f.push("me/app", image.ReferrersTag(img.digest)+".sig", cosign)
	f.push("me/app", image.ReferrersTag(img.digest)+".other", cosign)
	k := NewKeeper(f.bucket, f.registry.Blobs)
	got, err := k.Attached("me/app", img.digest)
	if err != nil || len(got.Referrers) != 2 || len(got.Tags) != 1 || got.Deleted {
		t.Fatalf("%+v %v", got, err)
	}
	if got.Referrers[0].Digest != first.digest || got.Referrers[0].ArtifactType != "application/x.a" || got.Referrers[1].Digest != second.digest {
		t.Errorf("referrers %+v", got.Referrers)
	}
	if tag := got.Tags[0]; tag.Tag != image.ReferrersTag(img.digest)+".sig" || tag.Root.Digest != cosign.digest || tag.Root.Size != int64(len(cosign.manifest)) {
		t.Errorf("tag %+v", tag)
	}
	f.want(f.do("DELETE", "/v2/me/app/manifests/"+first.digest.String(), nil), 202)
	if got, err = k.Attached("me/app", img.digest); err != nil || len(got.Referrers) != 1 || !got.Deleted {
		t.Errorf("after a delete: %+v %v", got, err)
	}
	if left, err := k.Left("me/app", []image.Descriptor{first.listed(""), second.listed("")}); err != nil || len(left) != 1 || left[0].Digest != second.digest {
		t.Errorf("left: %+v %v", left, err)
	}
}
