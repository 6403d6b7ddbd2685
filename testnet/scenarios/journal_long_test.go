//go:build long

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Verification detects any tampering with the journal's files.
func TestJournalRewritten(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		author, three := journaling(t)
		write(t, author, 0, 300)
		awaitSeen(t, author, 300)
		author.Stop()
		old := author.Backup()
		author.Start()
		join(author, three...)
		write(t, author, 300, 1000)
		awaitSeen(t, author, 1000)
		author.Stop()
		whole := author.Backup()
		dirs, err := filepath.Glob(filepath.Join(author.Home(), "journal", "*"))
		if err != nil || len(dirs) != 1 {
			t.Fatal(dirs, err)
		}
		dir, file := dirs[0], filepath.Join(dirs[0], "0000000000000000.entries")
		for _, c := range []struct {
			name   string
			tamper func(t testing.TB)
			fault  string // of the journal itself
			state  string // of each witness; "": none is asked
		}{
			{"untouched", func(testing.TB) {}, "", api.JournalSame},
			{"one entry changed", func(t testing.TB) {
				all := records(t, file)
				all[700][40] ^= 1
				keep(t, file, all)
			}, "entry 700 is changed", api.JournalSame},
			{"one entry changed with its hash", func(t testing.TB) {
				all := records(t, file)
				all[700] = rewritten(all[700])
				keep(t, file, all)
			}, "", api.JournalDifferent},
			{"one entry removed", func(t testing.TB) {
				all := records(t, file)
				keep(t, file, append(all[:700], all[701:]...))
			}, "", api.JournalAhead},
			{"one entry removed, another written", func(t testing.TB) {
				all := records(t, file)
				keep(t, file, append(all[:700], append(all[701:], all[5])...))
			}, "", api.JournalDifferent},
			{"the end cut off", func(t testing.TB) { keep(t, file, records(t, file)[:900]) }, "", api.JournalAhead},
			{"an old backup of the journal", func(t testing.TB) {
				if err := os.RemoveAll(dir); err != nil {
					t.Fatal(err)
				}
				if err := os.CopyFS(dir, os.DirFS(filepath.Join(old, "journal", filepath.Base(dir)))); err != nil {
					t.Fatal(err)
				}
			}, "", api.JournalAhead},
			{"an old backup of everything", func(testing.TB) { author.Restore(old) }, "", api.JournalAhead},
			{"an old backup, and more happened", func(t testing.TB) {
				author.Restore(old).Start()
				write(t, author, 2000, 3000)
				author.Stop()
			}, "", api.JournalDifferent},
			{"the journal deleted", func(t testing.TB) {
				if err := os.RemoveAll(dir); err != nil {
					t.Fatal(err)
				}
			}, "", ""},
		} {
			author.Restore(whole)
			c.tamper(t)
			author.Start()
			join(author, three...)
			testnet.AwaitNil(t, c.name+": verify to tell", func() error {
				got, err := fixture.APIOf(author).VerifyJournal(t.Context())
				if err != nil {
					return err
				}
				fault := ""
				for _, f := range got.Faults {
					fault += f.String()
				}
				bad := fault != c.fault || c.state == "" && (got.Before == nil || got.Before.Cosigned != 1000)
				for _, w := range got.Witnesses {
					bad = bad || w.State != c.state
				}
				if bad {
					return fmt.Errorf("%+v", got)
				}
				return nil
			})
			author.Stop()
		}
	})
}
