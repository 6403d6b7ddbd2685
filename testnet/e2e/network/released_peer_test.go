//go:build e2e

package network

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// rollingUpgradeFrom is the release whose nodes must work together with today's.
const rollingUpgradeFrom = "4c9ca68"

// oldProgram returns the path of the program of rollingUpgradeFrom.
func oldProgram(t *testing.T) string { return fixture.ProgramOf(t, rollingUpgradeFrom) }

// During a rolling upgrade, the released program can have any role beside today's.
func TestReleasedPeer(t *testing.T) {
	t.Parallel()
	old, current := oldProgram(t), fixture.Program(t)
	for role, test := range map[string]func(*testing.T){
		"author": func(t *testing.T) { testAuthorAndReader(t, old, current) },
		"reader": func(t *testing.T) { testAuthorAndReader(t, current, old) },
		"keeper": func(t *testing.T) { testKeeperAndUsers(t, old, current) },
		"job":    func(t *testing.T) { testKeeperAndUsers(t, current, old) },
		"member": testMixedSite,
	} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

// The reader finds and fetches a release, and learns of a later one and of a revocation without asking.
func testAuthorAndReader(t *testing.T, authorProgram, readerProgram string) {
	lab := newRoadLab(t)
	author := lab.startProgram(authorProgram)
	first := author.release("app:1", 1)
	reader := lab.startProgram(readerProgram, "--bootstrap", author.addr())
	reader.awaitFound(first)
	reader.fetch(first.ref(), first.layout, nil)

	second := author.release("app:2", 2)
	reader.awaitFound(second)
	reader.fetch(second.ref(), second.layout, nil)
	author.revoke(first, reader)
	checkNoPenalties(t, author, reader)
}

// An author and her job publish through a keeper. After both have gone, a reader gets their releases from it.
func testKeeperAndUsers(t *testing.T, keeperProgram, userProgram string) {
	lab := newRoadLab(t)
	keeper := lab.startProgram(keeperProgram)
	author := lab.startProgram(userProgram, "--bootstrap", keeper.addr())
	id := author.release("other:1", 1).author
	if _, err := keeper.Pin(t.Context(), api.PinRequest{Target: id + "/app:*", Follow: true}, nil); err != nil {
		t.Fatal(err)
	}
	byAuthor, byJob := gzipAndPlainLayers(t), gzipAndPlainLayers(t, 7)
	asAuthor := []string{"DOCKCHAIN_HOME=" + author.Home()}
	runProgram(t, author.place, asAuthor, userProgram,
		"publish", "oci:"+byAuthor.Dir, "--as", "me/app:1", "--keeper", keeper.addr())
	key := runProgram(t, author.place, asAuthor, userProgram, "author", "ci-key", "--keeper", keeper.addr())
	checkNoPenalties(t, keeper, author)
	author.Stop()

	runProgram(t, author.place, []string{"DOCKCHAIN_CI_KEY=" + key}, userProgram,
		"publish", "oci:"+byJob.Dir, "--as", "me/app:2")

	reader := lab.startProgram(userProgram, "--bootstrap", keeper.addr())
	reader.fetch(id+"/app:1", byAuthor, nil)
	reader.fetch(id+"/app:2", byJob, nil)
	checkNoPenalties(t, keeper, reader)
}

// Members of both versions download each image once, exchange tags in an outage, and keep private images in the site.
// The old member still has its images after its upgrade.
func testMixedSite(t *testing.T) {
	l := newVersionLab(t, rollingUpgradeFrom)
	verified := l.verifiedRegistry()
	site := []string{"--site", "team", "--site-secret", l.file("secret", "what only this team knows")}
	old, current := l.machine(), l.machine()
	old.start(l.old, site...)
	current.start(l.current, append(site, "--bootstrap", old.place.Inside.String())...)
	for _, m := range []*versionMachine{old, current} {
		m.awaitPeer(func(p api.PeerStatus) bool { return p.Site == "member" })
	}
	var public, private []versionImage
	for _, order := range [][2]*versionMachine{{old, current}, {current, old}} {
		open, closed := l.image(l.public), l.image(l.private)
		order[0].wantImages(open, closed)
		order[1].wantImages(open, closed)
		l.wantOneCopy(open)
		l.wantOneCopy(closed)
		public, private = append(public, open), append(private, closed)
	}
	l.wantPrivate(old, private...)
	l.wantPrivate(current, private...)

	fromOld, fromCurrent := l.image(verified), l.image(verified)
	old.wantImages(fromOld)
	current.wantImages(fromCurrent)
	l.inOutage(func() {
		old.wantImages(fromCurrent)
		current.wantImages(fromOld)
		current.Stop()
		old.start(l.current, site...)
		old.wantImages(slices.Concat(public, private, []versionImage{fromOld, fromCurrent})...)
	})
}

// startProgram starts program as a public node that has no name server.
func (l *roadLab) startProgram(program string, args ...string) *roadNode {
	l.t.Helper()
	p, err := l.Public(netns.Link{})
	if err != nil {
		l.t.Fatal(err)
	}
	args = append(args, "--reach", "public", "--mainline-dht=false")
	process := testnet.RunWithin(l.t, p.WithinResolving(os.DevNull), program, testnet.Home(l.t), args...)
	return &roadNode{Process: process, place: p, lab: l}
}

// runProgram runs a command line in a place, as a new user with the variables in env. It returns the standard output.
func runProgram(t *testing.T, p *netns.Place, env []string, line ...string) string {
	t.Helper()
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	full := append(p.WithinResolving(os.DevNull), line...)
	cmd := exec.CommandContext(ctx, full[0], full[1:]...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + testnet.Home(t)}, env...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%q: %v\n%s", line, err, &stderr)
	}
	return string(out)
}
