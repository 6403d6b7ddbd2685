package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// stickRows returns the benchmark rows for carrying images into a site without a network.
func stickRows() []plannedRow {
	const skopeo = "skopeo copy"
	return []plannedRow{
		{
			name: "stick/export", what: "writing a stick of 1 GiB", unit: seconds, digits: 2, ours: "stick/export",
			who: skopeo, peer: "stick/skopeo", aim: &aim{ratio: true, bound: 1},
		},
		{
			name: "stick/import", what: "importing it", unit: seconds, digits: 2, ours: "stick/import",
			who: skopeo, peer: "stick/skopeo", aim: &aim{ratio: true, bound: 1},
		},
		{
			name: "stick/later", what: "a later stick, beyond its new layer", unit: "bytes", ours: "stick/later",
			aim: &aim{bound: 1e6},
		},
		{
			name: "stick/memory", what: "peak memory of importing 1 GiB", unit: memory, ours: "stick/memory",
			who: "a tenth of that", peer: "stick/memory/tenth", aim: &aim{ratio: true, bound: 1.2},
		},
	}
}

func (r *rig) sticks(ctx context.Context, s series) (err error) {
	dir := filepath.Join(r.dir, "sticks")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	office, err := r.startNode(ctx, "office")
	if err != nil {
		return err
	}
	defer office.remove()
	const newLayer = 1 << 20
	layers := slices.Repeat([]int64{r.scaled(largeImage) / tenLayers}, tenLayers)
	for name, sizes := range map[string][]int64{"tenth": layers[:1], "whole": layers, "later": append(slices.Clone(layers), newLayer)} {
		l, err := testnet.Image{Seed: 1, Layers: sizes}.Write(filepath.Join(dir, name+"-source"))
		if err == nil {
			_, err = office.Publish(ctx, api.PublishRequest{Source: "oci:" + l.Dir, As: "me/app:" + name}, nil)
		}
		if err != nil {
			return err
		}
	}
	export := func(name, since string) (seconds float64, _ error) {
		to := filepath.Join(dir, name)
		if err := os.RemoveAll(to); err != nil {
			return 0, err
		}
		began := time.Now()
		req := api.StickExportRequest{Targets: []api.StickTarget{{Name: "me/app:" + name}}, Export: "oci:" + to, Since: since}
		res, err := office.ExportStick(ctx, req, nil)
		return time.Since(began).Seconds(), errors.Join(err, stickError(res))
	}
	for range r.rounds {
		exported, err := export("whole", "")
		if err != nil {
			return err
		}
		imported, peak, err := r.importStick(ctx, filepath.Join(dir, "whole"))
		if err != nil {
			return err
		}
		copied, began := filepath.Join(dir, "copy"), time.Now()
		skopeo := exec.CommandContext(ctx, "skopeo", "--insecure-policy", "copy", "--preserve-digests", "oci:"+dir+"/whole-source", "oci:"+copied)
		if out, err := skopeo.CombinedOutput(); err != nil {
			return fmt.Errorf("skopeo: %w: %s", err, out)
		}
		s.add("stick/skopeo", time.Since(began).Seconds())
		s.add("stick/export", exported)
		s.add("stick/import", imported)
		s.add("stick/memory", peak)
		if err := os.RemoveAll(copied); err != nil {
			return err
		}
	}
	_, tenthErr := export("tenth", "")
	_, peak, importErr := r.importStick(ctx, filepath.Join(dir, "tenth"))
	s.add("stick/memory/tenth", peak)
	_, laterErr := export("later", filepath.Join(dir, "whole"))
	size, sizeErr := sizeOfFiles(filepath.Join(dir, "later"))
	s.add("stick/later", float64(size-newLayer))
	return errors.Join(tenthErr, importErr, laterErr, sizeErr)
}

// importStick imports the stick in dir into a new node, and returns the time and that node's peak memory.
func (r *rig) importStick(ctx context.Context, dir string) (seconds, megabytes float64, _ error) {
	site, err := r.startNode(ctx, "site")
	if err != nil {
		return 0, 0, err
	}
	defer site.remove()
	began := time.Now()
	res, err := site.ImportStick(ctx, api.StickImportRequest{Source: "oci:" + dir}, nil)
	seconds = time.Since(began).Seconds()
	peak, peakErr := site.statusBytes("VmHWM")
	return seconds, float64(peak) / 1e6, errors.Join(err, stickError(res), peakErr)
}

func stickError(res api.StickResult) error {
	for _, img := range res.Images {
		if img.Error != "" {
			return errors.New(img.Error)
		}
	}
	return nil
}

func sizeOfFiles(dir string) (size int64, _ error) {
	err := filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	return size, err
}
