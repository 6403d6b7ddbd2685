//go:build e2e

package clients

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A fileWriter is a way to write the tag 1 of a repository to a file with another tool.
type fileWriter struct {
	name    string
	release sandbox.Release
	kinds   []contentKind // that the tool can write; the first is the sample
	// sigTags and bundles are the formats of signatures that the tool carries.
	sigTags, bundles bool
	// rewrites is set if the tool writes a new manifest for one platform, so that the digest changes.
	rewrites bool
	// dropsAttestations is set if the tool keeps an index, but not BuildKit's attestations in it.
	dropsAttestations bool
	// write writes c to a file in l.dir, and returns the arguments of pin.
	write func(l *stickLab, c *content) string
}

var (
	indexFirst    = []contentKind{platformIndex, singleImage, helmChart, plainArtifact, artifactIndex}
	runnableKinds = indexFirst[:2]
)

var fileWriters = []fileWriter{
	{name: "skopeo-oci", release: sandbox.Sid, kinds: indexFirst, write: skopeoWriter("oci", "--all", "--preserve-digests")},
	{
		name: "skopeo-oci-archive", release: sandbox.Sid,
		kinds: []contentKind{helmChart, singleImage, platformIndex, plainArtifact, artifactIndex},
		write: skopeoWriter("oci-archive", "--all", "--preserve-digests"),
	},
	{name: "skopeo-docker-archive", release: sandbox.Sid, kinds: runnableKinds, rewrites: true, write: writeDockerArchive},
	{
		name: "oras", release: sandbox.Sid, kinds: []contentKind{artifactIndex, singleImage, platformIndex, helmChart, plainArtifact},
		sigTags: true, bundles: true, write: writeWithOras,
	},
	{name: "cosign-save", release: sandbox.Sid, kinds: indexFirst, sigTags: true, bundles: true, write: writeWithCosign},
	{name: "hauler-1", release: sandbox.Sid, kinds: indexFirst[:4], sigTags: true, write: haulerWriter(1, "oci-archive")},
	{name: "hauler-2", release: sandbox.Sid, kinds: indexFirst[:4], sigTags: true, write: haulerWriter(2, "oci-archive")},
	{name: "hauler-2-store", release: sandbox.Sid, kinds: indexFirst[:4], sigTags: true, write: haulerWriter(2, "oci")},
	{
		name: "docker-containerd", release: sandbox.Sid, kinds: runnableKinds, dropsAttestations: true,
		write: dockerWriter(""),
	},
	{
		name: "docker-containerd-prefix", release: sandbox.Sid, kinds: runnableKinds, dropsAttestations: true,
		write: dockerWriter("localhost:5000/"),
	},
	{name: "docker-classic", release: sandbox.Bookworm, kinds: runnableKinds, rewrites: true, write: dockerWriter("")},
	{
		name: "docker-classic-prefix", release: sandbox.Bookworm, kinds: runnableKinds, rewrites: true,
		write: dockerWriter("localhost:5000/"),
	},
}

// The site serves what each tool of the manual has written, with its signatures and no other tag. Without
// DOCKCHAIN_NIGHTLY=1, each tool writes only one kind of content.
func TestPinReadsFilesOfTools(t *testing.T) {
	t.Parallel()
	oras := tool.Build(t, "oras", "oras.land/oras/cmd/oras") // first outside the sandbox, which would discard it
	if !fixture.EnterSandbox(t) {
		return
	}
	sandbox.StartDocker(t)
	shared := newStickLab(t)
	shared.oras = oras.Path
	for _, w := range fileWriters {
		if w.release != sandbox.Current() {
			continue
		}
		kinds := w.kinds
		if os.Getenv("DOCKCHAIN_NIGHTLY") != "1" {
			kinds = kinds[:1]
		}
		for _, kind := range kinds {
			t.Run(w.name+"-"+string(kind), func(t *testing.T) {
				l := *shared
				l.t, l.skopeo.T, l.dir = t, t, t.TempDir()
				defer func() { shared.texts = l.texts }()
				w.check(&l, kind)
			})
		}
	}
	shared.wantNoInventedImages(func(tag stickTag) bool { return tag.name == "1" })
}

func (w fileWriter) check(l *stickLab, kind contentKind) {
	org := "org"
	if slices.Index(w.kinds, kind)%2 == 1 {
		org = referrersOrg
	}
	c := l.pushKind(stickRepo(fmt.Sprintf("quay.io/%s/%s-%s", org, w.name, kind)), kind, runtime.GOARCH)
	l.tag(c, "1")
	if w.sigTags {
		l.pushSigTag(c)
	}
	if w.bundles {
		l.pushBundle(c)
	}
	l.run(l.ship, "dockchain pin "+w.write(l, c))
	if w.dropsAttestations {
		c.children = slices.DeleteFunc(c.children, func(m *content) bool { return m.Annotations[attestedKey] != "" })
	}
	if w.rewrites {
		l.wantSameFiles(c)
	} else if l.wantPull("1", c, runtime.GOARCH) {
		l.wantSignatures(c, runtime.GOARCH)
	}
	l.wantTags(c.repo, "1")
}

// wantSameFiles checks that the site's tag 1 has the platform and the uncompressed layers that this machine gets of c.
func (l *stickLab) wantSameFiles(c *content) {
	l.t.Helper()
	if image.IsIndex(c.MediaType) {
		c = c.childrenFor(runtime.GOARCH)[0]
	}
	m, err := l.pullManifest(l.inside(c.repo), "1")
	if err != nil {
		l.t.Errorf("pulling %s:1 inside the site: %v; want the image", c.repo, err)
		return
	}
	config, err := l.get(l.inside(c.repo), "blobs/"+m.Config.Digest.String())
	if err != nil {
		l.t.Fatal(err)
	}
	var got, want ocispec.Image
	l.decode(config, &got)
	l.decode(c.children[0].data, &want)
	if got.Architecture != want.Architecture || !slices.Equal(got.RootFS.DiffIDs, want.RootFS.DiffIDs) {
		l.t.Errorf("%s:1 has %v for %s, want %v for %s",
			c.repo, got.RootFS.DiffIDs, got.Architecture, want.RootFS.DiffIDs, want.Architecture)
	}
}

func skopeoWriter(transport string, flags ...string) func(*stickLab, *content) string {
	return func(l *stickLab, c *content) string {
		from, to := fmt.Sprintf("docker://%s:1", l.outside(c.repo)), fmt.Sprintf("%s:%s/file:1", transport, l.dir)
		l.skopeo.Must(slices.Concat([]string{"copy", "--src-tls-verify=false"}, flags, []string{from, to})...)
		return fmt.Sprintf("%s:file --as %s:1", transport, c.repo)
	}
}

func writeDockerArchive(l *stickLab, c *content) string {
	from, to := fmt.Sprintf("docker://%s:1", l.outside(c.repo)), fmt.Sprintf("docker-archive:%s/file.tar:%s:1", l.dir, c.repo)
	l.skopeo.Must("copy", "--src-tls-verify=false", from, to)
	return "docker-archive:file.tar"
}

// oras follows referrers, but copies a .sig tag only if it is named.
func writeWithOras(l *stickLab, c *content) string {
	oras := tool.Client{T: l.t, Path: l.oras}
	for _, tag := range []string{"1", image.ReferrersTag(c.Digest) + ".sig"} {
		oras.Must("cp", "--recursive", "--from-plain-http", "--to-oci-layout", l.outside(c.repo).String()+":"+tag, l.dir+"/file:"+tag)
	}
	return fmt.Sprintf("oci:file --as %s", c.repo)
}

func writeWithCosign(l *stickLab, c *content) string {
	l.cosign().Must("save", "--dir", l.dir+"/file", l.outside(c.repo).String()+":1")
	return fmt.Sprintf("oci:file --as %s:1", c.repo)
}

// dockerWriter saves an image under its name with the given prefix, as after a pull through a node.
func dockerWriter(prefix string) func(*stickLab, *content) string {
	return func(l *stickLab, c *content) string {
		l.run(l.office, fmt.Sprintf("docker pull %s:1; docker tag %[1]s:1 %s%s:1; docker save -o file.tar %[2]s%[3]s:1",
			l.outside(c.repo), prefix, c.repo))
		return "docker-archive:file.tar"
	}
}

// haulerWriter imitates hauler, from its pkg/store/store.go and cmd/hauler/cli/store/save.go. Its store is the layout of
// cosign save with names. Version 2 has kinds of its own, and no file oci-layout. A haul is a compressed tar of the store,
// with a manifest.json that lists every platform under the same name.
func haulerWriter(version int, transport string) func(*stickLab, *content) string {
	return func(l *stickLab, c *content) string {
		writeWithCosign(l, c)
		store, name := filepath.Join(l.dir, "file"), string(c.repo)+":1"
		var index ocispec.Index
		l.decode(readStickFile(l.t, store+"/index.json"), &index)
		for i, d := range index.Manifests {
			kind := d.Annotations["kind"]
			if version == 2 {
				kind = strings.Replace(kind, "dev.cosignproject.cosign", "dev.hauler", 1)
			}
			index.Manifests[i].Annotations = map[string]string{
				"kind": kind, "io.containerd.image.name": name, ocispec.AnnotationRefName: c.repo.path() + ":1",
			}
		}
		writeStickFile(l.t, store+"/index.json", l.encode(index))
		if version == 2 {
			l.run(l.office, "rm file/oci-layout")
		}
		if transport == "oci" {
			return "oci:file"
		}
		writeStickFile(l.t, store+"/manifest.json", l.encode(savedImagesOf(c, name)))
		l.run(l.office, "tar -C file -czf haul.tar.gz .")
		return "oci-archive:haul.tar.gz"
	}
}

// A savedImage is an entry of Docker's manifest.json.
type savedImage struct {
	Config           string
	RepoTags, Layers []string
}

func savedImagesOf(c *content, name string) []savedImage {
	blobPath := func(d digest.Digest) string { return path.Join("blobs", d.Algorithm().String(), d.Encoded()) }
	manifests, all := []*content{c}, []savedImage{}
	if image.IsIndex(c.MediaType) {
		manifests = c.children
	}
	for _, m := range manifests {
		config, layer := m.children[0], m.children[1]
		if config.MediaType == ocispec.MediaTypeImageConfig && m.Annotations[attestedKey] == "" {
			all = append(all, savedImage{blobPath(config.Digest), []string{name}, []string{blobPath(layer.Digest)}})
		}
	}
	return all
}
