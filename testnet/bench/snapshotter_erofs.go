package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/debianimages"
)

// erofs is the name of containerd's own EROFS snapshotter, and of its differ.
const erofs = "erofs"

// mkfsScript runs mkfs.erofs with its own libraries, which may be newer than the sandbox's.
const mkfsScript = `#!/bin/sh
usr=%q
for lib in "$usr"/lib/*-linux-gnu; do
	exec "$lib"/ld-linux* --library-path "$lib" "$usr"/*bin/mkfs.erofs "$@"
done
`

func (d debianImages) mkfsEROFS() string {
	return filepath.Join(string(d), "erofs-utils", "mkfs.erofs")
}

// addEROFSUtils extracts Debian's erofs-utils beside the images, where all machines can read them.
func (d debianImages) addEROFSUtils(ctx context.Context) error {
	dir, program := filepath.Split(d.mkfsEROFS())
	return debianimages.BuildOnce(filepath.Clean(dir), func(partial string) error {
		mirror, options, err := sandbox.AptMirror(ctx)
		if err != nil {
			return err
		}
		defer os.RemoveAll(filepath.Join(partial, "etc")) // the apt options may hold the password of a proxy
		extract := exec.CommandContext(ctx, "mmdebstrap", slices.Concat(options, []string{
			"--variant=extract", "--include=erofs-utils", string(sandbox.Sid), partial, mirror,
		})...)
		if err := runQuietly("downloading erofs-utils", extract); err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(partial, program), fmt.Appendf(nil, mkfsScript, dir+"usr"), 0o755)
	})
}
