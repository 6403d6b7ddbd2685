//go:build e2e

package network

import (
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// These cases show what a command uploads, and whether it signs before or after that.
func TestRegistryKeeperUploads(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	cases := []struct {
		name string
		run  func(*keeperLab)
	}{
		{"refused-layer", (*keeperLab).refusedLayerSignsNothing},
		{"deleted-release", (*keeperLab).deletedReleaseIsNamed},
		{"revoked-name", (*keeperLab).revokedImageStaysDeleted},
		{"refused-release", (*keeperLab).refusedReleaseSendsNothing},
		{"move", (*keeperLab).moveCopiesReleases},
		{"failed-move", (*keeperLab).failedMoveSignsNothing},
		{"two-machines", (*keeperLab).slowUploadForksNothing},
		{"same-registry", (*keeperLab).ownImageIsMounted},
		{"interrupted", (*keeperLab).interruptedRevokeIsNotKept},
	}
	for _, c := range testenv.Sample(t, cases, 2) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.run(newKeptLab(t))
		})
	}
}

// image returns an image whose largest blob is its layer.
func (l *keeperLab) image(seed uint64) *testnet.Layout {
	return testnet.Image{Seed: 18110 + seed, Layers: []int64{64 << 10}}.Lay(l.t)
}

func (l *keeperLab) refusedLayerSignsNothing() {
	large, small := l.image(1), l.image(2)
	l.registry.impose(func(req *http.Request) int {
		return statusIf(completesUpload(req, fixture.LargestBlob(large)), http.StatusRequestEntityTooLarge)
	})
	before := l.alice.ownLog()
	if out, code := l.alice.run(publishLine(large, "1"), nil); code != 1 || strings.Contains(out, "Kept by") {
		l.t.Errorf("the refused publish ends with %d, want 1", code)
	}
	if after := l.alice.ownLog(); after.Root != before.Root {
		l.t.Errorf("the refused publish signs %d entries", after.Size-before.Size)
	}
	l.user().gets(l.alice.publishKept(small, "1"), small)
}

func (l *keeperLab) deletedReleaseIsNamed() {
	deleted := l.image(1)
	link := l.alice.publishKept(deleted, "1")
	l.registry.deleteRelease(deleted)

	l.alice.types("dockchain doctor | cat", 0, "lacks", "app:1", claimLine)
	l.alice.types(publishLine(l.image(2), "2"), 0, "Kept by", "lacks", "app:1", claimLine)
	l.alice.types("dockchain revoke me/app:2 --yes", 0, "Kept by", "lacks", "app:1", claimLine)
	if l.registry.hasRelease(deleted) {
		l.t.Error("an unrelated command uploads the deleted release")
	}

	if out, code := l.alice.run(claimLine, nil); code != 0 || strings.Contains(out, "lacks") {
		l.t.Error("the claim does not restore the release")
	}
	l.user().gets(link, deleted)

	l.registry.deleteRelease(deleted)
	l.alice.publishKept(deleted, "1")
	l.user().gets(link, deleted)
}

// She has deleted the image because it has a secret. That she forgot its second name must not bring it back.
func (l *keeperLab) revokedImageStaysDeleted() {
	secret, other := l.image(1), l.image(2)
	l.alice.types(publishLine(secret, "1")+" --as me/app:stable", 0, "Kept by")
	link := l.alice.publishKept(other, "2")
	l.alice.types("dockchain revoke me/app:1 --yes --reason leaks", 0, "Kept by")
	l.registry.deleteRelease(secret)
	l.registry.deleteRelease(other)

	l.alice.types(claimLine, 0)
	if l.registry.hasRelease(secret) {
		l.t.Error("the claim uploads an image with a revoked name")
	}
	l.user().gets(link, other)
}

func (l *keeperLab) refusedReleaseSendsNothing() {
	blocked, revoked := l.image(1), l.image(2)
	l.alice.publishKept(blocked, "1")
	l.alice.publishKept(revoked, "2")
	l.alice.types("dockchain block me/app:1 --reason unlicensed", 0)
	l.alice.types("dockchain revoke --yes "+revoked.Root.Digest.String(), 0, "Kept by")
	l.registry.deleteRelease(blocked)
	l.registry.deleteRelease(revoked)

	for why, img := range map[string]*testnet.Layout{"blocked": blocked, "revoked": revoked} {
		before := l.registry.uploaded.Load()
		if out, code := l.alice.run(publishLine(img, "3"), nil); code == 0 || !strings.Contains(out, why) {
			l.t.Errorf("a %s image is not refused as such", why)
		}
		if sent := l.registry.uploaded.Load() - before; sent > 0 {
			l.t.Errorf("the publish of a %s image uploads %d bytes", why, sent)
		}
	}
}

// prepareMove publishes img as app:1. It returns the link, and a machine that lacks img and is about to move.
func (l *keeperLab) prepareMove(img *testnet.Layout) (link string, mover laptop) {
	l.alice.types("dockchain author claim "+nextNamespace, 0)
	mover = l.copyOf(l.alice)
	mover.setKeeper(nextNamespace)
	return l.alice.publishKept(img, "1"), mover
}

func (l *keeperLab) moveCopiesReleases() {
	img := l.image(1)
	link, mover := l.prepareMove(img)
	mover.types(publishLine(l.image(2), "2"), 0, "Kept by "+nextNamespace)
	l.user().gets(link, img)
	l.registry.deleteRepository()
	l.stranger(nextNamespace, mover).gets("alice/app:1", img)
}

func (l *keeperLab) failedMoveSignsNothing() {
	img, next := l.image(1), l.image(2)
	_, mover := l.prepareMove(img)
	l.registry.impose(func(req *http.Request) int {
		isLayer := strings.HasSuffix(req.URL.Path, fixture.LargestBlob(img).String())
		return statusIf(req.Host == keeperHost && isLayer, http.StatusNotFound)
	})
	mover.types(publishLine(next, "2"), 1, claimLine+" --end")
	if got, want := mover.ownLog(), l.alice.ownLog(); got.Size > want.Size {
		l.t.Errorf("the failed move signs %d entries", got.Size-want.Size)
	}

	mover.types(claimLine+" --end", 0)
	mover.types(publishLine(next, "2"), 0, "Kept by "+nextNamespace)
	l.stranger(nextNamespace, mover).gets("alice/app:2", next)
}

func (l *keeperLab) slowUploadForksNothing() {
	slow, quick, other := l.image(1), l.image(2), l.copyOf(l.alice)
	other.setKeeper(keeperNamespace)
	layer := l.registry.hold(func(req *http.Request) bool { return completesUpload(req, fixture.LargestBlob(slow)) })
	_, code := l.alice.run(publishLine(slow, "1"), func(*exec.Cmd) {
		defer layer.release()
		layer.await(l.t)
		other.publishKept(quick, "2")
	})
	if code != 0 {
		l.t.Fatal("the slow publish fails")
	}
	u := l.stranger(keeperNamespace, l.alice)
	u.gets("alice/app:1", slow)
	u.gets("alice/app:2", quick)
}

func (l *keeperLab) ownImageIsMounted() {
	const size = 4 << 20
	img := testnet.Image{Seed: 18120, Layers: []int64{size / 2, size / 2}}.Lay(l.t)
	tool.New(l.t, "skopeo").Must("copy", "-q", "--preserve-digests", "--dest-tls-verify=false",
		"oci:"+img.Dir, "docker://"+l.registry.gate.hub+"/alice/app:1")

	before := l.registry.uploaded.Load()
	l.alice.types("dockchain publish docker://"+keeperNamespace+"/app:1 --as me/app:1 --yes", 0, "Kept by")
	if sent := l.registry.uploaded.Load() - before; sent > size*2/100 {
		l.t.Errorf("the command uploads %d bytes for an image of %d, want at most 2%%", sent, size)
	}
	l.stranger(keeperNamespace, l.alice).gets("alice/app:1", img)
}

func (l *keeperLab) interruptedRevokeIsNotKept() {
	link := l.alice.publishKept(l.image(1), "1")
	log := l.registry.hold(func(req *http.Request) bool {
		return req.Method == http.MethodPut && strings.HasSuffix(req.URL.Path, "/manifests/log")
	})
	out, code := l.alice.run("dockchain revoke me/app:1 --yes --reason leaks", func(cmd *exec.Cmd) {
		log.await(l.t)
		if err := cmd.Process.Signal(os.Interrupt); err != nil {
			l.t.Error(err)
		}
	})
	l.registry.heal()
	if code == 0 {
		l.t.Error("the interrupted command succeeds")
	}
	fixture.WantWords(l.t, "the interrupted command", out, "not kept", claimLine)

	l.alice.types(claimLine, 0)
	l.user().types("dockchain fetch '"+link+"'", 12, "leaks")
}
