//go:build e2e

package network

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func TestTutorialCache(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	tut := newTutorial(t, "tutorial-cache.md")
	tut.pushToHub("postgres:17")
	alice, _ := tut.startAliceAndBob()
	tut.addMachine("The runner")
	tut.placeholders = []string{"10.0.3.7", alice.addr.String()}

	tut.step("1. Pull through a node")
	oneCopy := tut.hub.Counted().Blobs
	wantOutput(t, tut.step("2. Pull from a neighbour"), "library/postgres:17")
	tut.step("3. Serve a machine without a node")
	if sent := tut.hub.Counted().Blobs; oneCopy == 0 || sent > oneCopy+oneCopy/100 {
		t.Errorf("the registry sent %d bytes for three machines, and %d for the first", sent, oneCopy)
	}

	tut.hub.Fail(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	wantOutput(t, tut.step("4. Pull during an outage"), "Downloaded newer image", "SAVED")
}

func TestTutorialPublish(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	tut := newTutorial(t, "tutorial-publish.md")
	tut.pushToHub("hello-world:latest")
	_, bob := tut.startAliceAndBob()

	words := strings.Fields(tut.step("1. Publish"))
	tut.placeholders = []string{"bafkrei…", words[len(words)-1]}
	tut.step("2. Pull and verify")
	tut.step("3. Revoke")
	bob.run("docker rmi localhost:5000/alice/hello:1")
}

func TestTutorialPrivate(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	tut := newTutorial(t, "tutorial-private.md")
	alice, bob := tut.startAliceAndBob()
	runner := tut.addMachine("The runner")
	bob.run("echo hello > file && tar -c file | docker import - app:1.0")

	tut.step("1. Create the network")
	out := tut.step("2. Join and publish")
	wantOutput(t, out, "joined acme as bob")
	if strings.Contains(out, "becomes public") {
		t.Error("a private release is announced as public")
	}
	tut.step("3. Pull in CI")

	wantOutput(t, bob.run("dockchain publish app:1.0 --yes; test $? = 4"), "known here only from acme")
	for _, command := range []string{"dockchain network join", "dockchain run --invitation"} {
		if strings.Contains(bob.run(command+` "$(cat ci.invitation)"; test $? = 2`), "secret=") {
			t.Errorf("%s prints the invitation", command)
		}
	}

	wantOutput(t, tut.step("4. Remove a member"), "alice (you)", "read", "bob keeps what they have fetched")
	tut.step("5. Leave")
	out = bob.run("DOCKCHAIN_INVITATION=$(cat bob.invitation) dockchain network join; test $? = 4")
	wantOutput(t, out, "bob was removed from acme")

	// The backup of step 4 restores the network, but never over existing data.
	wantOutput(t, runner.run("! dockchain restore --network acme acme.backup"), "there is already data")
	alice.run("dockchain network leave acme --remove --force")
	alice.run("dockchain restore --network acme --nobody-else acme.backup")
	wantOutput(t, alice.run("dockchain network --all --network acme"), "nothing: removed")
	wantOutput(t, alice.run("dockchain doctor || true"), "acme: this node is a member, as alice")
}

func wantOutput(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("the output lacks %q:\n%s", part, output)
		}
	}
}
