package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
)

// podmanStore is the "store" section of "podman info".
type podmanStore struct {
	setup.Storage
	GraphOptions json.RawMessage `json:"graphOptions"`
}

// lacksXino reports whether podman is known to mount containers without [mountpaths.Xino].
func (s podmanStore) lacksXino() bool {
	return s.Driver != "" && !bytes.Contains(s.GraphOptions, []byte(mountpaths.Xino))
}

// queryPodman returns the storage settings of root's podman. They are empty for other users, and with --root.
func (o *setupOptions) queryPodman(ctx context.Context) (podmanStore, error) {
	var info struct{ Store podmanStore }
	if o.Root != "/" || os.Geteuid() != 0 {
		return info.Store, nil
	}
	out, err := exec.CommandContext(ctx, "podman", "info", "--format", "json").Output()
	if err == nil {
		err = json.Unmarshal(out, &info)
	}
	return info.Store, err
}

// podmanVersion returns the version of podman, or "" if it is unknown.
func (o *setupOptions) podmanVersion(ctx context.Context) string {
	if o.Root != "/" {
		return ""
	}
	out, _ := exec.CommandContext(ctx, "podman", "--version").Output()
	_, version, _ := strings.Cut(strings.TrimSpace(string(out)), " version ")
	return version
}

// podmanReadsDropIns reports whether podman reads storage.rootful.conf.d, and applies storage.conf to rootless users. That
// depends on a library, so Debian's 5.8 does and other builds of 5.8 do not. The same loader added the variable below,
// and fails if its file is missing. So this probe needs neither root nor a change to the configuration.
func (o *setupOptions) podmanReadsDropIns(ctx context.Context) bool {
	if o.Root != "/" {
		return false
	}
	const missing = "/nonexistent/dockchain-probe.conf"
	cmd := exec.CommandContext(ctx, "podman", "--version")
	cmd.Env = append(os.Environ(), "CONTAINERS_STORAGE_CONF_OVERRIDE="+missing)
	out, err := cmd.CombinedOutput()
	return err != nil && bytes.Contains(out, []byte(missing))
}

// breaksRootlessPodman reports whether rootless users get the mount service's store, which they cannot read.
func (o *setupOptions) breaksRootlessPodman(ctx context.Context) bool {
	text, _ := os.ReadFile("/etc/containers/storage.conf") // it may be missing
	store := mounts.StoreDir(setup.MountsDir(o.Root, "podman"))
	return bytes.Contains(text, []byte(store)) && o.podmanReadsDropIns(ctx)
}

// checkPodmanStore returns a warning if "podman info" does not list store. That is no error, because some versions
// list only the last of several stores.
func (o *setupOptions) checkPodmanStore(ctx context.Context, store string) []string {
	info, err := o.queryPodman(ctx)
	switch {
	case err != nil:
		return []string{fmt.Sprintf("cannot check the setup, because podman info fails: %v", err)}
	case info.Driver != "" && !bytes.Contains(info.GraphOptions, []byte(store)):
		return []string{"podman info does not list " + store + ", so images may not start early: " +
			"check whether another file or CONTAINERS_STORAGE_CONF overrides additionalimagestores"}
	case info.lacksXino():
		return []string{"another file overrides podman's mountopt: add " + mountpaths.Xino + " there"}
	}
	return nil
}
