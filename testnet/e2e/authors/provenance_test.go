//go:build e2e

package authors

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// The scripts of rebuild reproduce what buildx built, after the base image and the branch have moved on.
func TestRebuildBuildx(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	sandbox.StartDocker(t)
	alice := userOf(t, testnet.New(t, 1).Start().Node(0))
	alice.env = append(alice.env, "BASE="+fixture.NewOrigin(t).Host+"/base:1",
		"URL=git://"+serveGit(t, alice.dir)+"/app.git", "TEXT=\U0001f9d1\u200d\U0001f4bb it's\n100%")
	const update = `tar -C base -c . | docker import - $BASE && docker push -q $BASE &&
cd app.git && git add . && git -c user.name=A -c user.email=a@example.org commit -qm update`
	alice.types(`set -e; mkdir -p base/etc app.git/server app.git/assets
cp --parents --dereference /bin/sh $(ldd /bin/sh | grep -o '/lib[^ ]*') base
git init -q -b main app.git && git -C app.git remote add origin $URL
echo 1 | tee app.git/server/app app.git/assets/logo
tee app.git/top.in app.git/server/prod.in <<END
FROM $BASE
ARG VERSION=none UNSET
COPY app /
COPY --from=assets . /assets
RUN echo "\$VERSION" > /version
END
`+update, 0)

	const fromGit = " -f prod.in --build-context assets=$URL#main:assets $URL#main:server"
	builds := []struct{ tag, options, builder string }{
		{"git", "--provenance mode=max" + fromGit, "docker"},
		{"v1", "--provenance mode=max,version=v1" + fromGit, "buildx"},
		{"local", "--provenance mode=max -f top.in --build-context assets=assets server", "docker"},
		{"min", "--provenance mode=min -f server/prod.in --build-context assets=docker-image://$BASE server", "buildx"},
	}
	for _, b := range builds {
		alice.types(`cd app.git && docker buildx build -q --build-arg "VERSION=$TEXT" --label "about=$TEXT" `+
			"-o type=oci,dest=../app.tar "+b.options, 0)
		alice.types("dockchain publish oci-archive:app.tar --yes --as me/app:"+b.tag, 0)
	}
	alice.types("echo 2 | tee base/new app.git/server/app app.git/assets/logo && "+
		"ln -s $PWD/base app.git/link && "+update, 0)

	for _, b := range builds {
		warnings := alice.types("dockchain rebuild me/app:"+b.tag+" --with "+b.builder+" > rebuild.sh", 0)
		if strings.Contains(warnings, "warning") != (b.tag == "min") {
			t.Errorf("%s: the warnings are %q", b.tag, warnings)
		}
		t.Log(alice.types("cat rebuild.sh", 0))
		alice.types("sh rebuild.sh", 0, "same files")
		// The next build takes over the tag. Docker would then collect this image's snapshots while that build unpacks
		// on top of them (moby/buildkit#6521).
		alice.types("docker tag app:rebuilt kept:"+b.tag, 0)
	}
	// A directory that is a link out of the repository stops the script before the build.
	alice.types("dockchain rebuild me/app:local --source $URL#main:link | sh", 128, "link/")
}

// attest takes the files that cosign writes, but only for the image that they are about.
func TestAttestCosign(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	origin, app := fixture.NewOrigin(t), builtAt(t, 1, testnet.Image{}, "app=1")
	origin.Push(app, "1")
	alice := userOf(t, testnet.New(t, 1).Start().Node(0))
	alice.PublishLayout("app:1", app)
	alice.PublishLayout("app:2", builtAt(t, 1, testnet.Image{}, "app=2"))
	const kind = "https://example.org/scan"
	alice.env = append(alice.env, "COSIGN_PASSWORD=", "IMAGE="+origin.Host+"/org/app:1")
	alice.types(`set -e; cosign generate-key-pair; echo '{"found":0}' > scan.json
attest() {
	cosign attest --yes --key cosign.key --use-signing-config=false --tlog-upload=false \
		--predicate scan.json --type `+kind+` "$@" $IMAGE
}
attest --new-bundle-format=false --bundle old.json
cosign download attestation $IMAGE > envelope.json
attest --bundle bundle.json
cat envelope.json bundle.json > lines.jsonl`, 0)

	for _, file := range []string{"old.json", "envelope.json", "bundle.json", "lines.jsonl"} {
		for _, options := range []string{"", " --type " + kind, " --by-digest", " --for me"} {
			alice.types("dockchain attest me/app:1 --predicate "+file+options, 0)
			alice.types("dockchain attest me/app:2 --predicate "+file+options, 2, "is not about")
		}
	}
	alice.types("dockchain attest me/app:1 --predicate scan.json --type "+kind, 0, "says so already")
}
