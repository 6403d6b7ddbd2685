// Command bench benchmarks dockchain against comparable tools, on one machine and in one run.
//
//	go run ./testnet/bench [-run REGEXP] [-o table|json] [-list] [-md FILE] [-svg FILE] [-entries N]
//
// Each row of the result compares two real node processes with a baseline that moves the same bytes: aria2c to aria2c
// (with the benchmark's own tracker), a plain HTTP download with SHA-256 in Go, or a file copy with SHA-256.
// Contenders alternate, and a row reports the median of its rounds, because the speed of a shared machine varies by
// the minute. The data is random, all traffic stays on this machine, and all files are in one temporary directory,
// which is removed.
//
// The ledger workloads run in separate processes, at a tenth of the target scale unless -entries is set. Their
// baseline is Tessera's POSIX driver, run by a program in a nested module.
//
// The rows roads/far-… need root, because they simulate delay and loss with network namespaces. So do the rows site/…,
// which take six minutes for three rounds. They start twenty nodes with default settings on one LAN, each with oras as
// its client, and count what an external docker-registry serves. The registry's load without sharing is measured once,
// with an image a twentieth of the size.
//
// The rows cluster/… need root too. They pull through CRI on machines with dockchain's pod, and on others with Spegel.
//
// The rows download/… need root and 12 GB of disk, and take five minutes a round. Their registry is 30 ms away, and
// redirects to storage that limits each connection. Docker and containerd run in a sandbox.
//
// The rows scale/index/… and scale/newcomer/… also need root. Their first run signs and indexes a million releases,
// which takes about ten minutes. The result, 3 GB, stays in dockchain-bench in the user's cache directory. The flag
// -scale divides the number of releases, the newcomer's budget and its ten minutes.
//
// The rows early/… (podman) and snapshotter/… (Docker and CRI) need root and mmdebstrap. They start images over
// 100 Mbit/s and 20 ms. Their first run builds images/Dockerfile, and keeps the result in dockchain-bench too.
//
// A row that misses its target is marked, but the exit code is still 0. The exit code is 1 if a measurement failed.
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
