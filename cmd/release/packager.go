package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/cmd/release/internal/licenses"
)

// sourceRoot is the folder of this module.
func sourceRoot() (string, error) {
	dir, err := output(exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/dockchains/dockchain"))
	return strings.TrimSpace(dir), err
}

// buildPackager returns the path of the nfpm version pinned in cmd/release/nfpm, building it if it is not cached.
func buildPackager(ctx context.Context, root string) (string, error) {
	fmt.Fprintln(os.Stderr, "building nfpm, which makes the packages: the first time this takes minutes")
	cmd := exec.CommandContext(ctx, "go", "tool", "-n", "nfpm")
	cmd.Dir = filepath.Join(root, "cmd", "release", "nfpm")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	file, err := output(cmd)
	return strings.TrimSpace(file), err
}

// sharePaths holds the install paths below /usr/share, by package format and then by the file's path in the release
// archive. The licences are not in doc/, which minimal systems do not install.
var sharePaths = map[string]map[string]string{
	"deb": {
		"completions/dockchain.bash": "bash-completion/completions/dockchain",
		"completions/_dockchain":     "zsh/vendor-completions/_dockchain",
		"completions/dockchain.fish": "fish/vendor_completions.d/dockchain.fish",
		licenses.FileName:            "licenses/dockchain/" + licenses.FileName,
	},
	"rpm": {
		"completions/dockchain.bash": "bash-completion/completions/dockchain",
		"completions/_dockchain":     "zsh/site-functions/_dockchain",
		"completions/dockchain.fish": "fish/vendor_completions.d/dockchain.fish",
		licenses.FileName:            "licenses/dockchain/" + licenses.FileName,
	},
}

// packager makes .deb and .rpm.
type packager struct {
	nfpm string // path of the nfpm binary
	root string // the folder of this module
	release
}

// pack builds a .deb or .rpm package, depending on the extension of file. The package contains docs and the binary at
// the path program, which was built for p.
func (k packager) pack(ctx context.Context, file, program string, docs []docFile, p platform) error {
	kind := strings.TrimPrefix(filepath.Ext(file), ".")
	share, err := os.MkdirTemp("", "dockchain-share-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(share)
	if err := stageDocFiles(share, docs, sharePaths[kind], k.time); err != nil {
		return err
	}
	if program, err = filepath.EvalSymlinks(program); err != nil { // nfpm would pack the link
		return err
	}
	target, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	arch := p.arch
	if arch == "arm" {
		arch = "arm7"
	}
	cmd := exec.CommandContext(ctx, k.nfpm, "package", "--config", "nfpm.yaml", "--packager", kind, "--target", target)
	cmd.Dir = filepath.Join(k.root, "cmd", "release")
	cmd.Env = append(os.Environ(), "ARCH="+arch, "VERSION="+k.version, "PROGRAM="+program, "PAPERS="+share,
		fmt.Sprintf("SOURCE_DATE_EPOCH=%d", k.time.Unix()))
	_, err = output(cmd)
	return err
}

// stageDocFiles lays out docs in the directory share, as they will be installed below /usr/share. homes maps their
// names to paths there. The others are man pages, which it gzips. For reproducibility, all files get fixed
// modes and the modification time at.
func stageDocFiles(share string, docs []docFile, homes map[string]string, at time.Time) error {
	for _, p := range docs {
		name, content := homes[p.name], p.content
		if name == "" {
			var b bytes.Buffer
			w, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
			if err != nil {
				return err
			}
			if _, err := w.Write(content); err != nil {
				return err
			}
			if err := w.Close(); err != nil {
				return err
			}
			name, content = p.name+".gz", b.Bytes()
		}
		file := filepath.Join(share, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, content, 0o644); err != nil {
			return err
		}
	}
	return filepath.WalkDir(share, func(path string, e os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		mode := os.FileMode(0o644)
		if e.IsDir() {
			mode = 0o755
		}
		if err := os.Chmod(path, mode); err != nil {
			return err
		}
		return os.Chtimes(path, at, at)
	})
}
