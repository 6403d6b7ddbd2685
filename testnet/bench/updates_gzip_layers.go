package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/opencontainers/go-digest"
)

// makePairs writes two versions of two layers to the current directory. In python, Django goes from Debian's oldest
// version to its newest, and all times change, also those in compiled files. debian gets the security updates.
const makePairs = `set -eu
export TMPDIR=$PWD
source_of() { apt-get indextargets --format 'deb $(REPO_URI) $(CODENAME) main' "Codename: $1" | head -n1; }
install() { apt-get download -qq "$@"; for deb in *.deb; do dpkg -x "$deb" tree; rm "$deb"; done; }
sources=() version=0
for suite in "$0" "$0-security"; do
	sources+=("$(source_of "$suite")")
	unshare -m mmdebstrap --quiet --variant=minbase '--dpkgopt=path-exclude=/usr/share/'{doc,man,locale,info}'/*' \
		"$0" "debian-${#sources[@]}.tar" "${sources[@]}"
done
for django in $(apt-cache madison python3-django | cut -d '|' -f2 | tr -d ' ' | sort -V | sed -n '1p;$p'); do
	version=$((version + 1))
	install python3-{numpy,scipy,pandas-lib,sqlalchemy} "python3-django=$django"
	find tree -type f -exec touch -d "2026-0$version-01" {} +
	/usr/bin/python3 -m compileall -qq tree/usr/lib || true # a few test files are invalid on purpose
	tar -C tree/usr/lib --sort=name --numeric-owner --mtime="2026-0$version-01" -cf "python-$version.tar" .
	rm -r tree
done`

// layerPairs returns the directory with the result of makePairs, which it caches.
func (r *rig) layerPairs(ctx context.Context) (string, error) {
	dir, err := os.UserCacheDir()
	dir = filepath.Join(dir, "dockchain-bench", "pairs")
	if _, missing := os.Stat(dir); err != nil || missing == nil {
		return dir, err
	}
	r.logf("making pairs of layers, which takes some minutes the first time")
	cmd := exec.CommandContext(ctx, "bash", "-c", makePairs, debianSuite)
	cmd.Dir = dir + ".part"
	if err := errors.Join(os.RemoveAll(cmd.Dir), os.MkdirAll(cmd.Dir, 0o755)); err != nil {
		return "", err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("making pairs of layers: %w: %s", err, out)
	}
	return dir, os.Rename(cmd.Dir, dir)
}

// gzipImage returns the cached layout whose layer is the tar of that name. Its compressor is "go", or skopeo's "pgzip".
// "large" repeats Go's file as further gzip members, up to 1 GB.
func (r *rig) gzipImage(ctx context.Context, name, compressor string) (string, error) {
	dir, err := r.layerPairs(ctx)
	d := imageDir{path: filepath.Join(dir, name+"-"+compressor)}
	layout, tar := "oci:"+d.path, filepath.Join(dir, name+".tar")
	if _, missing := os.Stat(filepath.Join(d.path, "index.json")); err != nil || missing == nil {
		return layout, err
	}
	if compressor == "pgzip" {
		return layout, r.skopeo(ctx, nil, "tarball:"+tar, layout+":1")
	}
	content, err := os.ReadFile(tar)
	if err := errors.Join(err, os.MkdirAll(d.blobs(), 0o755)); err != nil {
		return "", err
	}
	var member bytes.Buffer
	z, id := gzip.NewWriter(&member), digest.SHA256.Digester()
	_, _ = z.Write(content) // to memory
	_ = z.Close()
	layer, err := d.addLayer(func(to io.Writer) (err error) {
		for ; err == nil && (d.size == 0 || compressor == "large" && d.size < 1e9); d.size += int64(member.Len()) {
			id.Hash().Write(content)
			_, err = to.Write(member.Bytes())
		}
		return err
	})
	if err != nil {
		return "", err
	}
	const mediaType = "application/vnd.oci.image.layer.v1.tar+gzip"
	return layout, d.describe([]string{id.Digest().String()}, []any{descriptor(mediaType, layer, d.size)})
}
