package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// archiveSigners names the people who sign the archive in the load benchmark.
var archiveSigners = []string{"alice", "bob", "carol"}

// archiveRows returns the benchmark rows that compare loading a signed archive with plain docker load.
func archiveRows() []plannedRow {
	return []plannedRow{{
		name: "load/signed", what: "loading an archive of 1 GiB in ten layers with three signatures", unit: elapsed,
		ours: "load/" + ours, who: "docker load", peer: "load/docker", aim: &aim{ratio: true, bound: 1.2},
	}}
}

// archives times dockchain load and docker load of the same archive alternately, removing the image after each run.
func (r *rig) archives(ctx context.Context, s series) (err error) {
	dir := filepath.Join(r.dir, "load")
	if err := os.MkdirAll(filepath.Join(dir, "gpg"), 0o700); err != nil {
		return err
	}
	const name = "dockchain-bench-load:1"
	file := filepath.Join(dir, "image.tar")
	if err := saveDockerImage(file, name, tenLayers, largeImage); err != nil {
		return err
	}
	run := func(program string, args ...string) error {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Env = append(os.Environ(), "GNUPGHOME="+filepath.Join(dir, "gpg"))
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s %s: %w: %s", filepath.Base(program), args[0], err, bytes.TrimSpace(out))
		}
		return nil
	}
	defer func() {
		err = errors.Join(err, run("gpgconf", "--kill", "all"), os.RemoveAll(dir))
	}()
	home := filepath.Join(dir, "home")
	if err := run(r.binary, "--home", home, "author", "create", "--work", "8"); err != nil {
		return err
	}
	for _, who := range archiveSigners {
		key := filepath.Join(dir, who+".asc")
		for _, args := range [][]string{
			{"gpg", "--batch", "--passphrase", "", "--quick-generate-key", who + " <" + who + "@example.org>", "ed25519", "sign", "never"},
			{"gpg", "--batch", "--armor", "--output", key, "--export", who + "@example.org"},
			{"gpg", "--batch", "--local-user", who + "@example.org", "--output", file + "." + who + ".sig", "--detach-sign", file},
			{r.binary, "--home", home, "trust", "add", who, key},
		} {
			if err := run(args[0], args[1:]...); err != nil {
				return err
			}
		}
	}
	ways := []struct {
		series string
		args   []string
	}{
		{"load/" + ours, []string{r.binary, "--home", home, "load", file, "--min-signatures", "3"}},
		{"load/docker", []string{"docker", "load", "--input", file}},
	}
	for round := range r.rounds + 1 {
		for _, w := range ways {
			began := time.Now()
			if err := run(w.args[0], w.args[1:]...); err != nil {
				return err
			}
			if took := time.Since(began); round > 0 { // round 0 is a warm-up
				s.add(w.series, float64(took.Microseconds())/1000)
			}
			if err := run("docker", "rmi", name); err != nil {
				return err
			}
		}
		slices.Reverse(ways)
		r.logf("loading an archive, round %d of %d", round, r.rounds)
	}
	return nil
}
