package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	nethttp "net/http"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// coldPulls downloads the image to a slow disk, through a new node and without one. They take turns at going first.
func (l *downloadLab) coldPulls(image debianFiles) {
	img, size := l.pushLayers(image.layers())
	img.rate.Store(fastStorageRate)
	l.r.logf("%d layers, %d MB", len(image), size/oneMB)
	names := []string{ours, baseline}
	for range l.r.rounds {
		for _, name := range names {
			l.check(withFakeTB(l.t.Context(), func(t testing.TB) {
				took, cpu := l.coldPull(t, img, name == ours)
				l.record("time/"+name, took)
				l.record("cpu/"+name, cpu/float64(size)*1e9)
			}))
		}
		slices.Reverse(names)
	}
}

func (l *downloadLab) pushLayers(layers []v1.Layer) (img *cloudImage, size int64) {
	var contents []*io.SectionReader
	for _, layer := range layers {
		r, err := layer.Compressed()
		l.check(err)
		blob, err := io.ReadAll(r)
		l.check(err)
		contents = append(contents, io.NewSectionReader(bytes.NewReader(blob), 0, int64(len(blob))))
		size += int64(len(blob))
	}
	img, err := l.registry.pushContents(ocispec.MediaTypeImageLayerGzip, contents)
	l.check(err)
	return img, size
}

// coldPull returns the seconds of a download to a new disk, and the CPU seconds of the node or else of the client.
func (l *downloadLab) coldPull(t testing.TB, img *cloudImage, withNode bool) (took, cpu float64) {
	disk := newSlowDisk(tempDirTB{t, l.r.dir})
	r := *l.r
	r.dir = disk.dir
	l = l.with(t, &r)
	url, site := l.directURL+"/v2/"+img.repo, mesh(nil)
	if withNode {
		site = l.startSite(1)
		disk.limitProcess(site[0].process)
		url = fmt.Sprintf("http://%s/v2/%s/%s", site[0].addresses.Registry, cloudHost, img.repo)
	}
	line := slices.Concat(disk.within(), l.within(), []string{r.self, childRole, "pull", url, l.t.TempDir()})
	l.check(r.warm.settle())
	before := l.cpu(site)
	out, err := exec.CommandContext(t.Context(), line[0], line[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("pulling %s: %v\n%s", url, err, out)
	}
	_, err = fmt.Sscan(string(out), &took, &cpu)
	l.check(err)
	if withNode {
		cpu = l.cpu(site) - before
	}
	return took, cpu
}

// runPull downloads tag 1 of the repository at url, and hashes, writes and syncs its blobs. It prints the seconds and
// the CPU seconds of that, without the start of this large program.
func runPull(url, dir string) error {
	began := time.Now()
	before, err := ownProcess().cpu()
	if err != nil {
		return err
	}
	req, err := nethttp.NewRequest(nethttp.MethodGet, url+"/manifests/1", nil)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", acceptManifests)
	res, err := nethttp.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != nethttp.StatusOK {
		return fmt.Errorf("getting the manifest: %s", res.Status)
	}
	var manifest ocispec.Manifest
	if err := json.NewDecoder(res.Body).Decode(&manifest); err != nil {
		return err
	}
	args := []string{"true", url + "/blobs/sha256:", dir, manifest.Config.Digest.Encoded()}
	for _, layer := range manifest.Layers {
		args = append(args, layer.Digest.Encoded())
	}
	if err := runChild("get", args); err != nil {
		return err
	}
	after, err := ownProcess().cpu()
	fmt.Fprintln(os.Stdout, time.Since(began).Seconds(), after-before)
	return err
}
