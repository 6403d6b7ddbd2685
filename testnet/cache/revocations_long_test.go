//go:build long

package cache

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// revocationReason is what the author says. Every refusal must repeat it.
const revocationReason = "CVE-2026-1"

// A way is a way to ask for the image with the tag 1.
type way string

const (
	byPlatform      way = "the digest of amd64"
	byOtherPlatform way = "the digest of arm64"
	byDigest        way = "digest"
	byTag           way = "tag"
	byLink          way = "link"
)

// ways starts with the narrowest, so that a new reader must search for the platform's index.
var ways = []way{byPlatform, byOtherPlatform, byDigest, byTag, byLink}

// A taggedImage is an image to release. The images of one repository share the manifest of a platform that they have
// in the same position. Without platforms, the image is a single manifest.
type taggedImage struct {
	tag       string
	platforms []string
}

// A revocationCase is a row of the table: what an author releases, and how she revokes the image with the tag 1.
type revocationCase struct {
	name     string
	releases []taggedImage
	revoke   func(*testRelease) api.RevokeRequest
	spared   []way // these still lead to a valid release
}

func revocationCases() []revocationCase {
	platforms, others := []string{"linux/amd64", "linux/arm64"}, []string{"linux/amd64", "linux/s390x"}
	return []revocationCase{
		{"digest", []taggedImage{{"1", nil}, {"2", nil}}, revokeDigest, nil},
		{"index", []taggedImage{{"1", platforms}, {"2", platforms}}, revokeDigest, nil},
		{"tag of a manifest", []taggedImage{{"1", nil}}, revokeTag, nil},
		{"tag", []taggedImage{{"1", platforms}}, revokeTag, nil},
		{"older of two indexes", []taggedImage{{"1", platforms}, {"2", others}}, revokeDigest, []way{byPlatform}},
		{"newer of two indexes", []taggedImage{{"2", others}, {"1", platforms}}, revokeDigest, []way{byPlatform}},
		{
			"older of two tags", []taggedImage{{"1", platforms}, {"2", platforms}}, revokeTag,
			[]way{byPlatform, byOtherPlatform, byDigest},
		},
		{
			"newer of two tags", []taggedImage{{"2", platforms}, {"1", platforms}}, revokeTag,
			[]way{byPlatform, byOtherPlatform, byDigest},
		},
		{"key", []taggedImage{{"1", platforms}}, revokeKey, nil},
	}
}

func revokeTag(r *testRelease) api.RevokeRequest {
	return api.RevokeRequest{Target: "me/" + r.repo + ":1"}
}

func revokeDigest(r *testRelease) api.RevokeRequest {
	return api.RevokeRequest{Target: r.image.Root.Digest.String()}
}

// revokeKey spares only the log's first entry.
func revokeKey(r *testRelease) api.RevokeRequest {
	return api.RevokeRequest{Key: r.key}
}

// Each node serves an image, by any kind of reference, if and only if "verify" on that node reports no revocation.
func TestRevocationReachesEveryWay(t *testing.T) {
	for _, c := range testenv.Sample(t, revocationCases(), 2) {
		t.Run(c.name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newRevocationLab(t, c.releases)
				x.wantAnswers("before the revocation", ways)
				x.revoke(c.revoke)
				x.wantAnswers("after the revocation", c.spared)
			})
		})
	}
}

// wantAnswers lets everybody ask in every way. Only the ways in served may lead to the image.
func (x *revocationLab) wantAnswers(when string, served []way) {
	for _, a := range x.askers() {
		for _, w := range ways {
			if !a.canAsk(w) {
				continue
			}
			cell, want := fmt.Sprintf("%s, %s asks by %s", when, a.name, w), slices.Contains(served, w)
			for client, err := range a.ask(x.t.Context(), w) {
				// The answer to HEAD has no body, and so no reason.
				if problem := checkAnswer(err, want, client != "HEAD"); problem != "" {
					x.t.Errorf("%s: %s %s", cell, client, problem)
				}
			}
			v, err := a.node.API().Verify(x.t.Context(), a.release.target(w), nil)
			if err == nil {
				err = revocationIn(v.Verdict)
			}
			if problem := checkAnswer(err, want, true); problem != "" {
				x.t.Errorf("%s: verify %s", cell, problem)
			}
		}
	}
}

// checkAnswer describes what is wrong with the result of a request, or returns "".
func checkAnswer(err error, wantServed, wantReason bool) string {
	switch {
	case wantServed && err != nil:
		return fmt.Sprintf("fails with %v, want the image", err)
	case !wantServed && err == nil:
		return "succeeds, want a refusal"
	case !wantServed && wantReason && !strings.Contains(err.Error(), revocationReason):
		return fmt.Sprintf("fails with %v, want the author's reason", err)
	}
	return ""
}

// revocationIn returns an error unless v says that its release is not revoked.
func revocationIn(v ledger.Verdict) error {
	i := slices.IndexFunc(v.Reasons, func(r ledger.Reason) bool { return r.Rule == ledger.RuleUnrevoked })
	switch {
	case i < 0:
		return fmt.Errorf("a verdict that ignores revocations: %+v", v)
	case !v.Reasons[i].OK:
		return fmt.Errorf("the verdict %q", v.Reasons[i].Text)
	}
	return nil
}
