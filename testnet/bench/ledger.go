package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	// appendRounds is how many times each append benchmark runs.
	appendRounds = 3
	tessera      = "tessera"
)

// ledger runs the ledger workloads that the planned rows need. Each runs in its own process, so that memory
// measurements are independent.
func (r *rig) ledger(ctx context.Context, plan []plannedRow, s series) error {
	if err := r.appends(ctx, plan, s); err != nil {
		return err
	}
	for _, name := range []string{loadCosign, loadReplay, loadCatchUp, loadFork, loadLogs, loadMonth, loadProofs, loadJournal, loadJournalCosign} {
		if !needs(plan, "ledger/"+name) {
			continue
		}
		if err := r.workload(ctx, name, s); err != nil {
			return err
		}
	}
	return nil
}

// appends alternately runs the append benchmarks of the ledger and of Tessera.
func (r *rig) appends(ctx context.Context, plan []plannedRow, s series) error {
	var theirs string
	if needs(plan, "ledger/"+tessera) {
		var err error
		if theirs, err = r.build(ctx, tessera, ".", tessera); err != nil {
			r.logf("Tessera is left out: %v", err)
		}
	}
	for range appendRounds {
		for _, name := range []string{loadAppend1, loadAppend1000} {
			if !needs(plan, "ledger/"+name) {
				continue
			}
			if err := r.workload(ctx, name, s); err != nil {
				return err
			}
		}
		if theirs == "" {
			continue
		}
		if err := r.tessera(ctx, theirs, s); err != nil {
			return err
		}
	}
	return nil
}

// workload runs the named ledger workload in a child process and adds its samples to s.
func (r *rig) workload(ctx context.Context, name string, s series) error {
	dir, err := os.MkdirTemp(r.dir, name+"-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := r.warm.settle(); err != nil {
		return err
	}
	out := filepath.Join(dir, "samples.json")
	p, err := startProcess(ctx, filepath.Join(dir, "log"), os.Environ(), r.self, childRole, "load", name, out,
		filepath.Join(dir, "data"), strconv.Itoa(r.entries))
	if err != nil {
		return err
	}
	if err := p.wait(ctx); err != nil {
		p.stop()
		return fmt.Errorf("%s: %w", name, err)
	}
	b, err := os.ReadFile(out)
	if err != nil {
		return err
	}
	var samples series
	if err := json.Unmarshal(b, &samples); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for of, values := range samples {
		for _, v := range values {
			s.add("ledger/"+name+"/"+of, v)
		}
	}
	r.logf("ledger, %s: %s", name, bytes.TrimSpace(b))
	return nil
}

// runLoad runs the named ledger workload in this child process, and writes the samples as JSON to the file out. The
// workload keeps its data in dir. entries is its number of log entries, in decimal.
func runLoad(name, out, dir, entries string) error {
	n, err := strconv.Atoi(entries)
	if err != nil {
		return err
	}
	samples, err := load(context.Background(), name, dir, n)
	if err != nil {
		return err
	}
	b, err := json.Marshal(samples)
	if err != nil {
		return err
	}
	return os.WriteFile(out, b, 0o600)
}

// build compiles pkg of a nested Go module and returns the binary's path. Separate modules keep the baselines'
// dependencies out of dockchain's go.mod.
func (r *rig) build(ctx context.Context, module, pkg, name string) (string, error) {
	list := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", "github.com/dockchains/dockchain/testnet/bench")
	dir, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("finding the module of %s: %w", name, err)
	}
	binary := filepath.Join(r.dir, name)
	// Unlike go build, go run caches the linked program.
	build := exec.CommandContext(ctx, "go", "run", "-exec", "cp", pkg, binary)
	build.Dir = filepath.Join(strings.TrimSpace(string(dir)), module)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building %s: %w: %s", name, err, bytes.TrimSpace(out))
	}
	return binary, nil
}

// tessera measures Tessera's append rate, with unsigned leaves of the same size as ledger entries.
func (r *rig) tessera(ctx context.Context, binary string, s series) error {
	dir, err := os.MkdirTemp(r.dir, "tessera-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	size, err := leafSize()
	if err != nil {
		return err
	}
	if err := r.warm.settle(); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, binary, "-dir", filepath.Join(dir, "log"), "-writers", strconv.Itoa(appendWriters),
		"-size", strconv.Itoa(size), "-warm", appendWarm.String(), "-for", appendDuration.String())
	out, err := cmd.Output()
	if err != nil {
		var exit *exec.ExitError
		if errors.As(err, &exit) {
			err = fmt.Errorf("%w: %s", err, bytes.TrimSpace(exit.Stderr))
		}
		return fmt.Errorf("running Tessera: %w", err)
	}
	perSecond, err := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
	if err != nil {
		return fmt.Errorf("running Tessera: %w", err)
	}
	s.add("ledger/"+tessera+"/rate", perSecond)
	r.logf("Tessera: %.0f entries/s", perSecond)
	return nil
}
