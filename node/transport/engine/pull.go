package engine

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
	"github.com/opencontainers/go-digest"
)

// pullIdleTimeout is how long a pull may go without progress messages. podman sends none while it unpacks a layer.
const pullIdleTimeout = 30 * time.Minute

// Machine describes the host that an Engine runs on.
type Machine struct {
	Here    bool   // whether the Engine runs on this machine, not in a VM or on a remote host
	Podman  bool   // the Engine is podman's service
	System  string // operating system name, such as "Debian GNU/Linux 12 (bookworm)"
	Release string // operating system version, such as "12"
	Arch    string // CPU architecture, such as "x86_64"
	Root    string // the Engine's data directory
	// Containerd is the socket of the containerd that stores the Engine's images, or "" if the Engine stores them.
	Containerd string
}

// Machine asks the Engine where it runs.
func (e *Engine) Machine(ctx context.Context) (Machine, error) {
	got, err := e.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return Machine{}, fmt.Errorf("asking the Docker Engine about its machine: %w", err)
	}
	podman, err := e.isPodman(ctx)
	if err != nil {
		return Machine{}, err
	}
	info := got.Info
	host, _ := os.Hostname() // on error, Here is false
	return Machine{
		Here:       host != "" && info.Name == host,
		Podman:     podman,
		System:     info.OperatingSystem,
		Release:    info.OSVersion,
		Arch:       info.Architecture,
		Root:       info.DockerRootDir,
		Containerd: imageStoreSocket(info),
	}, nil
}

// usesContainerdStore reports whether an Engine keeps its images in the containerd image store.
func usesContainerdStore(info system.Info) bool {
	return slices.Contains(info.DriverStatus, [2]string{"driver-type", "io.containerd.snapshotter.v1"})
}

// imageStoreSocket returns the socket of the containerd that stores an Engine's images, or "".
func imageStoreSocket(info system.Info) string {
	switch {
	case !usesContainerdStore(info):
		return ""
	case info.Containerd != nil:
		return info.Containerd.Address
	case slices.Contains(info.SecurityOptions, "name=rootless"):
		return "" // its containerd keeps the images in the Engine's data directory
	}
	return "/run/containerd/containerd.sock" // Docker before 27 does not report the socket, and prefers this one
}

func (e *Engine) isPodman(ctx context.Context) (bool, error) {
	v, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return false, fmt.Errorf("asking the Docker Engine for its version: %w", err)
	}
	return slices.ContainsFunc(v.Components, func(c system.ComponentVersion) bool { return strings.HasPrefix(c.Name, "Podman") }), nil
}

// IDs lists the ids of all images.
func (e *Engine) IDs(ctx context.Context) ([]digest.Digest, error) {
	list, err := e.api.ImageList(ctx, client.ImageListOptions{All: true})
	if err != nil {
		return nil, fmt.Errorf("listing the images of the Docker Engine: %w", err)
	}
	all := make([]digest.Digest, len(list.Items))
	for i, item := range list.Items {
		all[i] = digest.Digest(item.ID)
	}
	return all, nil
}

// Layers returns the image's diff ids, base layer first.
func (img Image) Layers() []digest.Digest { return slices.Clone(img.layers) }

// Pull has the Engine pull an image from a registry on its own machine, with or without TLS. The user is empty if
// the registry needs no login.
func (e *Engine) Pull(ctx context.Context, name, user, password string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silent := time.AfterFunc(pullIdleTimeout, func() { cancel(errors.New("the Docker Engine makes no progress")) })
	defer silent.Stop()
	auth := ""
	if user != "" {
		b, _ := json.Marshal(map[string]string{"username": user, "password": password}) // strings always encode
		auth = base64.URLEncoding.EncodeToString(b)
	}
	podman, err := e.isPodman(ctx)
	if err != nil {
		return err
	}
	var said io.ReadCloser
	if podman {
		said, err = e.podmanPull(ctx, name, auth)
	} else {
		said, err = e.api.ImagePull(ctx, name, client.ImagePullOptions{RegistryAuth: auth})
	}
	if err == nil {
		defer said.Close()
		err = pullResult(said, func() { silent.Reset(pullIdleTimeout) })
	}
	if err != nil {
		return fmt.Errorf("pulling %s: %w", name, cmp.Or(context.Cause(ctx), err))
	}
	return nil
}

// podmanPull pulls through the libpod API, because podman's Docker-compatible API refuses registries without TLS.
func (e *Engine) podmanPull(ctx context.Context, name, auth string) (io.ReadCloser, error) {
	query := url.Values{"reference": {name}, "tlsVerify": {"false"}, "policy": {"always"}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://podman/v4.0.0/libpod/images/pull?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	if auth != "" {
		req.Header.Set("X-Registry-Auth", auth)
	}
	over := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return e.Dial(ctx) }}
	res, err := over.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		defer res.Body.Close()
		b, _ := io.ReadAll(io.LimitReader(res.Body, maxLoadMessage)) // the status says enough without it
		return nil, fmt.Errorf("%w: podman answers %s: %q", ErrRefused, res.Status, b)
	}
	return res.Body, nil
}

// pullResult reads a pull's progress stream, calls progressed after each message, and returns the pull's error. A
// dying Engine may just close the connection, so success requires the final message: {"status":"Status: …"} from
// Docker, or one with "images" from podman.
func pullResult(r io.Reader, progressed func()) error {
	complete := false
	for dec := json.NewDecoder(r); ; progressed() {
		var m struct {
			Status string            `json:"status"`
			Detail *jsonstream.Error `json:"errorDetail"`
			Error  string            `json:"error"`
			Images []string          `json:"images"`
		}
		err := dec.Decode(&m)
		switch {
		case errors.Is(err, io.EOF) && complete:
			return nil
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return errors.New("the Docker Engine stopped in the middle")
		case err != nil:
			return fmt.Errorf("reading the Engine's answer: %w", err)
		case m.Detail != nil:
			return fmt.Errorf("the Engine says %q", clip(m.Detail.Message))
		case m.Error != "":
			return fmt.Errorf("the Engine says %q", clip(m.Error))
		}
		complete = complete || strings.HasPrefix(m.Status, "Status: ") || len(m.Images) > 0
	}
}
