package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// verdictSetup lets alice and a stranger publish. The user fetches and proves their images, and requires alice's
// signature for two prefixes.
const verdictSetup = `
env DOCKCHAIN_NETWORK=verdict
exec dockchain run --ready-file user.json &
await user.json
jsonenv PEER user.json peer 0
exec dockchain run --home alice --ready-file alice.json --bootstrap $PEER &
exec dockchain run --home stranger --ready-file stranger.json --bootstrap $PEER &
await alice.json
await stranger.json
exits 0 dockchain --home alice publish oci-archive:old.tar --as me/app:0
exits 0 dockchain --home alice publish oci-archive:chart.tar --as me/chart:1
exits 0 dockchain --home alice publish oci-archive:app.tar --as me/app:1 -o json
cp stdout published.json
jsonenv ALICE published.json author
exits 0 dockchain --home stranger publish oci-archive:other.tar --as me/app:1 -o json
cp stdout published.json
jsonenv STRANGER published.json author
exits 0 dockchain trust add alice $ALICE
exits 0 dockchain trust require 1 alice/*
exits 0 dockchain trust require 1 127.0.0.1:1/protected/*
`

// The commands that judge a file agree on what loading it would give the user.
func TestOneVerdictForFiles(t *testing.T) {
	t.Parallel()
	const name, protected, free = "alice/app:1", "127.0.0.1:1/protected/app:1", "127.0.0.1:1/free/app:1"
	amd, arm := testImage("amd64", "app"), testImage("arm64", "app")
	app, old, other := testIndex(amd, arm), testImage("amd64", "old"), testImage("amd64", "other")
	chart := testArtifact("chart")
	published := map[string]testManifest{"app": app, "old": old, "other": other, "chart": chart}
	releases := map[string]string{"app": name, "old": "alice/app:0", "other": "$STRANGER/app:1", "chart": "alice/chart:1"}
	cases := []struct {
		name  string
		file  testArchive
		proof string
		exit  int  // of verify and ledger verify
		loads bool // load, which gets no signatures, finds no name with a rule
	}{
		{"layout", ociArchive(app.as(name)), "app", 0, false},
		{"no-name", ociArchive(app), "app", 0, true},
		{"one-platform", ociArchive(amd.as(name)), "app", 0, false},
		{"containerd-store", ociArchive(app.as(name)).without(arm.Descriptor).listing(amd, name), "app", 0, false},
		{"classic-store", testArchive{}.listing(amd, name), "app", 0, false},
		{"free-name", testArchive{}.listing(amd, free), "app", 0, true},
		{"artifact", ociArchive(chart.as("alice/chart:1")), "chart", 0, false},
		{"stranger-free-name", ociArchive(other.as(free)), "other", 0, true},

		{"stranger", ociArchive(other.as(protected)), "other", 12, false},
		{"stranger-second-name", testArchive{}.listing(other, free, protected), "other", 12, false},
		{"stranger-list-of-names", ociArchive(other.as(free + "," + protected)), "other", 12, false},
		{"stranger-name-with-digest", ociArchive(other.as(protected + "@" + app.Digest.String())), "other", 12, false},
		{"stranger-ref-name", ociArchive(other.as(free).withRefName(protected)), "other", 12, false},
		{"stranger-names-disagree", ociArchive(other.as(free)).listing(other, protected), "other", 12, false},
		{"stranger-authors-name", ociArchive(other.as(name)), "other", 12, false},
		{"stranger-unreleased-tag", ociArchive(other.as("alice/app:9")), "other", 12, false},
		{"signed-for-another-name", testArchive{}.listing(amd, name, protected), "app", 12, false},
		{"old-release-as-new", ociArchive(old.as(name)), "old", 12, false},
		{"other-image", testArchive{}.listing(other, name), "app", 12, false},
		{"other-artifact", ociArchive(testArtifact("other").as("alice/chart:1")), "chart", 12, false},
		{"changed-layer", testArchive{}.listing(amd.withLayerOf(other), name), "app", 12, false},
		{"added-platform", ociArchive(testIndex(other, arm).as(name)), "app", 12, false},
		{"added-partial-platform", ociArchive(testIndex(other, arm).as(name)).without(other.layer), "app", 12, false},

		{"two-images", ociArchive(app.as(name), other.as(protected)), "app", 1, false},
		{"image-as-attachment", ociArchive(app.as(name), other.attached()), "app", 1, false},
		{"lists-disagree", ociArchive(app.as(name)).listing(other, name), "app", 1, false},
	}

	script := verdictSetup
	for file, release := range releases {
		script += fmt.Sprintf("becomes 0 dockchain fetch %s\n", release)
		script += fmt.Sprintf("exits 0 dockchain ledger prove %s --signatures\ncp stdout %s.proof\n", release, file)
	}
	script += "write-cases\nenv DOCKER_HOST=" + acceptingDocker(t) + "\n"
	for _, c := range cases {
		script += fmt.Sprintf("# %s\njudges %d verify $WORK/%[1]s.tar\n", c.name, c.exit)
		script += fmt.Sprintf("judges %d ledger verify $WORK/%s.proof $WORK/%s.tar\n", c.exit, c.proof, c.name)
		if len(c.file.entries) > 0 { // only a layout can have its proof attached
			script += fmt.Sprintf("judges %d ledger verify $WORK/%s.tar\n", c.exit, c.name)
		}
		script += fmt.Sprintf("exits %d dockchain load %s.tar\n", map[bool]int{true: 0, false: 12}[c.loads], c.name)
	}
	script += verdictEnd

	params := scriptParams(t, func(e *testscript.Env) error {
		for file, img := range published {
			if err := ociArchive(img).write(filepath.Join(e.WorkDir, file+".tar")); err != nil {
				return err
			}
		}
		return nil
	})
	params.Cmds["write-cases"] = func(ts *testscript.TestScript, _ bool, _ []string) {
		for _, c := range cases {
			file := c.file.withProof(published[c.proof], ts.ReadFile(c.proof+".proof"))
			ts.Check(file.write(ts.MkAbs(c.name + ".tar")))
		}
	}
	params.Cmds["judges"] = func(ts *testscript.TestScript, _ bool, args []string) { // as exits, without a new process
		env := func(name string) (string, bool) { return ts.Getenv(name), ts.Getenv(name) != "" }
		if code := execute(t.Context(), args[1:], newUI(ts.Stdout(), ts.Stderr()), env); fmt.Sprint(code) != args[0] {
			ts.Fatalf("exit code %d, want %s", code, args[0])
		}
	}
	params.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(params.Dir, "files.txtar"), []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, params)
}

const verdictEnd = `
# one of several images, by name
exits 0 dockchain verify two-images.tar:alice/app:1
exits 0 dockchain ledger verify app.proof two-images.tar:alice/app:1
stderr '\Aa proof knows nothing of later revocations; .*\n\z'
# only a stranger signed
exits 0 dockchain ledger verify other.proof stranger-free-name.tar
stderr 'nobody you trust vouches'
# a proof of the release alone, and printed as JSON
exits 0 dockchain ledger prove alice/app:1 -o json
cp stdout release.proof
exits 0 dockchain ledger verify release.proof classic-store.tar
# a proof of an earlier version has no manifests
exec grep -v ^manifest: app.proof
cp stdout earlier.proof
exits 0 dockchain ledger verify earlier.proof containerd-store.tar
exits 12 dockchain ledger verify earlier.proof classic-store.tar
stderr 'has no manifests'
`

// acceptingDocker returns the DOCKER_HOST of an Engine that loads every archive.
func acceptingDocker(t *testing.T) string {
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // a refused archive is cut short
		w.Header().Set("Api-Version", "1.47")
		fmt.Fprint(w, `{"stream":"Loaded image: app:1\n"}`)
	}))
	t.Cleanup(engine.Close)
	return strings.Replace(engine.URL, "http", "tcp", 1)
}
