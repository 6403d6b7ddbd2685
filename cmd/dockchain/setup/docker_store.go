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

// engineInfo is the relevant part of the Docker Engine's GET /info response.
type engineInfo struct {
	ServerVersion      string
	DriverStatus       [][2]string
	Driver             string
	Containerd         struct{ Address string }
	LiveRestoreEnabled bool
	ContainersRunning  int

	HTTPProxy, HTTPSProxy, NoProxy string

	RegistryConfig struct {
		Mirrors, InsecureRegistryCIDRs []string
		IndexConfigs                   map[string]struct{ Secure bool }
	}
}

// settings returns the mirrors and insecure registries that the Engine has loaded.
func (e *engineInfo) settings() dockerSettings {
	s := dockerSettings{Mirrors: e.RegistryConfig.Mirrors, Insecure: e.RegistryConfig.InsecureRegistryCIDRs}
	for host, index := range e.RegistryConfig.IndexConfigs {
		if !index.Secure {
			s.Insecure = append(s.Insecure, host)
		}
	}
	return s
}

// engineTimeout limits the GET /info request to the Docker Engine.
const engineTimeout = 5 * time.Second

// queryEngine gets /info from the Docker Engine at address, which has DOCKER_HOST syntax. It returns nil if the Engine
// is unreachable or requires TLS.
func queryEngine(address string) *engineInfo {
	network, at, ok := strings.Cut(address, "://")
	if !ok || (network != "unix" && network != "tcp") {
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

// readsHosts reports whether the Engine uses the containerd image store, and therefore reads hosts.toml.
func (e *engineInfo) readsHosts() bool {
	return slices.Contains(e.DriverStatus, [2]string{"driver-type", "io.containerd.snapshotter.v1"})
}

// versionAtLeast reports whether a version such as "29.5.2-rc.1" is at least major.minor. It is false for an unknown
// version.
func versionAtLeast(version string, major, minor int) bool {
	var a, b int
	if n, _ := fmt.Sscanf(version, "%d.%d", &a, &b); n < 2 {
		return false
	}
	return a > major || (a == major && b >= minor)
}

// graphDrivers are the storage drivers of Docker's classic image store. If Docker has images stored with any of them
// except vfs, it does not switch to the containerd image store.
var graphDrivers = []string{"overlay2", "fuse-overlayfs", "btrfs", "zfs", "overlay", "aufs", "devicemapper", "vfs"}

// willReadHosts predicts whether a stopped Docker will start with the containerd image store, and so read hosts.toml.
// It follows moby's daemon/image_store_choice.go.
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

// programVersion returns the version from "program --version", or "" if the program cannot be run.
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
