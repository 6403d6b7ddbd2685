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
	"github.com/dockchains/dockchain/internal/early/mountpaths"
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
