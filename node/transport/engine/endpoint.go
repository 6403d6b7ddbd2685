package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	dockercontext "github.com/docker/cli/cli/context"
	"github.com/docker/cli/cli/context/docker"
	"github.com/docker/cli/cli/context/store"
	"github.com/moby/moby/client"

	"github.com/dockchains/dockchain/internal/keypair"
)

// Place is the endpoint of a Docker Engine.
type Place struct {
	// Host is the address in DOCKER_HOST syntax: "unix:///var/run/docker.sock", "tcp://10.0.0.7:2376",
	// "ssh://me@build".
	Host string
	// Context is the name of the docker context that defines the endpoint, if any.
	Context string
	// Chosen is true if the user selected the endpoint with DOCKER_HOST or a context, and false for a default socket.
	Chosen bool

	endpoint docker.Endpoint
}

// Find returns the endpoint that the docker command would use, without connecting. In order of precedence: DOCKER_HOST
// (with DOCKER_TLS_VERIFY and DOCKER_CERT_PATH), DOCKER_CONTEXT, the context from "docker context use", and
// /var/run/docker.sock. If that socket is missing, it falls back to the user's rootless Docker.
func Find() (Place, error) {
	if host := strings.TrimSpace(os.Getenv("DOCKER_HOST")); host != "" {
		return At(host)
	}
	name := os.Getenv("DOCKER_CONTEXT")
	isFromFile := name == ""
	if isFromFile {
		name = currentContext()
	}
	if name != "" && name != "default" {
		p, err := contextEndpoint(name)
		// A job's config.json is often a copy, made for its logins. No docker command works if its context is missing,
		// so none has built an image. But DOCKER_CONTEXT may be mistyped for this command alone.
		hasNoEngine := isFromFile && errors.Is(err, fs.ErrNotExist)
		if err != nil && !hasNoEngine {
			return p, installedError{err}
		}
		return p, err
	}
	p, err := At(client.DefaultDockerHost)
	p.Chosen = false
	if socket, ok := strings.CutPrefix(p.Host, "unix://"); ok {
		if _, statErr := os.Stat(socket); errors.Is(statErr, fs.ErrNotExist) {
			if own := rootlessSocket(); own != "" {
				p.Host, p.endpoint.Host = "unix://"+own, "unix://"+own
			}
		}
	}
	return p, err
}

// FindAny is like Find, but falls back to podman's system socket and then its user socket. Podman supports Docker's
// read-only requests.
func FindAny() (Place, error) {
	p, err := Find()
	socket, local := strings.CutPrefix(p.Host, "unix://")
	if err != nil || p.Chosen || !local {
		return p, err
	}
	if path := firstExisting(socket, podmanSocket, filepath.Join(runtimeDir(), "podman", "podman.sock")); path != "" {
		p.Host, p.endpoint.Host = "unix://"+path, "unix://"+path
	}
	return p, nil
}

// firstExisting returns the first of paths that exists, or "".
func firstExisting(paths ...string) string {
	for _, path := range paths {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// podmanSocket is podman's system-wide API socket, which an administrator must enable.
const podmanSocket = "/run/podman/podman.sock"

// configDir returns the directory that holds the docker command's configuration.
func configDir() string {
	if dir := os.Getenv("DOCKER_CONFIG"); dir != "" {
		return dir
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ".docker"
	}
	return filepath.Join(home, ".docker")
}

// currentContext returns the context selected by "docker context use". Like docker, it treats an invalid config file
// as having none.
func currentContext() string {
	b, err := os.ReadFile(filepath.Join(configDir(), "config.json"))
	if err != nil {
		return ""
	}
	var c struct {
		CurrentContext string `json:"currentContext"`
	}
	if json.Unmarshal(b, &c) != nil {
		return ""
	}
	return c.CurrentContext
}

// rootlessSocket returns the socket of the user's rootless Docker, or "".
func rootlessSocket() string {
	socket := filepath.Join(runtimeDir(), "docker.sock")
	if _, err := os.Stat(socket); err != nil {
		return ""
	}
	return socket
}

// runtimeDir returns the user's XDG runtime directory.
func runtimeDir() string {
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		return dir
	}
	return filepath.Join("/run/user", strconv.Itoa(os.Getuid()))
}

// At returns the endpoint for a DOCKER_HOST value, with TLS settings from the environment.
func At(host string) (Place, error) {
	verify := os.Getenv("DOCKER_TLS_VERIFY") != ""
	secure := verify || os.Getenv("DOCKER_TLS") != ""
	host = completeHost(host, secure)
	p := Place{Host: host, Chosen: true, endpoint: docker.Endpoint{EndpointMeta: docker.EndpointMeta{Host: host}}}
	if !secure || !strings.HasPrefix(host, "tcp://") {
		return p, nil
	}
	dir := os.Getenv("DOCKER_CERT_PATH")
	if dir == "" {
		dir = configDir()
	}
	file := func(name string) string {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err != nil {
			return ""
		}
		return path
	}
	tls, err := dockercontext.TLSDataFromFiles(file("ca.pem"), file("cert.pem"), file("key.pem"))
	if err != nil {
		return p, fmt.Errorf("reading the certificates for DOCKER_HOST: %w", err)
	}
	if tls == nil {
		tls = &dockercontext.TLSData{} // use the system's root CAs
	}
	p.endpoint.TLSData, p.endpoint.SkipTLSVerify = tls, !verify
	return p, nil
}

// completeHost adds docker's default scheme (tcp://) and port to host if they are missing. The port is 2376 (TLS) if
// secure is true, and 2375 otherwise.
func completeHost(host string, secure bool) string {
	if !strings.Contains(host, "://") {
		host = "tcp://" + host
	}
	addr, ok := strings.CutPrefix(host, "tcp://")
	if !ok || strings.Contains(addr, "/") {
		return host
	}
	if _, _, err := net.SplitHostPort(addr); err == nil {
		return host
	}
	port := "2375"
	if secure {
		port = "2376"
	}
	return "tcp://" + net.JoinHostPort(strings.Trim(addr, "[]"), port)
}

// contextEndpoint returns the endpoint of the named docker context, with its certificates.
func contextEndpoint(name string) (Place, error) {
	p := Place{Context: name, Chosen: true}
	contexts := store.New(filepath.Join(configDir(), "contexts"), store.NewConfig(
		func() any { return &map[string]any{} },
		store.EndpointTypeGetter(docker.DockerEndpoint, func() any { return &docker.EndpointMeta{} }),
	))
	about, err := contexts.GetMetadata(name)
	if err != nil {
		return p, fmt.Errorf("docker context %s: %w", name, err)
	}
	meta, err := docker.EndpointFromContext(about)
	if err != nil {
		return p, fmt.Errorf("docker context %s: %w", name, err)
	}
	p.Host = meta.Host
	if p.endpoint, err = docker.WithTLSData(contexts, name, meta); err != nil {
		return p, fmt.Errorf("docker context %s: %w", name, err)
	}
	return p, nil
}

// String returns the address and where it was configured, for messages.
func (p Place) String() string {
	switch {
	case p.Context != "":
		return fmt.Sprintf("%s (docker context %s)", p.Host, p.Context)
	case p.Chosen:
		return p.Host + " (DOCKER_HOST)"
	}
	return p.Host
}

// clientOpts returns the Docker client's options for p. The client's certificate chain may be in any order.
func (p Place) clientOpts() ([]client.Opt, error) {
	if p.endpoint.TLSData != nil {
		ordered := *p.endpoint.TLSData
		ordered.Cert = keypair.LeafFirst(ordered.Cert, ordered.Key)
		p.endpoint.TLSData = &ordered
	}
	return p.endpoint.ClientOpts()
}

// Open connects to the Engine at p and pings it.
func (p Place) Open(ctx context.Context) (*Engine, error) {
	opts, err := p.clientOpts()
	if err != nil {
		return nil, fmt.Errorf("%w at %s: %w", ErrNoEngine, p, err)
	}
	e, err := connect(ctx, " at "+p.String(), opts...)
	isRootless := p.Host == "unix://"+filepath.Join(runtimeDir(), "docker.sock") && firstExisting(runtimeDir()) != ""
	if err != nil && (p.Context != "" || isRootless) {
		return nil, installedError{err}
	}
	return e, err
}

// Dialer returns a function that connects to the Engine at p. The connections carry plain HTTP; TLS and ssh are
// handled underneath. Dialer itself does not connect.
func (p Place) Dialer() (func(context.Context) (net.Conn, error), error) {
	opts, err := p.clientOpts()
	if err != nil {
		return nil, fmt.Errorf("%w at %s: %w", ErrNoEngine, p, err)
	}
	api, err := client.New(opts...)
	if err != nil {
		return nil, fmt.Errorf("%w at %s: %w", ErrNoEngine, p, err)
	}
	return api.Dialer(), nil
}

// Dial opens a connection to the Engine that carries plain HTTP; TLS and ssh are handled underneath.
func (e *Engine) Dial(ctx context.Context) (net.Conn, error) { return e.api.Dialer()(ctx) }
