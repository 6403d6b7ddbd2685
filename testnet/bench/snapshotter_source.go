package main

import (
	"path/filepath"
	"testing"
)

const labRegistryConfig = `version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/registry}}
http: {addr: ':5001'}
`

// linkImage adds the blobs in the directory $1 to the repository "app" of docker-registry, and tags the manifest $2
// as $3. A push would copy them.
const linkImage = `
	store=/var/lib/registry/docker/registry/v2
	link() { mkdir -p "$store/repositories/app/$1"; printf "sha256:$2" >"$store/repositories/app/$1/link"; }
	for file in "$1"/*; do
		hex=${file##*/}
		blob=$store/blobs/sha256/${hex:0:2}/$hex
		[ ! -e "$blob" ] || continue
		mkdir -p "$blob"
		ln -s "$file" "$blob/data"
		link "_layers/sha256/$hex" "$hex"
	done
	link "_manifests/revisions/sha256/$2" "$2"
	link "_manifests/tags/$3/current" "$2"`

func (l *snapshotterLab) registry() string        { return l.source.Inside.String() + ":5001" }
func (l *snapshotterLab) ref(image string) string { return l.registry() + "/app:" + image }

func (l *snapshotterLab) startRegistry(t testing.TB, images []string) {
	m := l.newMachine(t, machineConfig{name: "registry", near: true})
	l.origin = m
	m.WriteFile("/etc/registry.yml", labRegistryConfig)
	m.StartDaemon("docker-registry", "serve", "/etc/registry.yml")
	for _, image := range images {
		dir, manifest, err := l.images.open(image)
		fatalIf(t, err)
		m.Run("bash", "-ec", linkImage, "bash", dir.blobs(), manifest.Hex, image)
	}
	awaitSuccess(m.Machine, "bash", "-c", ": </dev/tcp/127.0.0.1/5001")
	if l.runsPods() {
		m.Install(filepath.Join(l.programs, "pause"))
		m.Run("sh", "-ec", `tar c -C /usr/local/bin pause | podman import -c 'CMD ["/pause"]' - "$0"
			podman push --tls-verify=false "$0"`, l.registry()+"/pause:1")
	}
}

// startHolder starts the first member of a site beside the registry. It caches an image, and never runs it.
func (l *snapshotterLab) startHolder(t testing.TB, image string) *labMachine {
	m := l.newMachine(t, machineConfig{name: image + "/holder", near: true})
	l.startNode(m)
	m.Run("dockchain", "preheat", "--site", "--home", snapshotterHome, l.ref(image))
	l.awaitIndexes(t, m, image)
	return m
}

// awaitIndexes waits until a member has indexed the layers of an image.
func (l *snapshotterLab) awaitIndexes(t testing.TB, m *labMachine, image string) {
	dir := l.layout(t, image)
	for _, layer := range dir.layers {
		m.Await("the index of "+layer, func() bool { return m.Exists(snapshotterHome + "/chunks/tars/" + layer) })
	}
	l.r.logf("%s has %d MB in %d layers", m.name, dir.size/oneMB, len(dir.layers))
}
