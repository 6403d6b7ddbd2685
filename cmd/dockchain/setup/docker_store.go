package setup

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// engineInfo is what a Docker Engine tells of itself (GET /info).
type engineInfo struct {
	ServerVersion string
	DriverStatus  [][2]string
}

// engineTimeout bounds the question to the Engine.
const engineTimeout = 5 * time.Second

// queryEngine asks the Engine at an address as DOCKER_HOST has it. Nil: it does not answer, or
// not without a certificate.
func queryEngine(address string) *engineInfo {
	network, at, ok := strings.Cut(address, "://")
	if !ok || network != "unix" && network != "tcp" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), engineTimeout)
	defer cancel()
	client := http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, at)
		},
	}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://docker/info", nil)
	if err != nil {
		return nil
	}
	res, err := client.Do(req)
	if err != nil {
		return nil
	}
	defer res.Body.Close()
	says := &engineInfo{}
	if res.StatusCode != http.StatusOK || json.NewDecoder(http.MaxBytesReader(nil, res.Body, maxFileSize)).Decode(says) != nil {
		return nil
	}
	return says
}

// readsHosts tells whether it has containerd's image store, and so reads hosts.toml.
func (e *engineInfo) readsHosts() bool {
	return slices.Contains(e.DriverStatus, [2]string{"driver-type", "io.containerd.snapshotter.v1"})
}

// versionAtLeast compares a version of Docker, as in "29.5.2-rc.1"; one that is not known is older.
func versionAtLeast(version string, major, minor int) bool {
	var a, b int
	if n, _ := fmt.Sscanf(version, "%d.%d", &a, &b); n < 2 {
		return false
	}
	return a > major || a == major && b >= minor
}

// graphDrivers are those of Docker's classic store. Images in vfs do not keep Docker from changing to another store.
var graphDrivers = []string{"overlay2", "fuse-overlayfs", "btrfs", "zfs", "overlay", "aufs", "devicemapper", "vfs"}

// willReadHosts is what a Docker that does not answer decides when it starts, by its settings
// and by what it has on the disk (moby, daemon/image_store_choice.go).
func (d dockerd) willReadHosts(version string) bool {
	if chosen, ok := d.settings.Features["containerd-snapshotter"]; ok {
		return chosen
	}
	data := d.data
	if d.settings.DataRoot != "" {
		data = filepath.Join(d.root, d.settings.DataRoot)
	}
	for _, driver := range graphDrivers {
		if entries, err := os.ReadDir(filepath.Join(data, driver)); err == nil && len(entries) > 0 && driver != "vfs" {
			return false
		}
	}
	return d.settings.Remap == "" && !slices.Contains(graphDrivers, d.settings.Driver) &&
		(versionAtLeast(version, 29, 0) || exists(data, "rootfs", "overlayfs"))
}

// programVersion is that of a program of this machine, "" where there is none to ask.
func programVersion(o Options, program string) string {
	if o.Look == nil || o.Root != "/" {
		return ""
	}
	path, err := o.Look(program)
	if err != nil {
		return ""
	}
	out, _ := run(path, "--version")
	return versionRegexp().FindString(string(out))
}

// versionRegexp finds the version in "Docker version 29.1.2, build 890dcca" and in "containerd
// github.com/containerd/containerd/v2 v2.2.1 dea7da592f5d".
var versionRegexp = lazyregexp.New(`\b[0-9]+\.[0-9]+\.[0-9]+`)
