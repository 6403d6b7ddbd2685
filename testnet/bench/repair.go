package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	nethttp "net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// repairedTags is the number of pushed tags in the smaller database.
const repairedTags = 10_000

// repairRows returns the rows for damage at a random place in the largest table of a registry's database.
func repairRows() []plannedRow {
	served := func(name, what string) plannedRow {
		what = "tags served of 10,000, after " + what
		return plannedRow{name: name, what: what, unit: "%", ours: name, aim: &aim{least: true, bound: 99}, digits: 1}
	}
	scaled := func(name, unit string, bound float64) plannedRow {
		return plannedRow{
			name: name, what: "repair of 100,000 tags after a zeroed sector", unit: unit, digits: 2,
			ours: name + "/10", who: "10,000 tags", peer: name + "/1", aim: &aim{ratio: true, bound: bound},
		}
	}
	return []plannedRow{
		served("repair/bit", "one flipped bit"), served("repair/sector", "a zeroed sector of 512 bytes"),
		scaled("repair/time", seconds, 12), scaled("repair/memory", memory, 2),
	}
}

func (r *rig) repairs(ctx context.Context, s series) error {
	damages := map[string]func(sector []byte){
		"bit":    func(sector []byte) { sector[rand.IntN(len(sector))] ^= 1 << rand.IntN(8) },
		"sector": func(sector []byte) { clear(sector) },
	}
	for _, factor := range []int{1, 10} {
		n, err := r.startNode(ctx, fmt.Sprint("intact-", factor))
		if err != nil {
			return err
		}
		err = r.fill(ctx, &registryServer{host: n.addresses.Registry}, registryDataset{tags: factor*repairedTags + 1})
		if err := errors.Join(err, r.stopNode(n)); err != nil {
			return err
		}
		for range r.rounds {
			for name, damage := range damages {
				took, peak, err := r.repairCopy(ctx, n.home, damage)
				if err == nil && factor == 1 {
					err = r.countServedTags(ctx, s, "repair/"+name)
				}
				if err != nil {
					return err
				}
				if name == "sector" {
					s.add(fmt.Sprint("repair/time/", factor), took.Seconds())
					s.add(fmt.Sprint("repair/memory/", factor), float64(peak)/1e6)
				}
			}
		}
	}
	return nil
}

// repairCopy damages a copy of a stopped node, and repairs it.
func (r *rig) repairCopy(ctx context.Context, intact string, damage func([]byte)) (_ time.Duration, peak int64, _ error) {
	home := filepath.Join(r.dir, "damaged")
	if err := errors.Join(os.RemoveAll(home), exec.CommandContext(ctx, "cp", "-a", intact, home).Run()); err != nil {
		return 0, 0, err
	}
	tables, _ := filepath.Glob(filepath.Join(home, "data", "db", "records", "*.sst"))
	var largest string
	var data []byte
	for _, path := range tables {
		if b, _ := os.ReadFile(path); len(b) > len(data) {
			largest, data = path, b
		}
	}
	const sector = 512
	damage(data[rand.IntN(len(data)/sector)*sector:][:sector])
	if err := os.WriteFile(largest, data, 0o600); err != nil {
		return 0, 0, err
	}
	began := time.Now()
	p, err := startProcess(ctx, filepath.Join(home, "log"), r.nodeEnv(home), r.binary,
		"repair", "--yes", "--home", filepath.Join(home, "data"))
	if err != nil {
		return 0, 0, err
	}
	err = p.wait(ctx)
	return time.Since(began), p.peak, err
}

func (r *rig) countServedTags(ctx context.Context, s series, name string) error {
	n, err := r.startNode(ctx, "damaged")
	if err != nil {
		return err
	}
	defer n.remove()
	served := 0
	for i := range repairedTags {
		url := fmt.Sprintf("http://%s/v2/%s/manifests/t%05d", n.addresses.Registry, datasetRepository, i+1)
		res, err := send(ctx, nethttp.MethodGet, url, "", nil) // it expects the status of a push
		if res == nil {
			return err
		}
		if res.StatusCode == nethttp.StatusOK {
			served++
		}
	}
	s.add(name, 100*float64(served)/repairedTags)
	return nil
}
