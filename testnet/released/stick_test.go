package released_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/released"
)

// expectedStick describes a stick with the log of one author, whom the test calls alice.
type expectedStick struct {
	Author  string
	Entries uint64 // of her log
	Release stickImage
	Magnet  string     // the beginning of that release's link
	Revoked stickImage // only in her log
	Cached  stickImage // of another registry
}

type stickImage struct{ Name, Digest string }

// A node without peers or registries imports a released stick, and serves its images, also after a restart.
func TestReleasedStick(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{"15ca45e", "4c9ca68"} {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			checkStick(t, commit)
		})
	}
}

func checkStick(t *testing.T, commit string) {
	release := "testdata/" + commit + "/stick"
	want := readExpected[expectedStick](t, release)
	dir := released.Unpack(t, release)
	home := filepath.Join(dir, "home")

	n := start(t, home, onDayOfData(commit))
	importStick(t, api.NewLocalClient(n.Handler()), filepath.Join(dir, "stick"), want)
	checkStickImages(t, n, want)
	n.stop()
	checkStickImages(t, start(t, home, onDayOfData(commit)), want)
}

func importStick(t *testing.T, c *api.Client, stick string, want expectedStick) {
	t.Helper()
	if err := c.SetAlias(t.Context(), api.Alias{Name: "alice", Author: want.Author}); err != nil {
		t.Fatal(err)
	}
	res, err := c.ImportStick(t.Context(), api.StickImportRequest{Source: "oci:" + stick}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got []stickImage
	for _, img := range res.Images {
		if img.Error != "" {
			t.Errorf("importing %s: %s", img.Ref, img.Error)
		}
		got = append(got, stickImage{img.Ref, img.Digest})
	}
	if images := []stickImage{want.Release, want.Cached}; !slices.Equal(got, images) {
		t.Errorf("the imported images are %v, want %v", got, images)
	}
	if len(res.Logs) != 1 || res.Logs[0].Author != want.Author || res.Logs[0].Entries != want.Entries {
		t.Errorf("the imported logs are %+v, want %d entries of %s", res.Logs, want.Entries, want.Author)
	}
}

func checkStickImages(t *testing.T, n *running, want expectedStick) {
	t.Helper()
	c := api.NewLocalClient(n.Handler())
	checkPull(t, n, want.Cached.Name, want.Cached.Digest)
	checkPull(t, n, want.Release.Name, want.Release.Digest)
	checkRelease(t, c, want.Release.Name, want.Release.Digest, want.Magnet)
	checkRevoked(t, n, c, want.Revoked.Name, want.Revoked.Digest)
	v, err := c.Verify(t.Context(), want.Revoked.Name, nil)
	isRevocation := func(r ledger.Reason) bool { return r.Rule == ledger.RuleUnrevoked && !r.OK }
	if err != nil || v.Verdict.Accepted || !slices.ContainsFunc(v.Verdict.Reasons, isRevocation) {
		t.Errorf("verifying %s: %+v, %v, want a refusal because it is revoked", want.Revoked.Name, v, err)
	}
}
