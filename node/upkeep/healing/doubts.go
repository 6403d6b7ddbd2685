package healing

import (
	"errors"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/store/salvaged"
)

// saveDoubts records the losses that may make the node serve what it had refused.
func (m *Mender) saveDoubts() error {
	if m.lost.IsPureCache || m.lost.WasMissing || m.lost.Stage != loss.Found {
		return nil // a pure cache refuses in doubt, and otherwise the user has decided
	}
	incomplete, logsErr := salvaged.In(m.deps.Store.Storage()).All()
	noticed, noticesErr := m.authorsWithLostNotices()
	self := authorkeys.In(m.dir.home).ID()
	own, _ := m.deps.Ledger.Head(self) // it may be lost
	mayLackRemovals := incomplete[m.deps.Founder].Size > 0 ||
		m.lost.MayHave(recordkind.LogHead+string(m.deps.Founder))
	mayHaveReleases := max(own.Size, incomplete[self].Size) > 1
	for text, applies := range map[string]bool{
		"a tag, alias or setting may be back at an earlier value": m.lost.HasOutdated,
		"a block may be missing":                                  m.lost.Touches(recordkind.Block),
		"a domain may lead to another author than before":         m.lost.Touches(recordkind.DomainOwner),
		"a revocation or a frozen log may be forgotten":           len(noticed) > 0,

		"a removed member may get in, unless a peer or a backup has supplied the removal": m.deps.Founder != "" &&
			mayLackRemovals,
		"a tag under me/ that you deleted or pushed again may show its release": mayHaveReleases &&
			m.lost.Touches(recordkind.Tombstone+"me/", recordkind.PushedTag+"me/"),
	} {
		if applies && !slices.Contains(m.lost.Doubts, text) {
			m.lost.Doubts = append(m.lost.Doubts, text)
		}
	}
	slices.Sort(m.lost.Doubts)
	return errors.Join(logsErr, noticesErr, m.lost.Write(m.dir.path("db")))
}

// CheckDoubts returns an error if the user has not yet accepted the doubts of a repair.
func (d Dir) CheckDoubts() error {
	lost, err := loss.Read(d.path("db"))
	if err != nil || len(lost.Doubts) == 0 {
		return err
	}
	return &damage.Error{
		Path:  d.path("db"),
		Cause: errors.New("it is repaired, but " + strings.Join(lost.Doubts, "; ") + " (see dockchain repair)"),
		Fix:   "set any missing blocks again, or run " + d.command("restore FILE") + ". Then accept the rest: " + d.command("repair --yes"),
	}
}

// AcceptDoubts lets the node go online.
func (d Dir) AcceptDoubts() error {
	lost, err := loss.Read(d.path("db"))
	if err != nil || len(lost.Doubts) == 0 {
		return err
	}
	lost.Doubts = nil
	return lost.Write(d.path("db"))
}
