//go:build long

package scenarios

import (
	"flag"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/healing"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

var repairSeeds = flag.Uint64("repair-seeds", 1, "how many histories TestRepairAgreesWithTwin tries for each role")

func TestRepairAgreesWithTwin(t *testing.T) {
	t.Parallel()
	for seed := range *repairSeeds {
		for _, role := range []string{"author", "keeper", "registry", "cache"} {
			t.Run(fmt.Sprint(role, "-", seed+1), func(t *testing.T) {
				sim.Run(t, func(t *sim.T) { compareWithTwin(newTwinHistory(t, role, seed+1)) })
			})
		}
	}
}

func compareWithTwin(h *twinHistory) {
	t, m, intact := h.t, h.m, h.m.Config.Home
	defer m.Stop() // before its directory is removed
	for _, p := range h.peers {
		p.Stop()
	}
	m.Config.Home = damagetest.Copy(t, intact)
	m.Start()
	twin := h.ask()
	t.Logf("the twin serves %d of %d names", len(twin), len(h.questions))
	if len(twin) == 0 {
		t.Fatal("there is nothing to compare")
	}
	collectNow(t, m)
	kept := slices.DeleteFunc(slices.Clone(h.releases), func(img *world.Image) bool { return !m.Has(img) })
	m.Stop()

	var report node.RepairReport
	wentBack := h.r.IntN(6) == 0
	if wentBack {
		m.Config.Home, kept = t.TempDir(), nil
		wantNoError(t, onlyError(datadir.Restore(t.Context(), &h.backup, m.Config.Home, false, quietLog)))
		m.Start()
	} else {
		m.Config.Home = damagetest.Copy(t, intact)
		way, where := damagetest.Randomly(t, h.r, filepath.Join(m.Config.Home, "db", "records"))
		report = h.followMessages()
		t.Logf("%s %s: %+v", way, where, report)
		if way == "flipped" && len(report.Lost) > 0 {
			t.Error("a flipped bit has cost records")
		}
	}
	compare := func(when string) {
		got := h.ask()
		for name, excuses := range h.questions {
			isAsInBackup := wentBack && got[name] == h.atBackup[name]
			if got[name] != twin[name] && !isAsInBackup && !isExcused(report, excuses, got[name] != "") {
				t.Errorf("%s, %s gives %q, and %q at the twin: %v", when, name, got[name], twin[name], m.Skopeo().Pull(name).Err)
			}
		}
	}
	compare("alone")
	for _, img := range h.secrets {
		m.Skopeo().WantNoPartOf(img, append(h.w.Registry.List("eve/app", img), img.Name)...)
	}
	collectNow(t, m)
	for _, img := range kept {
		if !m.Has(img) {
			t.Errorf("the files of %s are deleted", img.ByDigest())
		}
	}
	if h.role == "registry" {
		return
	}
	if wentBack && h.role == "author" && m.StartPublish("app:fork", h.images[0]).Wait().Err == nil {
		t.Error("the author signs before its log has caught up")
	}
	h.peers[0].Start()
	time.Sleep(3 * time.Minute)
	if !wentBack && h.role != "cache" { // a cache would fetch what it has just collected
		report.Lost = slices.DeleteFunc(report.Lost, func(l healing.Line) bool { return l.Kind == "entries of logs" })
		maps.DeleteFunc(h.questions, func(name string, _ twinExcuses) bool { return strings.Contains(name, "@") })
		compare("with a peer")
	}
	h.publishAgain(report)
}

// followMessages starts the damaged node by doing what its errors and reports say.
func (h *twinHistory) followMessages() (report node.RepairReport) {
	t, m := h.t, h.m
	repair := func(yes bool) node.RepairReport {
		reports, err := node.Repair(m.Config, yes, quietLog)
		wantNoError(t, err)
		return reports[0]
	}
	err := m.TryStart()
	if err == nil {
		isSilent := nodeStatus(t, m).Lost == ""
		m.Stop()
		if report = repair(false); isSilent && len(report.Lost) > 0 {
			t.Error("the node has not reported its loss")
		}
		m.Start()
		return report
	}
	if found := damage.In(err); h.role == "cache" || found == nil || !strings.Contains(found.Fix, "dockchain repair") {
		t.Fatalf("the node does not start: %v", err)
	}
	if report = repair(false); report.Fillable && h.r.IntN(2) == 0 {
		report, _, err = node.Refill(m.Config, &h.backup, quietLog)
		wantNoError(t, err)
	}
	if len(report.Doubts) > 0 {
		if found := damage.In(m.TryStart()); found == nil || !strings.Contains(found.Fix, "dockchain repair --yes") {
			t.Fatalf("the node starts despite %q", report.Doubts)
		}
		repair(true)
	}
	m.Start()
	return report
}

// isExcused reports whether a report explains another answer than the twin's. A mere loss explains only a refusal.
func isExcused(r node.RepairReport, excuses twinExcuses, isServed bool) bool {
	covers := func(l healing.Line) bool {
		name, ok := excuses[l.Kind]
		return ok && (name == "" || l.From <= name && (l.To == "" || name <= l.To))
	}
	isDoubt := func(doubt string) bool {
		return strings.Contains(doubt, "block") || strings.Contains(doubt, "earlier value")
	}
	isBehind := slices.Contains(r.Lost, healing.Line{Kind: "the newest changes"})
	if isServed {
		isBehind = isBehind || slices.Contains(r.Lost, healing.Line{Kind: "cached images"}) && maps.Equal(excuses, cacheExcuses)
		hasReturned := func(l healing.Line) bool { return covers(l) && l.Kind != "entries of logs" }
		return isBehind || slices.ContainsFunc(r.Doubts, isDoubt) || slices.ContainsFunc(r.Returned, hasReturned)
	}
	return isBehind || slices.ContainsFunc(r.Lost, covers)
}

// publishAgain checks that the author's log goes on without a fork.
func (h *twinHistory) publishAgain(report node.RepairReport) {
	if h.role == "keeper" && len(report.Lost) > 0 {
		h.m.Follow(h.author, "*")
	}
	wantNoError(h.t, onlyError(h.m.API().NobodyElse(h.t.Context())))
	img := h.author.Publish("app:after", 200)
	time.Sleep(time.Minute)
	h.m.Skopeo().Pull(img.Name).WantImage(img)
	h.peers[0].Skopeo().Pull(img.Name).WantImage(img)
}
