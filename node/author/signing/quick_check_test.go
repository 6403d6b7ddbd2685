package signing

import (
	"testing"
	"testing/synctest"
	"time"
)

// Repeated checks for one append query the peers only once, and a slow peer is skipped for a while.
func TestQuickChecks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var g quickChecks
		if !g.begin() || g.begin() {
			t.Error("a word is asked about twice, or not at all")
		}
		g.markSlow("slow")
		for _, step := range []struct {
			after  time.Duration
			trusts bool
		}{{quickCheckTTL, false}, {slowPeerCooldown / 2, false}, {slowPeerCooldown, true}} {
			time.Sleep(step.after)
			if !g.begin() {
				t.Errorf("after %v the next word is not asked about", step.after)
			}
			if g.isResponsive("slow") != step.trusts || !g.isResponsive("quick") {
				t.Errorf("after %v: slow peer waited for: %v", step.after, g.isResponsive("slow"))
			}
		}
	})
}
