//go:build e2e

package clients

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// A repoAddress is where a client finds a repository: HOST/PATH.
type repoAddress struct{ host, path string }

func (l *stickLab) outside(repo stickRepo) repoAddress {
	return repoAddress{l.origin.Host, repo.path()}
}

func (l *stickLab) inside(repo stickRepo) repoAddress {
	return repoAddress{l.ship.Addresses().Registry, string(repo)}
}

func (a repoAddress) String() string { return a.host + "/" + a.path }

var errNotInRepo = errors.New("404 Not Found")

// get downloads a path such as manifests/TAG.
func (l *stickLab) get(at repoAddress, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(l.t.Context(), http.MethodGet, "http://"+at.host+"/v2/"+at.path+"/"+path, nil)
	if err != nil {
		return nil, err
	}
	req.Header["Accept"] = []string{ocispec.MediaTypeImageIndex, ocispec.MediaTypeImageManifest, image.MediaTypeDockerManifest}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	switch res.StatusCode {
	case http.StatusOK:
		return b, err
	case http.StatusNotFound:
		return nil, fmt.Errorf("GET %s: %w", path, errNotInRepo)
	default:
		return nil, fmt.Errorf("GET %s: %s: %.200s", path, res.Status, b)
	}
}

// getExactly downloads a path, which must have the digest want.
func (l *stickLab) getExactly(at repoAddress, path string, want digest.Digest) error {
	b, err := l.get(at, path)
	if got := digest.FromBytes(b); err == nil && got != want {
		return fmt.Errorf("%s is %s, want %s", path, got, want)
	}
	return err
}

// wantPull pulls ref, a tag or digest, inside the site. It must give all that a machine with the architecture arch needs of
// want.
func (l *stickLab) wantPull(ref string, want *content, arch string) (ok bool) {
	l.t.Helper()
	at := l.inside(want.repo)
	err := l.getExactly(at, "manifests/"+ref, want.Digest)
	for queue := want.childrenFor(arch); len(queue) > 0 && err == nil; queue = queue[1:] {
		c, dir := queue[0], "blobs/"
		if c.isDocument() {
			dir = "manifests/"
		}
		err = l.getExactly(at, dir+c.Digest.String(), c.Digest)
		queue = append(queue, c.childrenFor(arch)...)
	}
	if err != nil {
		l.t.Errorf("pulling %s of %s inside the site: %v; want all of %s", ref, want.repo, err, want.Digest)
	}
	return err == nil
}

// wantSignatures checks that root and its manifests for arch have the same signatures inside the site as outside.
func (l *stickLab) wantSignatures(root *content, arch string) {
	l.t.Helper()
	for _, c := range append(root.childrenFor(arch), root) {
		if !c.isDocument() || c.Annotations[attestedKey] != "" {
			continue
		}
		want, err := l.signatures(l.outside(c.repo), c.Digest)
		if err != nil {
			l.t.Fatal(err)
		}
		if got, err := l.signatures(l.inside(c.repo), c.Digest); err != nil || !slices.Equal(got, want) {
			l.t.Errorf("signatures of %s inside the site = %v, %v; want %v", c, got, err, want)
		}
	}
}

// signatures downloads the signatures of subject in both of cosign's formats, and returns their manifests' digests.
func (l *stickLab) signatures(at repoAddress, subject digest.Digest) ([]digest.Digest, error) {
	all, err := l.referrers(at, subject)
	if err != nil {
		return nil, err
	}
	if b, err := l.get(at, "manifests/"+image.ReferrersTag(subject)+".sig"); err == nil {
		all = append(all, digest.FromBytes(b))
	} else if !errors.Is(err, errNotInRepo) {
		return nil, err
	}
	for _, d := range all {
		if _, err := l.pullManifest(at, d.String()); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// referrers asks the referrers API, and then its fallback tag. If that tag names the subject itself, there are none.
func (l *stickLab) referrers(at repoAddress, subject digest.Digest) (all []digest.Digest, _ error) {
	b, err := l.get(at, "referrers/"+subject.String())
	if errors.Is(err, errNotInRepo) {
		b, err = l.get(at, "manifests/"+image.ReferrersTag(subject))
	}
	if errors.Is(err, errNotInRepo) || digest.FromBytes(b) == subject {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var list ocispec.Index
	l.decode(b, &list)
	for _, d := range list.Manifests {
		all = append(all, d.Digest)
	}
	slices.Sort(all)
	return all, nil
}

// pullManifest downloads a manifest with its config and layers.
func (l *stickLab) pullManifest(at repoAddress, ref string) (m ocispec.Manifest, _ error) {
	b, err := l.get(at, "manifests/"+ref)
	if err != nil {
		return m, err
	}
	l.decode(b, &m)
	for _, d := range append(m.Layers, m.Config) {
		err = errors.Join(err, l.getExactly(at, "blobs/"+d.Digest.String(), d.Digest))
	}
	return m, err
}

// wantTags checks that the site lists the tags want. It may also list cosign's real tags, and lists of referrers that
// are not empty.
func (l *stickLab) wantTags(repo stickRepo, want ...string) {
	l.t.Helper()
	out, err := l.skopeo.Try("list-tags", "--tls-verify=false", "docker://"+l.inside(repo).String())
	if err != nil {
		if len(want) > 0 { // a repository without tags need not exist
			l.t.Errorf("skopeo list-tags %s: %s; want %q", repo, out, want)
		}
		return
	}
	var listed struct{ Tags []string }
	l.decode([]byte(out), &listed)
	got := slices.DeleteFunc(listed.Tags, func(tag string) bool { return l.isSigTag(repo, tag) || l.listsReferrers(repo, tag) })
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		l.t.Errorf("skopeo list-tags %s = %q apart from signatures, want %q", repo, got, want)
	}
}

// isSigTag reports whether cosign has written tag in the registry.
func (l *stickLab) isSigTag(repo stickRepo, tag string) bool {
	_, err := l.get(l.outside(repo), "manifests/"+tag)
	return strings.HasSuffix(tag, ".sig") && err == nil
}

// listsReferrers reports whether tag is the fallback tag of a manifest that has referrers in the registry.
func (l *stickLab) listsReferrers(repo stickRepo, tag string) bool {
	subject, err := digest.Parse(strings.Replace(tag, "-", ":", 1))
	if err != nil {
		return false
	}
	all, _ := l.referrers(l.outside(repo), subject)
	return len(all) > 0
}

// wantNoInventedImages checks that "dockchain images" shows no tag inside the site but cosign's, and those for which
// isNamed is true.
func (l *stickLab) wantNoInventedImages(isNamed func(stickTag) bool) {
	l.t.Helper()
	var listed struct {
		Images []struct {
			Ref   string
			Names []string
		}
	}
	l.decode([]byte(l.run(l.ship, "dockchain images -o json 2>/dev/null")), &listed)
	if len(listed.Images) == 0 {
		l.t.Error("dockchain images lists nothing, want the imported images")
	}
	var invented []string
	for _, img := range listed.Images {
		for _, name := range append(img.Names, img.Ref) {
			repo, tag, hasTag := strings.Cut(name, ":")
			isDigest := strings.Contains(name, "@") || repo == "sha256"
			if hasTag && !isDigest && !isNamed(stickTag{stickRepo(repo), tag}) && !l.isSigTag(stickRepo(repo), tag) {
				invented = append(invented, name)
			}
		}
	}
	if len(invented) > 0 {
		l.t.Errorf("dockchain images lists %d tags that nobody named, such as %s; want none", len(invented), invented[0])
	}
}
