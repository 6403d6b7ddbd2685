package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/lent"
)

func newLedgerCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:   "ledger",
		Short: "Read, prove and export the logs of authors",
		Long: `Read, prove and export the logs of authors.

Each author has one log, which only grows, and signs its checkpoints. AUTHOR is me, a short name
(dockchain alias) or an author id. A running node also serves its logs to tools for transparency
logs, as C2SP tlog-tiles at http://ADDRESS-OF-THE-API/ledger/AUTHOR-ID/.`,
		Example: `  dockchain ledger log alice
  dockchain ledger prove alice/debian:12 > debian.proof
  dockchain ledger verify debian.proof`,
	}, newLedgerLogCommand(g), newLedgerShowCommand(g), newLedgerProveCommand(g), newLedgerVerifyCommand(g),
		newLedgerAppendCommand(g), newLedgerExportCommand(g))
}

func newLedgerLogCommand(g *global) command {
	req := api.LogRequest{}
	var from uint64
	cmd := &cobra.Command{
		Use:   "log AUTHOR",
		Short: "List the latest entries of an author's log",
		Long: `List the latest entries of an author's log. If they have dates, from witnesses or from dockchain run
--timestamp, BEFORE shows the earliest. A date means "not later than", never "not earlier".`,
		Example: `  dockchain ledger log me
  dockchain ledger log alice --from 0 --limit 100 -o jsonl`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if req.Limit < 1 {
				return &usageError{err: fmt.Errorf("--limit %d: must be 1 or more", req.Limit), command: cmd.CommandPath()}
			}
			if req.Author = args[0]; cmd.Flags().Changed("from") {
				req.From = &from
			}
			return runLedgerLog(cmd.Context(), g, req)
		},
	}
	cmd.Flags().Uint64Var(&from, "from", 0, "begin with this `entry`")
	cmd.Flags().IntVar(&req.Limit, "limit", 25, "`number`: maximum entries to list, up to 100")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:    []nameKind{shortAuthor},
		ids:     idLookup{args: firstArg},
		spinner: true,
	})
}

func runLedgerLog(ctx context.Context, g *global, req api.LogRequest) error {
	g.mayActAsOwner = true
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.Log(ctx, req)
		if err != nil {
			return fmt.Errorf("reading the log of %s: %w", req.Author, err)
		}
		if n := uint64(len(res.Entries)); n > 0 && n < res.Size {
			g.ui.note("entries %d to %d of %d; others: --from N --limit N", res.Entries[0].Index, res.Entries[n-1].Index, res.Size)
		}
		g.ui.warnBehind(res.Behind)
		return g.ui.print(logView(res))
	})
}

func logView(l api.Log) view {
	v := view{value: l, list: anyList(l.Entries), header: []string{"ENTRY", "TYPE", "ABOUT"}, reason: "ABOUT"}
	for _, e := range l.Entries {
		index := strconv.FormatUint(e.Index, 10)
		v.names = append(v.names, index)
		v.rows = append(v.rows, []string{index, e.Type, oneLine(e.About)})
	}
	if l.Frozen != "" {
		v.lines = append(v.lines, "frozen: "+l.Frozen)
	}
	return withDates(v, l.Entries)
}

func newLedgerShowCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "show AUTHOR ENTRY",
		Short: "Show one entry of an author's log in full",
		Example: `  dockchain ledger show me 0
  dockchain ledger show alice 3 -o json`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			index, err := strconv.ParseUint(args[1], 10, 64)
			if err != nil {
				return &usageError{err: fmt.Errorf("%s: want the number of an entry, 0 or more", args[1]), command: cmd.CommandPath()}
			}
			return runLedgerShow(cmd.Context(), g, args[0], index)
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:    []nameKind{shortAuthor, plainName},
		ids:     idLookup{args: firstArg},
		spinner: true,
	})
}

func runLedgerShow(ctx context.Context, g *global, author string, index uint64) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.LogEntry(ctx, author, index)
		if err != nil {
			return fmt.Errorf("reading entry %d of %s: %w", index, author, err)
		}
		return g.ui.print(entryView(res))
	})
}

func entryView(e api.LogEntry) view {
	v := view{value: e, names: []string{strconv.FormatUint(e.Index, 10)}, rows: entryRows(e), noWrap: true}
	v.lines = []string{string(e.Statement)}
	return v
}

func entryRows(e api.LogEntry) [][]string {
	rows := [][]string{
		{"author", e.Author}, {"entry", strconv.FormatUint(e.Index, 10)}, {"type", e.Type}, {"about", oneLine(e.About)},
	}
	for _, key := range e.SignedBy {
		rows = append(rows, []string{"signed by", key})
	}
	return rows
}

func newLedgerExportCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "export AUTHOR DIR",
		Short: "Export a log as files for any web server",
		Long: `Export a log as files that any web server can host, for tools for transparency logs (C2SP
tlog-tiles). An existing export is updated.`,
		Example: `  dockchain ledger export me ./log`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runLedgerExport(cmd.Context(), g, args[0], args[1])
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{shortAuthor, notAName},
		complete: offerFiles,
		ids:      idLookup{args: firstArg},
		spinner:  true,
	})
}

func runLedgerExport(ctx context.Context, g *global, author, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("resolving %s: %w", dir, err)
	}
	return g.withData(ctx, func(c *api.Client) error {
		var res api.ExportedLog
		err := withLocation(ctx, c, lent.Places{{Path: dir, Write: true}}, func(c *api.Client) (err error) {
			res, err = c.ExportLog(ctx, author, dir)
			return err
		})
		if err != nil {
			return fmt.Errorf("exporting the log of %s: %w", author, err)
		}
		return g.ui.print(exportedView(res))
	})
}

func exportedView(e api.ExportedLog) view {
	return view{value: e, names: []string{e.Dir}, lines: []string{fmt.Sprintf("exported %d entries of %s to %s", e.Size, e.Author, e.Dir)}}
}
