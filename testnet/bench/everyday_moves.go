package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A move is a job that moves a large image, beside another tool. The layout $V1 has the image, and $V2 its update.
type move struct {
	job
	compression string
	who         string
	baseline    job // its lines before and after are its own
}

func moves() (all []move) {
	const (
		haveV1      = "dockchain publish oci:$V1 --as me/app:1 --yes;"
		haveV2      = "dockchain publish oci:$V2 --as me/app:2 --yes;"
		friendHasV1 = "friend publish oci:$V1 --as me/app:1 --yes; known $FRIEND/app:1;"
		friendHasV2 = "friend publish oci:$V2 --as me/app:2 --yes; known $FRIEND/app:2;"
		pullV1      = "docker pull $REGISTRY/me/app:1;"
		dockerHasV1 = haveV1 + pullV1 + "docker tag $REGISTRY/me/app:1 app:1;"
		copyV1      = "copy oci:$V1 oci:out;"
		downloadV1  = "copy docker://$FRIEND_REGISTRY/me/app:1 oci:out;"
		pushV1      = "docker tag app:1 $REGISTRY/me/app:1; docker push $REGISTRY/me/app:1; dockchain publish me/app:1 -y;"
		builtBoth   = friendHasV1 + friendHasV2 +
			"for v in 1 2; do docker pull $FRIEND_REGISTRY/me/app:$v; docker tag $FRIEND_REGISTRY/me/app:$v app:$v; done;"
	)
	var compression string
	add := func(name, before, line string, bound float64, who, theirsBefore, theirs string) {
		mine := job{name: "everyday/move/" + name + "/" + compression, before: before, line: line, bound: bound}
		all = append(all, move{mine, compression, who, job{before: theirsBefore, line: theirs}})
	}
	for _, compression = range []string{"gzip", "zstd", "plain"} {
		add("publish", "", haveV1, 0, "skopeo", "", copyV1)
		add("publish-update", haveV1, haveV2, 0, "skopeo", copyV1, "copy oci:$V2 oci:out")
		add("fetch", friendHasV1, "dockchain fetch $FRIEND/app:1", 0, "skopeo", friendHasV1, downloadV1)
		add("fetch-update", friendHasV1+friendHasV2+"dockchain fetch $FRIEND/app:1", "dockchain fetch $FRIEND/app:2", 0,
			"skopeo", friendHasV1+friendHasV2+downloadV1, "copy docker://$FRIEND_REGISTRY/me/app:2 oci:out")
		add("export", haveV1, "dockchain fetch me/app:1 --export oci:out", 0, "skopeo", "", copyV1)
		add("export-archive", haveV1, "dockchain fetch me/app:1 --export oci-archive:out", 0,
			"skopeo", "", "copy oci:$V1 oci-archive:out")
		add("fetch-load", haveV1, "dockchain fetch me/app:1 --load", map[string]float64{"zstd": 1.1}[compression],
			"docker pull", haveV1, pullV1)
		add("fetch-load-update", haveV1+haveV2+"dockchain fetch me/app:1 --load", "dockchain fetch me/app:2 --load", 1.5,
			"docker pull", haveV1+haveV2+pullV1, "docker pull $REGISTRY/me/app:2")
	}
	compression = "gzip"
	add("publish-docker-update", builtBoth+"dockchain publish docker-daemon:app:1 --as me/app:1 --yes",
		"dockchain publish docker-daemon:app:2 --as me/app:2 --yes", 2,
		"docker push, publish", builtBoth+pushV1, strings.ReplaceAll(pushV1, "app:1", "app:2"))
	const saved = dockerHasV1 + "docker save app:1 -o out; docker image prune --all --force"
	add("save", dockerHasV1, "dockchain save app:1 out", 0, "docker save", dockerHasV1, "docker save app:1 -o out")
	add("load", saved, "dockchain load out", 0, "docker load", saved, "docker load -i out")
	add("verify-all", dockerHasV1, "dockchain verify --all", 0, "docker save", dockerHasV1, "docker save app:1")
	return all
}

// needsDocker reports whether either side of the move uses Docker.
func (m move) needsDocker() bool { return strings.HasPrefix(m.who, "docker") }

// layOutVersions writes an image with Go's tools and their sources, and an update with a further layer of 1 MB. It
// returns the variables that name the two layouts.
func layOutVersions(t testing.TB, compression string) []string {
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	fatalIf(t, err)
	tree := func(dir string) fs.FS { return os.DirFS(filepath.Join(strings.TrimSpace(string(root)), dir)) }
	base := compressedLayer(t, compression, func(w *tar.Writer) error {
		return errors.Join(w.AddFS(tree("src/cmd")), w.AddFS(tree("pkg/tool")))
	})
	update := randomLayer(t, compression, 1e6)
	return []string{
		"V1=" + testnet.Image{Blobs: []testnet.Blob{base}}.Lay(t).Dir,
		"V2=" + testnet.Image{Blobs: []testnet.Blob{base, update}}.Lay(t).Dir,
	}
}

// randomLayer returns a layer with one file of that size.
func randomLayer(t testing.TB, compression string, size int) testnet.Blob {
	content := make([]byte, size)
	rand.Read(content)
	return compressedLayer(t, compression, func(w *tar.Writer) error { return writeTarFile(w, "file", content) })
}

// compressedLayer returns a layer with the files that write adds. compression is gzip, zstd or plain.
func compressedLayer(t testing.TB, compression string, write func(*tar.Writer) error) testnet.Blob {
	var plain, packed bytes.Buffer
	w := tar.NewWriter(&plain)
	fatalIf(t, errors.Join(write(w), w.Close()))
	layer := testnet.Blob{MediaType: ocispec.MediaTypeImageLayer, Data: plain.Bytes()}
	layer.DiffID = digest.FromBytes(layer.Data)
	switch compression {
	case "gzip":
		z := gzip.NewWriter(&packed)
		_, err := z.Write(layer.Data)
		fatalIf(t, errors.Join(err, z.Close()))
		layer.MediaType, layer.Data = ocispec.MediaTypeImageLayerGzip, packed.Bytes()
	case "zstd":
		z, err := zstd.NewWriter(nil)
		fatalIf(t, err)
		layer.MediaType, layer.Data = ocispec.MediaTypeImageLayerZstd, z.EncodeAll(layer.Data, nil)
	}
	return layer
}
