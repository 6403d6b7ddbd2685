package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/healing"
)

// errMustStop means that a command needs the database for itself.
var errMustStop = errors.New("the node is running")

// maxRepairRows limits the rows of one kind in a table. The JSON has all.
const maxRepairRows = 50

func newRepairCommand(g *global) command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "repair",
		Short: "Repair a damaged database, and list what is lost",
		Long: `Repair the databases of a stopped node, in place. It keeps all images, all keys and every record
that it can verify, and sets the damaged files aside. If it is interrupted, run it again. If
nothing is damaged, it lists what the last repair has lost. It also lets the node start without a
further network whose data is gone.

The node gets lost entries of logs from its peers. dockchain restore FILE fills other gaps from a
backup. If a loss may make the node serve what it had refused, such as a blocked image, the command
exits with 3. The node then starts only after dockchain repair --yes.`,
		Example: `  dockchain repair
  dockchain repair --yes`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runRepair(g, yes) },
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "let the node start although a block or another refusal may be lost")
	return declare(cmd, onWholeNode, signsNothing, traits{adoptsCIKey: true})
}

func runRepair(g *global, yes bool) error {
	cfg, err := g.repairConfig()
	if err != nil {
		return err
	}
	g.ui.startSpinner("repairing the database")
	reports, err := node.Repair(cfg, yes, slog.New(slog.DiscardHandler))
	if len(reports) == 0 {
		return g.explainRepairError(err)
	}
	v := view{value: reports, noWrap: true}
	for _, r := range reports {
		v.list, v.names = append(v.list, r), append(v.names, r.Home)
		v.lines = append(v.lines, repairLines(r, yes)...)
		if len(r.Doubts) > 0 && !yes {
			err = cmp.Or(err, fmt.Errorf("%w: the node does not start yet", errPartial))
		}
	}
	return errors.Join(g.ui.print(v), g.explainRepairError(err))
}

// repairConfig returns the settings for work on the database. Root goes on as the owner of the data.
func (g *global) repairConfig() (node.Config, error) {
	cfg, err := g.offlineConfig()
	if err = cmp.Or(g.homeErr, err); err != nil {
		return cfg, err
	}
	_, noDatabase := os.Stat(filepath.Join(g.home, "db"))
	if _, noAuthor := os.Stat(filepath.Join(g.home, "author")); noDatabase != nil && noAuthor != nil {
		return cfg, fmt.Errorf("looking for a node's data: %w", g.wrapOwnerError(wrapNoFile(noDatabase)))
	}
	return cfg, becomeOwner(g.home)
}

func (g *global) explainRepairError(err error) error {
	switch {
	case errors.Is(err, store.ErrLocked):
		return fmt.Errorf("%w: %v", errMustStop, err)
	case errors.Is(err, syscall.ENOSPC):
		return &damage.Error{
			Path:  g.home,
			Cause: err,
			Fix:   "make space on that disk, or move blobs/ to another one and leave a link. Then run the command again",
		}
	}
	return g.wrapOwnerError(err)
}

func repairLines(r node.RepairReport, areDoubtsAccepted bool) (lines []string) {
	if r.Repaired {
		lines = append(lines, "Repaired "+r.Home+". The node has a new witness key.")
	} else {
		lines = append(lines, "The database in "+r.Home+" is intact.")
	}
	switch {
	case len(r.Lost) > 0 && r.Repaired:
		lines = append(lines, lossLines("These may be lost:", r.Lost)...)
	case len(r.Lost) > 0:
		lines = append(lines, lossLines("The last repair may have lost these:", r.Lost)...)
	case r.Repaired:
		lines = append(lines, "Nothing else is lost.")
	}
	if r.Fillable && len(r.Lost) > 0 {
		lines = append(lines, "A backup can fill the gaps: dockchain restore FILE --home "+quoteArg(r.Home))
	}
	if r.EmptyBlobs != "" {
		lines = append(lines, r.EmptyBlobs+" is empty, and the node now starts without its images. "+
			"dockchain doctor names the lost ones.")
	}
	for _, folder := range r.MissingNetworks {
		lines = append(lines, folder+" has no data, and the node now starts without it. "+
			"If all of networks/ is gone, publish no longer refuses private layers, "+
			"until dockchain restore FILE brings back their lists.")
	}
	if r.SetAside != "" {
		lines = append(lines, "The damaged files are in "+r.SetAside+". Delete them once all is well.")
	}
	switch {
	case len(r.Doubts) > 0:
		lines = append(lines, doubtLines(r, areDoubtsAccepted)...)
	case r.Repaired:
		lines = append(lines, "Start the node. dockchain status shows whether it still waits for peers.")
	}
	return lines
}

func lossLines(heading string, all []healing.Line) []string {
	lines, count := []string{heading}, map[string]int{}
	for _, l := range all {
		switch count[l.Kind]++; {
		case count[l.Kind] <= maxRepairRows:
			lines = append(lines, "  "+l.Kind+": "+l.Names())
		case count[l.Kind] == maxRepairRows+1:
			lines = append(lines, "  "+l.Kind+": more; -o json lists all")
		}
	}
	return lines
}

func doubtLines(r node.RepairReport, areAccepted bool) []string {
	heading := "The node does not start yet, because:"
	next := "Set any missing blocks again. Then accept the rest: dockchain repair --yes --home " + quoteArg(r.Home)
	if areAccepted {
		heading, next = "You have accepted that:", "Start the node."
	}
	lines := []string{heading}
	for _, doubt := range r.Doubts {
		lines = append(lines, "  "+doubt)
	}
	return append(lines, next)
}

// refillResult is the JSON output of the restore command in a directory that has data.
type refillResult struct {
	restoreResult
	Returned []healing.Line `json:"returned"`
}

// runRefill restores a backup into a data directory that is in use. If nothing returns, it fails with refusal,
// which is nil after a repair.
func runRefill(ctx context.Context, g *global, o *restoreOptions, from io.Reader, refusal error) error {
	if o.nobodyElse {
		const text = "in a repaired directory, first restore FILE and read what is still lost. Then use --nobody-else alone"
		return &usageError{err: errors.New(text), command: "dockchain restore"}
	}
	r, summary, err := g.refill(ctx, o, from)
	if refusal != nil && len(r.Returned) == 0 {
		err = g.explainRefusal(ctx, refusal, err, summary.About)
	}
	if err != nil {
		err = fmt.Errorf("restoring a backup: %w", err)
		if len(r.Returned) == 0 {
			return err
		}
	}
	result := refillResult{restoreResult{Home: g.home, Asks: refusal == nil, Summary: summary}, []healing.Line{}}
	result.Returned = append(result.Returned, r.Returned...)
	return errors.Join(g.ui.print(refillView(result, r)), err)
}

// refill reads the backup as often as needed: a lost manifest may come after the lost layers that it names.
func (g *global) refill(
	ctx context.Context, o *restoreOptions, from io.Reader,
) (r node.RepairReport, s backup.Summary, _ error) {
	passphrase, err := o.passphrase.readExisting(ctx, g)
	if err != nil {
		return r, s, err
	}
	cfg, err := g.repairConfig()
	if err != nil {
		return r, s, err
	}
	g.ui.startSpinner("filling the gaps")
	for {
		archive, err := backup.Unseal(from, passphrase)
		if err != nil {
			return r, s, err
		}
		before := r.Returned
		r, s, err = node.Refill(cfg, archive, slog.New(slog.DiscardHandler))
		isDone := !r.HasMore || len(r.Returned) == 0
		isListed := func(l healing.Line) bool { return slices.Contains(before, l) }
		r.Returned = append(before, slices.DeleteFunc(r.Returned, isListed)...)
		if err != nil || isDone {
			return r, s, g.explainRepairError(err)
		}
		if err := cmp.Or(ctx.Err(), rewind(from)); err != nil {
			return r, s, &nameError{fmt.Errorf("%w: the backup has more lost files: %v", errPartial, err), "repeat the command"}
		}
	}
}

func rewind(r io.Reader) error {
	file, ok := r.(io.Seeker)
	if !ok {
		return errors.ErrUnsupported
	}
	_, err := file.Seek(0, io.SeekStart)
	return err
}

func refillView(result refillResult, r node.RepairReport) view {
	v := view{value: result, names: []string{r.Home}, noWrap: true}
	made := result.Made.Format("2006-01-02 15:04 MST")
	if len(r.Returned) == 0 {
		v.lines = append(v.lines, "The backup of "+made+" has nothing that the repair has lost.")
	} else {
		v.lines = append(v.lines, "These have returned as they were at "+made+". Repeat any later change:")
	}
	for _, l := range r.Returned {
		v.lines = append(v.lines, "  "+l.Kind+": "+l.Names())
	}
	if logs := slices.DeleteFunc(r.Lost, func(l healing.Line) bool { return l.Note == "" }); len(logs) > 0 {
		v.lines = append(v.lines, lossLines("These are still incomplete:", logs)...)
	}
	v.lines = append(v.lines, "All else is unchanged. To go back to the whole backup, restore it into an empty directory.")
	if len(r.Doubts) > 0 {
		v.lines = append(v.lines, doubtLines(r, false)...)
	}
	return v
}
