package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const manyFiles = 200_000

// diffRows returns the benchmark rows for comparing images. The Go installation supplies realistic files.
func diffRows() []plannedRow {
	return []plannedRow{
		{
			name: "diff/cpu", what: "diff of two whole trees, CPU", unit: seconds, digits: 2, ours: "diff/cpu/ours",
			who: "gzip -dc | sha256sum", peer: "diff/cpu/beside", aim: &aim{ratio: true, bound: 0.8},
		},
		{
			name: "diff/common", what: "diff of two images on one base, each with 1 % of its own", unit: seconds,
			digits: 3, ours: "diff/common/ours", who: "whole trees", peer: "diff/common/beside",
			aim: &aim{ratio: true, bound: 0.1},
		},
		{
			name: "diff/memory", what: "diff of two images of 200,000 files, peak memory for each file read",
			unit: "bytes", ours: "diff/memory", aim: &aim{bound: 1000},
		},
	}
}

// gzipLayer returns a gzip layer with the files that write adds. The argument second sets the root directory's
// modification time, so the same files can yield different digests.
func gzipLayer(second int64, write func(*tar.Writer) error) (testnet.Blob, error) {
	var b bytes.Buffer
	z, diffID := gzip.NewWriter(&b), digest.SHA256.Digester()
	w := tar.NewWriter(io.MultiWriter(z, diffID.Hash()))
	err := errors.Join(w.WriteHeader(&tar.Header{Name: "./", Typeflag: tar.TypeDir, ModTime: time.Unix(second, 0)}), write(w), w.Close(), z.Close())
	return testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: b.Bytes(), DiffID: diffID.Digest()}, err
}

func (r *rig) diffs(ctx context.Context, s series) error {
	out, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return err
	}
	root := strings.TrimSpace(string(out))
	whole, own := os.DirFS(filepath.Join(root, "src")), os.DirFS(filepath.Join(root, "src", "encoding"))
	n, err := r.startNode(ctx, "diff")
	if err != nil {
		return err
	}
	defer n.remove()
	var layers []string
	var bases, owns [2]testnet.Blob
	for i := range 2 {
		many, err := gzipLayer(int64(i), func(w *tar.Writer) (err error) {
			for k := int64(0); k < r.scaled(manyFiles) && err == nil; k++ {
				err = w.WriteHeader(&tar.Header{Name: fmt.Sprintf("usr/share/package-%d/a-file-with-a-name-%d.txt", k/20, k)})
			}
			return err
		})
		if err == nil {
			bases[i], err = gzipLayer(int64(i), func(w *tar.Writer) error { return w.AddFS(whole) })
		}
		if err == nil {
			owns[i], err = gzipLayer(int64(i), func(w *tar.Writer) error { return w.AddFS(own) })
		}
		if err != nil {
			return err
		}
		for name, blobs := range map[string][]testnet.Blob{"many": {many}, "whole": {bases[i], owns[i]}, "common": {bases[0], owns[i]}} {
			l, err := testnet.Image{Blobs: blobs}.Write(filepath.Join(r.dir, fmt.Sprint("diff-", name, i)))
			if err == nil {
				_, err = n.Publish(ctx, api.PublishRequest{Source: "oci:" + l.Dir, As: fmt.Sprintf("me/%s:%d", name, i)}, nil)
			}
			if err != nil {
				return err
			}
			if name == "whole" {
				layers = append(layers, l.Path(digest.FromBytes(bases[i].Data)), l.Path(digest.FromBytes(owns[i].Data)))
			}
		}
	}
	return r.timeDiffs(ctx, n, layers, s)
}

func (r *rig) timeDiffs(ctx context.Context, n *nodeProcess, layers []string, s series) error {
	diff := func(repo string) (seconds, cpu float64, err error) {
		before, _ := n.cpu()
		began := time.Now()
		d, err := n.Diff(ctx, api.DiffRequest{From: "me/" + repo + ":0", To: "me/" + repo + ":1"}, nil)
		if err == nil && d.Answer != api.SameFiles {
			err = fmt.Errorf("the answer is %q", d.Answer)
		}
		after, cerr := n.cpu()
		return time.Since(began).Seconds(), after - before, errors.Join(err, cerr)
	}
	for range r.rounds {
		whole, cpu, err := diff("whole")
		common, _, cerr := diff("common")
		peer := exec.CommandContext(ctx, "sh", append([]string{"-c", `gzip -dc "$@" | sha256sum`, "sh"}, layers...)...)
		if err := errors.Join(err, cerr, peer.Run()); err != nil {
			return err
		}
		s.add("diff/cpu/ours", cpu)
		s.add("diff/cpu/beside", (peer.ProcessState.UserTime() + peer.ProcessState.SystemTime()).Seconds())
		s.add("diff/common/ours", common)
		s.add("diff/common/beside", whole)
	}
	before, err := n.statusBytes("VmRSS")
	_, _, derr := diff("many")
	peak, perr := n.statusBytes("VmHWM")
	s.add("diff/memory", float64(peak-before)/float64(2*r.scaled(manyFiles)))
	return errors.Join(err, derr, perr)
}
