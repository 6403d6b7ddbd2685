package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
)

const defaultRounds = 5

type options struct {
	run     *regexp.Regexp
	output  string
	list    bool
	md      string
	svg     string
	dir     string
	binary  string
	before  string
	logs    string
	rounds  int
	entries int
	scale   int
}

func main() {
	if len(os.Args) > 2 && os.Args[1] == childRole {
		if err := runChild(os.Args[2], os.Args[3:]); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	o, err := parseOptions(os.Args[1:], os.Stderr)
	if err != nil {
		os.Exit(2)
	}
	if err := bench(ctx, o, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	var pattern string
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&pattern, "run", "", "measure only rows whose name matches this `regexp`")
	f.StringVar(&o.output, "o", "table", "what to print: `table|json`")
	f.BoolVar(&o.list, "list", false, "list the row names and exit")
	f.StringVar(&o.md, "md", "", "write the table as Markdown to this `file`; text outside <!-- bench --> markers is kept")
	f.StringVar(&o.svg, "svg", "", "write a chart to this `file`")
	f.StringVar(&o.dir, "dir", os.TempDir(), "temporary `directory`, on the disk to be measured")
	f.StringVar(&o.binary, "binary", "", "dockchain `file` to measure (default: built from this module)")
	f.StringVar(&o.before, "before", "", "earlier dockchain `file`, for the rows that compare with one")
	f.StringVar(&o.logs, "logs", "", "`directory` for the debug logs of the last round of the rows snapshotter/…")
	f.IntVar(&o.rounds, "rounds", defaultRounds, "rounds of each transfer")
	f.IntVar(&o.scale, "scale", 1, "divisor of the data sizes in many rows, for a quick run")
	f.IntVar(&o.entries, "entries", 100_000, "total log entries in the ledger workloads, ten per author")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	err := fmt.Errorf("%v: unexpected arguments", f.Args())
	if f.NArg() == 0 {
		o.run, err = regexp.Compile(pattern)
	}
	if err == nil && o.output != "table" && o.output != "json" {
		err = fmt.Errorf("-o %s: table or json is needed", o.output)
	}
	if err == nil && o.rounds < 1 {
		err = fmt.Errorf("-rounds %d: at least 1 is needed", o.rounds)
	}
	if err == nil && o.entries < minEntries {
		err = fmt.Errorf("-entries %d: at least %d are needed", o.entries, minEntries)
	}
	if err != nil {
		fmt.Fprintln(stderr, "bench:", err)
	}
	return o, err
}

func bench(ctx context.Context, o options, stdout io.Writer) error {
	plan := selectRows(o.run)
	if o.list {
		for _, r := range plan {
			fmt.Fprintln(stdout, r.name)
		}
		return nil
	}
	if o.before == "" {
		plan = slices.DeleteFunc(plan, func(r plannedRow) bool { return hasPath(r.peer, beforeSeries) || r.who == earlier })
	}
	if len(plan) == 0 {
		return fmt.Errorf("-run %s names no row", o.run)
	}
	about := describeMachine(o)
	about.Entries = o.entries
	samples, err := measure(ctx, o, plan)
	if err != nil {
		return err
	}
	about.finish()
	rows := make([]Row, len(plan))
	for i, r := range plan {
		rows[i] = r.judge(samples)
	}
	sortEverydayRows(rows)
	if o.output == "json" {
		e := json.NewEncoder(stdout)
		e.SetIndent("", "  ")
		err = e.Encode(struct {
			Machine machine `json:"machine"`
			Rows    []Row   `json:"rows"`
		}{about, rows})
	} else {
		err = printTable(stdout, rows, about)
	}
	if err != nil {
		return err
	}
	if o.md != "" {
		if err := writeMarkdown(o.md, rows, about); err != nil {
			return fmt.Errorf("writing the Markdown: %w", err)
		}
	}
	if o.svg != "" {
		if err := os.WriteFile(o.svg, drawChart(rows, about), 0o644); err != nil {
			return fmt.Errorf("writing the chart: %w", err)
		}
	}
	return nil
}
