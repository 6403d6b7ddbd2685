//go:build long

package scenarios

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A namesAsker compares one node's answers with the model. In its methods, want has the releases that would each be a
// right answer. If there are none, the node must refuse.
type namesAsker struct {
	*namesHistory
	n *testnet.Node
}

// nameOf returns what the node calls an author.
func (a namesAsker) nameOf(author int) string {
	switch {
	case a.n == a.authors[author]:
		return "me"
	case a.n == a.follower && author == 0:
		return "alice"
	}
	return a.ids[author]
}

func (a namesAsker) ref(r *modelRelease) string { return a.nameOf(r.author) + "/" + r.name() }

var (
	shownName  = regexp.MustCompile(`&dn=[^&]*`)
	pinnedName = regexp.MustCompile(`/(.+:.+)@sha256:`)
)

func (a namesAsker) askAll() {
	m, targets, repos := a.model, map[string]modelReleases{}, map[string]modelReleases{}
	for _, r := range m.modelReleases {
		repo := a.nameOf(r.author) + "/" + r.repo
		bareHash, _, _ := strings.Cut(r.link, "&")
		repos[repo] = m.inRepoOf(r)
		targets[a.ref(r)] = m.namedAs(r).current().valid()
		targets[repo+"@"+a.digest(r.image)] = m.inRepoOf(r).of(r.image).preferred()
		targets[a.digest(r.image)], targets[bareHash] = m.of(r.image).preferred(), m.of(r.image).preferred()
		targets[a.ref(r)+"@"+a.digest(r.image)] = m.pinned(r)
		targets[r.link] = m.namedAs(r).of(r.image).valid()
		first := m.by(r.author).of(r.image)[0]
		targets[shownName.ReplaceAllString(first.link, "&dn=game:1")] = m.by(r.author).of(r.image).preferred()
	}
	for target, want := range targets {
		a.fetch(target, want)
		a.showAndVerify(target, want)
	}
	for repo, releases := range repos {
		a.askRegistry(http.DefaultClient, "http://"+a.n.Addresses().Registry+"/v2/"+repo, releases)
	}
	var found []string
	for _, f := range a.n.Search("") {
		found = append(found, f.Ref)
		a.wantRelease("search", f.Ref, f.Digest, m.current().valid())
	}
	a.wantNames("search", found, m.current().valid())
	a.askImages()
}

// wantRelease returns the release in want that an answer names. ref is "" for a refusal.
func (a namesAsker) wantRelease(what, ref, image string, want modelReleases) *modelRelease {
	a.t.Helper()
	var wanted []string
	for _, r := range want {
		if a.ref(r) == ref && a.digest(r.image) == image {
			return r
		}
		wanted = append(wanted, a.ref(r))
	}
	if ref != "" || len(want) > 0 {
		a.t.Errorf("%s: %s gives %q, want one of %q", a.n, what, ref, wanted)
	}
	return nil
}

func (a namesAsker) wantNames(what string, got []string, want modelReleases) {
	a.t.Helper()
	wanted := map[string]bool{}
	for _, r := range want {
		wanted[a.ref(r)] = true
	}
	if names := slices.Sorted(maps.Keys(wanted)); !slices.Equal(slices.Sorted(slices.Values(got)), names) {
		a.t.Errorf("%s: %s: got %q, want %q", a.n, what, got, names)
	}
}

func (a namesAsker) fetch(target string, want modelReleases) {
	file := filepath.Join(a.n.Home(), "export.tar")
	got, err := a.n.TryFetch(target, "docker-archive:"+file)
	if _, isRefusal := errors.AsType[*api.RejectedError](err); err != nil && (!isRefusal || len(want) > 0) {
		a.t.Errorf("%s: fetch %s: %v", a.n, target, err)
	}
	if err != nil {
		return
	}
	r := a.wantRelease("fetch "+target, got.Ref, got.Digest, want)
	if r == nil {
		return
	}
	name, isLink := r.name(), strings.HasPrefix(target, "magnet:")
	switch pinned := pinnedName.FindStringSubmatch(target); {
	case pinned != nil:
		name = pinned[1]
	case strings.Contains(target, "sha256:"):
		name = ""
	case isLink && shownName.FindString(target) != "&dn="+name && a.nameOf(r.author) == a.ids[r.author]:
		name = a.ref(r)
	}
	if got := nameInArchive(a.t, file); got != name {
		a.t.Errorf("%s: %s is exported as %q, want %q", a.n, target, got, name)
	}
}

func (a namesAsker) showAndVerify(target string, want modelReleases) {
	shown, err := a.n.Primary().Actions.Images.Show(a.t.Context(), target)
	a.must(err)
	if shown.Revoked != "" {
		shown.Ref = ""
	}
	a.wantRelease("show "+target, shown.Ref, shown.Digest, want)
	verified, err := a.n.Primary().Verifier.VerifyImage(a.t.Context(), api.VerifyRequest{Target: target}, nil)
	a.must(err)
	if !verified.Verdict.Accepted {
		verified.Ref = ""
	}
	a.wantRelease("verify "+target, verified.Ref, verified.Digest, want)
}

func (a namesAsker) askImages() {
	c := fixture.APIOf(a.n)
	here, err := c.Images(a.t.Context(), api.ImagesRequest{})
	a.must(err)
	status, err := c.Status(a.t.Context())
	a.must(err)
	for image := range a.images {
		all := a.model.of(image)
		i := slices.IndexFunc(here.Images, func(i api.ImageHere) bool { return i.Digest == a.digest(image) })
		if i < 0 {
			a.wantNames("images", nil, all.valid())
			continue
		}
		got := here.Images[i]
		a.wantNames("images", append(got.Names, got.Ref), all)
		a.wantNames("revoked names", got.RevokedNames, all.where(func(r *modelRelease) bool {
			return len(all.namedAs(r).valid()) == 0
		}))
		a.wantNames("former names", got.FormerNames, all.valid().where(func(r *modelRelease) bool {
			return len(all.namedAs(r).valid().current()) == 0
		}))
		inStatus := slices.ContainsFunc(status.Revoked, func(r api.RevokedImage) bool { return r.Digest == got.Digest })
		// Whether a stranger's revocation counts beside another author depends on the names that the node has fetched.
		known := all.where(func(r *modelRelease) bool { return a.nameOf(r.author) != a.ids[r.author] })
		may, isMarked := all.isMarked(image), got.Revoked != ""
		must := known.isMarked(image) || may && (len(all.by(0)) == 0 || len(all.by(1)) == 0 || len(all.valid()) == 0)
		if isMarked && !may || must && !isMarked || isMarked != inStatus {
			a.t.Errorf("%s: image %d has the mark %q, in the status: %t; want %t", a.n, image, got.Revoked, inStatus, must)
		}
	}
}

func (h *namesHistory) askAsGuest() {
	repos := map[string]modelReleases{}
	for _, r := range h.model.by(0) {
		repos[r.repo] = h.model.inRepoOf(r)
	}
	guest := &http.Client{Transport: proxyOf{h.t, h.authors[0]}}
	for repo, releases := range repos {
		h.askRegistry(guest, "https://"+fixture.GuestHost+"/v2/"+repo, releases)
	}
}

// askRegistry pulls each tag and each image from the repository at url, and lists its tags.
func (h *namesHistory) askRegistry(c *http.Client, url string, releases modelReleases) {
	get := func(path string) (ok bool, body []byte) {
		res, err := c.Get(url + path)
		h.must(err)
		defer res.Body.Close()
		body, err = io.ReadAll(res.Body)
		h.must(err)
		return res.StatusCode == http.StatusOK, body
	}
	references := map[string]modelReleases{}
	for image := range h.images {
		references[h.digest(image)] = releases.of(image).valid()
	}
	for _, r := range releases {
		references[r.tag] = releases.namedAs(r).current().valid()
	}
	for reference, want := range references {
		ok, body := get("/manifests/" + reference)
		if ok != (len(want) > 0) || ok && digest.FromBytes(body).String() != h.digest(want[0].image) {
			h.t.Errorf("%s, %s has %d valid releases, and gives %.200s", url, reference, len(want), body)
		}
	}
	var got, want struct{ Tags []string }
	_, body := get("/tags/list")
	h.must(json.Unmarshal(body, &got))
	for _, r := range releases.current().valid() {
		want.Tags = append(want.Tags, r.tag)
	}
	slices.Sort(want.Tags)
	if !slices.Equal(got.Tags, want.Tags) {
		h.t.Errorf("%s has the tags %q, want %q", url, got.Tags, want.Tags)
	}
}
