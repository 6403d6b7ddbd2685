package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/internal/early/mountpaths"
	"github.com/dockchains/dockchain/internal/early/mounts"
)

// checkInodes reports the restarts and setups that are needed before the containers of clients, which start images early,
// have one device and distinct inode numbers. It also reports a setup that podman has outgrown.
func checkInodes(ctx context.Context, clients []string) (lines []doctor.Line) {
	if len(clients) == 0 {
		return nil
	}
	warn := func(text, cause, mend string) {
		lines = append(lines, doctor.Line{Check: "early", State: doctor.Warn, Text: text, Cause: cause, Mend: mend})
	}
	const harm = "different files can share an inode number, so a copy can get another file's content"
	outdated, err := mounts.FindOutdated(filepath.Join(systemRoot, setup.MountsDir(systemRoot, clients[0])))
	if err != nil {
		warn("the inode numbers of containers were not checked", err.Error(), "sudo dockchain doctor")
	}
	if outdated.Service {
		warn("the service dockchain-mounts is older than this program", harm, "sudo systemctl restart dockchain-mounts")
	}
	if slices.Contains(clients, "podman") {
		o := setupOptions{Options: setup.Options{Root: systemRoot}}
		if store, _ := o.queryPodman(ctx); store.lacksXino() { // empty on error
			warn("podman lacks the mount option "+mountpaths.Xino, "the files of its containers lie on several devices",
				"sudo dockchain setup podman --early")
		}
		if o.breaksRootlessPodman(ctx) {
			warn("rootless podman and buildah cannot read the image store in /etc/containers/storage.conf",
				"this podman applies that file to all users", "sudo dockchain setup podman --early")
		}
	}
	if n := len(outdated.Overlays); n > 0 {
		warn(fmt.Sprintf("containers that were mounted without %s: %d", mountpaths.Xino, n), harm,
			"once the service and the setup are current, stop them and then start them; restart keeps the old mount, "+
				"and podman's privileged ones must be created again; their files are in "+
				strings.Join(outdated.Overlays, ", "))
	}
	return lines
}
