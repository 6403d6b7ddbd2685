package scenarios

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// copying is a node that keeps copies, and two machines that have theirs copied there. It gave the
// first of them a name.
func copying(t testing.TB) (net *testnet.Net, keeper, web, db *testnet.Node) {
	t.Helper()
	to := ""
	net = testnet.New(t, 1).Configure(func(i int, cfg *node.Config) {
		if i > 0 {
			cfg.JournalCopy = []string{to}
		}
	}).Start()
	keeper = net.Node(0)
	to = keeper.ID().String()
	web, db = net.Add(keeper), net.Add(keeper)
	callIt(t, keeper, "web", web)
	return net, keeper, web, db
}

func callIt(t testing.TB, by *testnet.Node, name string, who *testnet.Node) {
	t.Helper()
	if err := by.Primary().Actions.People.SetAlias(t.Context(), api.Alias{Name: name, Author: string(who.Primary().Me.ID)}); err != nil {
		t.Fatal(err)
	}
}

func allOf(t testing.TB, keeper *testnet.Node, req api.JournalRequest) ([]api.HostEntry, error) {
	t.Helper()
	page, err := fixture.APIOf(keeper).AllJournals(t.Context(), req)
	return page.Entries, err
}

// awaitCopy waits until a node tells of a copy what is wanted.
func awaitCopy(t testing.TB, keeper *testnet.Node, host string, entries uint64, wrong string) {
	t.Helper()
	testnet.AwaitNil(t, fmt.Sprintf("%d entries of %s, %q", entries, host, wrong), func() error {
		s, err := fixture.APIOf(keeper).Status(t.Context())
		if err == nil && !slices.ContainsFunc(s.JournalCopies, func(c api.JournalCopy) bool {
			return c.Name == host && c.Entries == entries && c.Wrong == wrong
		}) {
			err = fmt.Errorf("%+v", s.JournalCopies)
		}
		return err
	})
}

func awaitCopiedTo(t testing.TB, n *testnet.Node, trouble string) {
	t.Helper()
	testnet.AwaitNil(t, "the machine to say "+trouble, func() error {
		s, err := fixture.APIOf(n).Status(t.Context())
		if err == nil && (len(s.JournalCopiedTo) != 1 || !strings.Contains(s.JournalCopiedTo[0].Error, trouble) || trouble == "" && s.JournalCopiedTo[0].Behind != 0) {
			err = fmt.Errorf("%+v", s.JournalCopiedTo)
		}
		return err
	})
}

// After a machine loses its disk, its events remain available in the copy of its journal, merged with those of other
// machines. Journals of untrusted authors are not copied.
func TestJournalOfALostMachine(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, keeper, web, db := copying(t)
		write(t, keeper, 0, 10)
		write(t, web, 10, 800)
		write(t, db, 800, 810)
		awaitCopy(t, keeper, "web", 790, "")
		awaitCopiedTo(t, web, "")
		awaitCopiedTo(t, db, "keeps no copy for this author")
		if _, err := os.Stat(keeper.Home() + "/journal-copies/" + string(db.Primary().Me.ID)); err == nil {
			t.Error("something of a stranger is kept")
		}
		callIt(t, keeper, "db", db)
		awaitCopy(t, keeper, "db", 10, "")
		web.Stop()
		if err := os.RemoveAll(web.Home()); err != nil {
			t.Fatal(err)
		}
		keeper.Restart()
		list, err := allOf(t, keeper, api.JournalRequest{Limit: 1000})
		if err != nil || len(list) != 810 {
			t.Fatalf("%d entries, %v", len(list), err)
		}
		for i, e := range list {
			host := "web"
			if i < 10 {
				host = "me"
			} else if i >= 800 {
				host = "db"
			}
			if e.Host != host || e.Name != fmt.Sprint("web-", i) {
				t.Fatalf("entry %d is %+v", i, e)
			}
		}
		list, err = allOf(t, keeper, api.JournalRequest{Container: "web-500"})
		if err != nil || len(list) != 1 || list[0].Number != 490 {
			t.Errorf("%+v, %v", list, err)
		}
	})
}

// A journal that is rolled back to an old backup is detected, as are later entries. The copy keeps its entries.
func TestCopiedJournalSetBack(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, keeper, web, _ := copying(t)
		write(t, web, 0, 100)
		awaitCopy(t, keeper, "web", 100, "")
		web.Stop()
		old := web.Backup()
		web.Start()
		join(keeper, web)
		write(t, web, 100, 200)
		awaitCopy(t, keeper, "web", 200, "")
		web.Stop()
		web.Restore(old).Start()
		join(keeper, web)
		awaitCopy(t, keeper, "web", 200, "shorter")
		awaitCopiedTo(t, web, "more entries than the journal here")
		write(t, web, 1000, 1200)
		awaitCopy(t, keeper, "web", 200, "changed")
		if !keeper.Log("was changed on its machine") {
			t.Error("the log does not name it")
		}
		list, err := allOf(t, keeper, api.JournalRequest{Limit: 1000})
		if err != nil || len(list) != 200 || list[199].Name != "web-199" {
			t.Errorf("%d entries, %v", len(list), err)
		}
	})
}

// Journal replication resumes after a network partition.
func TestJournalCopyOverACut(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, keeper, web, _ := copying(t)
		write(t, web, 0, 100)
		awaitCopy(t, keeper, "web", 100, "")
		net.Cut(web, keeper)
		write(t, web, 100, 3000)
		testnet.Await(t, "the cut to be noticed", func() bool {
			s, err := fixture.APIOf(web).Status(t.Context())
			return err == nil && s.JournalCopiedTo[0].Error != "" && s.JournalCopiedTo[0].Behind >= 2900 // more where the last answer was cut off
		})
		net.Heal(web, keeper)
		awaitCopy(t, keeper, "web", 3000, "")
	})
}

// A restored machine starts a new journal, which is copied alongside the old one.
func TestCopiedJournalOfARestoredMachine(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, keeper, web, _ := copying(t)
		write(t, web, 0, 100)
		awaitCopy(t, keeper, "web", 100, "")
		web.Stop()
		restoreTo(t, web, web.Backup()).Start()
		join(keeper, web)
		write(t, web, 100, 110)
		awaitCopy(t, keeper, "web", 11, "") // the first one names the journal before
		list, err := allOf(t, keeper, api.JournalRequest{Limit: 1000, Container: "web-99"})
		if err != nil || len(list) != 1 {
			t.Errorf("%+v, %v", list, err)
		}
	})
}

// Following all hosts yields each entry once, including from hosts that join later and from restarted journals.
func TestAllJournalsAreFollowed(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, keeper, web, db := copying(t)
		write(t, keeper, 0, 3)
		write(t, web, 10, 13)
		awaitCopy(t, keeper, "web", 3, "")
		page, err := fixture.APIOf(keeper).AllJournals(t.Context(), api.JournalRequest{Limit: 4})
		if err != nil || len(page.Entries) != 4 {
			t.Fatalf("%+v, %v", page, err)
		}
		seen := map[string]int{}
		follow := func(want int) {
			for len(seen) < want {
				page, err = fixture.APIOf(keeper).AllJournals(t.Context(), api.JournalRequest{Ends: page.Next, Limit: 100, Wait: time.Second})
				if err != nil {
					t.Fatal(err)
				}
				for _, e := range page.Entries {
					seen[e.Host+" "+e.Action+" "+e.Name]++
				}
			}
		}
		write(t, keeper, 20, 25)
		write(t, web, 30, 500)
		follow(475)
		write(t, db, 600, 610)
		callIt(t, keeper, "db", db)
		follow(485)
		web.Stop()
		restoreTo(t, web, web.Backup()).Start()
		join(keeper, web)
		write(t, web, 700, 710)
		follow(496) // the first one names the journal before
		for what, times := range seen {
			if times != 1 {
				t.Errorf("%s came %d times", what, times)
			}
		}
		if seen["me start web-0"]+seen["web start web-10"] > 0 {
			t.Error("what there was before came, too")
		}
	})
}
