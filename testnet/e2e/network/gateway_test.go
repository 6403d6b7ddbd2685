//go:build e2e

package network

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	gatewayStep       = "Set up the gateway"
	referenceRegistry = "localhost:5001"
	signFlags         = " --yes --key cosign.key --use-signing-config=false --tlog-upload=false "
)

// A gatewayLab adds the manual's gateway to a pipelineLab. Its runners have no key for CI.
type gatewayLab struct {
	*pipelineLab
	gateway *tutorialMachine
	host    string
}

func newGatewayLab(t *testing.T) *gatewayLab {
	l := &gatewayLab{pipelineLab: newPipelineLab(t, 2)}
	place := l.publicPlace()
	l.gateway, l.host = l.addMachineAt("The gateway", place), place.Addr.String()+":5000"
	hash, err := bcrypt.GenerateFromPassword([]byte("hunter2"), bcrypt.MinCost)
	if err == nil {
		err = os.WriteFile(filepath.Join(l.dir, "users"), fmt.Appendf(nil, "ci:%s\n", hash), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	l.gateway.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem " +
		"-subj /CN=gateway -addext subjectAltName=IP:" + place.Addr.String())
	l.placeholders = append(l.placeholders, "htpasswd -Bc users ci", "true") // it would ask for the password
	l.remaining = readTutorial(t, "gateway.md")
	l.step(gatewayStep)

	oras := tool.Build(t, "oras", "oras.land/oras/cmd/oras").Path
	l.gateway.run("cp " + oras + " oras")
	for _, r := range l.runners {
		r.env = slices.DeleteFunc(r.env, func(v string) bool { return strings.HasPrefix(v, "DOCKCHAIN_CI_KEY=") })
		r.env = append(r.env, "SSL_CERT_FILE="+filepath.Join(l.dir, "cert.pem"))
		r.run(fmt.Sprintf("mkdir -p /etc/docker/certs.d/%s && cp cert.pem /etc/docker/certs.d/%[1]s/ca.crt", l.host))
	}
	return l
}

// onBoth runs each job on an empty machine, against the reference registry and then against the gateway. The scripts
// get the registry's host as $R, and differ in nothing but that and the login.
func (l *gatewayLab) onBoth(jobs ...string) {
	l.t.Helper()
	for _, start := range []string{"R=" + referenceRegistry, "R=" + l.host + "; " + l.login()} {
		var scripts []string
		for _, job := range jobs {
			scripts = append(scripts, start+"\nIMAGE=$R/acme/app\n"+job)
		}
		l.stage(scripts...)
	}
}

func (l *gatewayLab) login() string {
	return "echo hunter2 | docker login -u ci --password-stdin " + l.host
}

// workflow returns a job that runs the script of the manual's workflow in the build context app. It needs cosign.key.
func (l *gatewayLab) workflow(repository, tag string) string {
	script := `sed -n '/- run: |/,/^.\{3\}$/s/^ \{10\}//p' ` + testenv.ModulePath("docs", "gateway.md")
	return fmt.Sprintf(`export REGISTRY=%s USERNAME=ci PASSWORD=hunter2 GITHUB_REF_NAME=%s COSIGN_KEY="$(cat cosign.key)"
		%s | sed s,acme/app,%s, | (cd app && bash -ex)`, l.host, tag, script, repository)
}

func (l *gatewayLab) wantLike(reference string, from runner, repository string) {
	l.t.Helper()
	want := l.describe(l.runners[0].place, "127.0.0.1:5001/"+reference)
	want = slices.DeleteFunc(want, func(line string) bool { return strings.HasPrefix(line, "cache") })
	if got := l.describe(from.place, repository); !slices.Equal(got, want) {
		l.t.Errorf("%s has\n%s\nand the reference registry has\n%s", repository, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestGatewayReplacesRegistry(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newGatewayLab(t)
	job := l.runners[0]
	l.writeContexts(1e6, "app")
	job.run(`cosign generate-key-pair && echo '{"spdxVersion": "SPDX-2.3"}' >sbom.json`)

	// Docker's own builder cannot push by digest, so oras pushes its output. That is built once, because two builds differ.
	build := func(arch string) string {
		return "ARCH=" + arch + `
			docker buildx build --platform linux/$ARCH --provenance=false -o type=oci,tar=false,dest=$ARCH.new \
				--cache-from $IMAGE:cache-$ARCH --cache-to $IMAGE:cache-$ARCH app
			[ -e $ARCH ] || mv $ARCH.new $ARCH
			jq -r '.manifests[0].digest' $ARCH/index.json >$ARCH.digest
			./oras cp --from-oci-layout $ARCH@$(cat $ARCH.digest) $IMAGE@$(cat $ARCH.digest)`
	}
	l.onBoth(build("amd64"), build("arm64"))
	l.onBoth("docker buildx build --progress plain --provenance=false --cache-from $IMAGE:cache-amd64 app 2>&1 | grep CACHED")
	l.gateway.run("! dockchain ledger log me | grep acme/app && dockchain restart")
	l.onBoth("docker buildx imagetools create -t $IMAGE:rc $IMAGE@$(cat amd64.digest) $IMAGE@$(cat arm64.digest)")
	l.onBoth("cosign sign --recursive"+signFlags+"$IMAGE:rc\n./oras attach --artifact-type text/x-scan $IMAGE:rc sbom.json",
		"cosign sign --new-bundle-format=false"+signFlags+"$IMAGE:rc")
	l.onBoth("cosign attest --type spdxjson --predicate sbom.json" + signFlags + "$IMAGE:rc")
	l.onBoth("docker buildx imagetools create -t $IMAGE:v1 -t $IMAGE:latest $IMAGE:rc")

	wantOutput(t, job.run("! skopeo delete docker://"+l.host+"/acme/app:v1"), "dockchain revoke me/acme/app@")
	wantOutput(t, job.run("! docker pull "+l.host+"/docker.io/library/alpine"), "reaches only acme/*")

	// The list of v1's signatures sorts before that tag, and the reference registry has it under a tag.
	l.stage(fmt.Sprintf(`skopeo copy --all --src-tls-verify=false --dest-tls-verify=false docker://%s/acme/app:v1 docker://%[1]s/old/app:v1
		cosign sign%s%[1]s/old/app:v1; cosign sign --new-bundle-format=false%[2]s%[1]s/old/app:v1`, referenceRegistry, signFlags))
	moveIn := func(to string) string {
		return fmt.Sprintf(`skopeo sync --all --src docker --dest docker --src-tls-verify=false --dest-tls-verify=false %s/old/app %s/synced
			cosign copy %[1]s/old/app:v1 %[2]s/copied:v1`, referenceRegistry, to)
	}
	l.stage(l.login()+"\n"+moveIn(l.host+"/acme"), `export DOCKCHAIN_CI_KEY=ci.key; dockchain run --detach
		for repo in synced/app copied acme/app; do dockchain repo set me/$repo --publish-on-push; done
		./oras attach --artifact-type text/x-scan localhost:5000/me/acme/app@$(cat arm64.digest) sbom.json
		`+moveIn("localhost:5000/me")+`
		dockchain stop 2>stop.log; cat stop.log; if grep 'not published' stop.log; then exit 1; fi`)

	l.stage(l.workflow("acme/manual", "v2"))

	l.gateway.run(`dockchain stop && rm -r "$DOCKCHAIN_HOME"`)
	server := runner{l.machines["The server"], l.server}
	server.run("dockchain config set guests_listen=127.0.0.1:8080 guests=localhost guests_show='alice/*' " +
		"guests_contact=abuse@alice.example guests_pulls=off && dockchain restart")
	place := l.publicPlace()
	bob := runner{l.addMachineAt("Bob", place), place}
	bob.run(fmt.Sprintf("dockchain run --detach --bootstrap %s && dockchain trust add alice %s", l.server.Addr, l.author))
	bob.await("docker pull localhost:5000/alice/acme/app")
	for host, customer := range map[string]runner{"localhost:5000": bob, "localhost:8080": server} {
		l.wantLike("acme/app", customer, host+"/alice/acme/app")
		l.wantLike("old/app", customer, host+"/alice/acme/synced/app")
		l.wantLike("old/app", customer, host+"/alice/synced/app")
		verify := " --key cosign.pub --insecure-ignore-tlog=true " + host + "/alice/"
		customer.run("cosign verify-attestation --type spdxjson" + verify + "acme/app:v1")
		for _, name := range []string{"acme/app:v1", "acme/app@$(cat amd64.digest)", "acme/synced/app:v1", "synced/app:v1", "acme/manual:v2"} {
			customer.run("cosign verify" + verify + name)
		}
		for _, name := range []string{"acme/app:v1", "acme/synced/app:v1", "synced/app:v1", "acme/copied:v1", "copied:v1"} {
			customer.run("cosign verify --new-bundle-format=false" + verify + name)
		}
		customer.run("./oras discover " + host + "/alice/acme/app@$(cat arm64.digest) | grep text/x-scan")
	}
}
