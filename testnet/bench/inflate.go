package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/klauspost/compress/gzip"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/testnet/netns"
)

const klauspost, igzip = "klauspost", "igzip"

// inflateRows returns the rows that decode and publish the gzip layer of a Debian image.
func inflateRows() []plannedRow {
	row := func(name, what, figure, who string, bound float64) plannedRow {
		return plannedRow{
			name: "inflate/" + name, what: what, unit: seconds, digits: 3, aim: &aim{ratio: true, bound: bound},
			ours: "inflate/" + figure + "/" + ours, who: who, peer: "inflate/" + figure + "/" + who,
		}
	}
	return []plannedRow{
		row(klauspost, "CPU for inflating a layer", "cpu", klauspost, 0.45),
		row(igzip, "CPU for inflating a layer", "cpu", igzip, 1.2),
		row("publish", "a node's CPU for its first start and for publishing that image", "publish", earlier, 0.7),
	}
}

func (r *rig) inflate(ctx context.Context, plan []plannedRow, s series) error {
	tree, err := r.debianTree(ctx)
	if err != nil {
		return err
	}
	img, err := r.debianImage(tree, debianReleases[0])
	if err != nil {
		return err
	}
	layout := img.path + "-gzip"
	if err := r.skopeo(ctx, nil, "oci:"+img.path, "oci:"+layout+":1"); err != nil {
		return err
	}
	layer, err := largestFile(filepath.Join(layout, "blobs", "sha256"))
	if err != nil {
		return err
	}
	lab, err := netns.New()
	if err != nil {
		return err
	}
	defer lab.Close()
	machine, err := lab.Public(netns.Link{})
	if err != nil {
		return err
	}
	publish := func(binary string) func() (float64, error) {
		return func() (float64, error) {
			version := *r
			version.binary = binary
			n, err := version.runIsolated(ctx, machine, filepath.Join(r.dir, "inflate"))
			if err != nil {
				return 0, err
			}
			defer n.remove()
			_, err = n.Publish(ctx, api.PublishRequest{Source: "oci:" + layout + ":1", As: "me/debian:1"}, nil)
			used, cpuErr := n.cpu()
			return used, errors.Join(err, cpuErr)
		}
	}
	measures := map[string]func() (float64, error){
		"cpu/" + ours: func() (float64, error) {
			return decoderCPU(layer, func(f io.Reader) (io.ReadCloser, error) { return layerindex.OpenTar(f, 0) })
		},
		"cpu/" + klauspost: func() (float64, error) {
			return decoderCPU(layer, func(f io.Reader) (io.ReadCloser, error) { return gzip.NewReader(f) })
		},
		"cpu/" + igzip: func() (float64, error) {
			return commandCPU(exec.CommandContext(ctx, "sh", "-c", `exec igzip -dc <"$0" >/dev/null`, layer))
		},
		"publish/" + ours:    publish(r.binary),
		"publish/" + earlier: publish(r.before),
	}
	for range r.rounds {
		for name, measure := range measures {
			if !needs(plan, "inflate/"+name) {
				continue
			}
			used, err := measure()
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			s.add("inflate/"+name, used)
		}
	}
	return nil
}

func largestFile(dir string) (path string, _ error) {
	files, err := os.ReadDir(dir)
	var largest int64
	for _, f := range files {
		info, err := f.Info()
		if err != nil {
			return "", err
		}
		if info.Size() > largest {
			path, largest = filepath.Join(dir, f.Name()), info.Size()
		}
	}
	return path, err
}

// commandCPU runs cmd, and returns its CPU seconds.
func commandCPU(cmd *exec.Cmd) (float64, error) {
	if err := runQuietly(cmd.Path, cmd); err != nil {
		return 0, err
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), nil
}

// decoderCPU returns the CPU seconds that this process needs to decode a file.
func decoderCPU(path string, open func(io.Reader) (io.ReadCloser, error)) (float64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	before, err := ownCPU()
	tar, openErr := open(f)
	if err != nil || openErr != nil {
		return 0, errors.Join(err, openErr)
	}
	defer tar.Close()
	// The wrappers hide WriteTo and ReadFrom, so that both decoders copy into a buffer, as they do in a pull.
	_, err = io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{tar}, make([]byte, 256<<10))
	after, cpuErr := ownCPU()
	return (after - before).Seconds(), errors.Join(err, cpuErr)
}
