package main

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

func wantPhrases(t *testing.T, shown string, phrases ...string) {
	t.Helper()
	for _, p := range phrases {
		if !strings.Contains(oneLine(shown), p) {
			t.Errorf("want %q in:\n%s", p, shown)
		}
	}
}

func TestTablesKeepReasons(t *testing.T) {
	t.Parallel()
	u := newUI(nil, nil)
	u.forceTTY = true
	const name = "registry.example/a-team/an-image-with-a-long-name:1.0"
	for _, why := range []string{"no peer has it", "verification failed: needs 1 trusted signature, has 0; not signed by alice or bob"} {
		pull := api.PullRecord{Started: u.now(), Name: name, State: "failed", FromUpstream: 21e6, Why: why}
		repo, trust := filled[api.Repository](), filled[api.TrustStatus]()
		repo.Tags[0].Error, trust.People[0].Keys[0].Fault = why, why
		for width := minWidth; width <= 200; width += 10 {
			wantPhrases(t, u.writeFitted(pullsView(u, []api.PullRecord{pull}), width, false), name, "failed registry 21 MB", why)
			for _, v := range []view{
				imagesView(api.CheckedAll{Images: []api.Checked{{Names: []string{name}, State: "refused", Why: why}}}),
				signaturesView(authorlog.CheckedSignatures{Signatures: []authorlog.CheckedSignature{{Name: "ann", Why: why}}}),
				repoView(u, repo),
				trustView(trust),
			} {
				wantPhrases(t, u.writeFitted(v, width, false), why)
			}
		}
	}
}

func TestPullsShowEverySource(t *testing.T) {
	t.Parallel()
	u := newUI(nil, nil)
	u.forceTTY = true
	v := pullsView(u, []api.PullRecord{
		{Started: u.now(), Name: "quay.io/org/app:1", State: "done", FromPeers: 10e6, FromNeighbours: 4e6, FromUpstream: 2e6},
		{Started: u.now(), Name: "alice/app:1", State: "done", FromDisk: 1e6},
	})
	const want = `WHEN      IMAGE              STATE  SOURCE      TOOK  CLIENT
just now  quay.io/org/app:1  done   peers 6 MB   0 s  -
  also 4 MB from neighbours and 2 MB from registry
just now  alice/app:1        done   disk 1 MB    0 s  -
`
	if got := u.writeFitted(v, 80, false); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestViewsCountImagesAlike(t *testing.T) {
	t.Parallel()
	u := newUI(nil, nil)
	s := api.Status{Images: 2, StoredImages: 3, Blobs: 9, Bytes: 36e6}
	here := api.ImagesHere{
		Total: 3, Bytes: 70e6, ImageBytes: 36e6, Reserved: 33e6,
		Kinds: []api.KindHere{{Kind: "database", Bytes: 34e6}},
	}
	wantPhrases(t, u.writeFitted(statusView(u, s), 80, false), "3 images in 9 files, 36 MB")
	wantPhrases(t, u.writeFitted(statusSummaryView(u, s), 80, false), "3 here, 36 MB")
	wantPhrases(t, u.writeFitted(localImagesView(u, here, false), 80, false), "3 images, 36 MB;", "database: 1 MB,")
}

func TestDiffSummary(t *testing.T) {
	t.Parallel()
	starts := []api.Setting{{Name: "Cmd"}}
	for _, c := range []struct {
		diff api.PlatformDiff
		want string
	}{
		{api.PlatformDiff{Answer: api.SameFiles, UnreadLayers: 1}, "same files: the layers and the runtime settings are equal"},
		{api.PlatformDiff{Answer: api.SameFiles, Compared: 4}, "same files: 4 files and the runtime settings are equal"},
		{api.PlatformDiff{Answer: api.Different, Starts: starts}, "different: only the runtime settings differ"},
		{
			api.PlatformDiff{Answer: api.Different, Compared: 5, Differing: 1, UnreadLayers: 2, Starts: starts},
			"different: 1 of 5 files differs, and so do the runtime settings (not counting 2 common layers)",
		},
	} {
		if got := diffSummary(c.diff); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestQuickstartEndsWithNextCommands(t *testing.T) {
	t.Parallel()
	for _, terminal := range []bool{true, false} {
		var out, notes strings.Builder
		u := newUI(&out, &notes)
		u.forceTTY = terminal
		if err := (quickstartResult{Magnet: "magnet:?"}).finish(u); err != nil {
			t.Fatal(err)
		}
		if hasLink := out.String() == "magnet:?\n"; hasLink == terminal {
			t.Errorf("terminal %v: stdout has %q", terminal, out.String())
		}
		wantPhrases(t, notes.String(), "dockchain run --detach")
	}
}
