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
)

// Place is where a Docker Engine is.
type Place struct {
	// Host is as DOCKER_HOST has it: "unix:///var/run/docker.sock",
	// "tcp://10.0.0.7:2376", "ssh://me@build".
	Host string
	// Context is the docker context that names it; empty: none does.
	Context string
	// Chosen tells that somebody chose it, by DOCKER_HOST or a context. Otherwise it is
	// where Engines usually are.
	Chosen bool

	endpoint docker.Endpoint
}

// Find finds the Engine that the docker command uses here, by the same rules: DOCKER_HOST
// with DOCKER_TLS_VERIFY and DOCKER_CERT_PATH, else the context that DOCKER_CONTEXT names,
// else the one of "docker context use", else /var/run/docker.sock. Where that is not there,
// it is the socket of a rootless Docker that runs for this user. Nothing is dialled.
func Find() (Place, error) {
	if host := strings.TrimSpace(os.Getenv("DOCKER_HOST")); host != "" {
		return At(host)
	}
	name := os.Getenv("DOCKER_CONTEXT")
	if name == "" {
		name = currentContext()
	}
	if name != "" && name != "default" {
		return contextEndpoint(name)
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

// FindAny is Find, and where no Docker is, the socket of podman's service: that of the machine,
// else that of this user. Podman takes the requests that only read as Docker does.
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

// firstExisting is the first of some files that exists, "" where none does.
func firstExisting(paths ...string) string {
	for _, path := range paths {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}

// podmanSocket is that of the machine, which its administrator switches on.
const podmanSocket = "/run/podman/podman.sock"

// configDir is where the docker command has its settings.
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

// currentContext is that of "docker context use". What does not parse has none, as docker
// has it.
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

// rootlessSocket is that of a Docker that runs for this user alone, if there is one.
func rootlessSocket() string {
	socket := filepath.Join(runtimeDir(), "docker.sock")
	if _, err := os.Stat(socket); err != nil {
		return ""
	}
	return socket
}

// runtimeDir is where programs have their sockets that run for this user alone.
func runtimeDir() string {
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		return dir
	}
	return filepath.Join("/run/user", strconv.Itoa(os.Getuid()))
}

// At is the place that a value of DOCKER_HOST names, with the certificates that count for it.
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
		tls = &dockercontext.TLSData{} // the system's authorities
	}
	p.endpoint.TLSData, p.endpoint.SkipTLSVerify = tls, !verify
	return p, nil
}

// completeHost adds what docker lets people leave out: tcp:// and the port.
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

// contextEndpoint is the place that a docker context names, with its certificates.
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

// String is for people: where it is, and who says so.
func (p Place) String() string {
	switch {
	case p.Context != "":
		return fmt.Sprintf("%s (docker context %s)", p.Host, p.Context)
	case p.Chosen:
		return p.Host + " (DOCKER_HOST)"
	}
	return p.Host
}

// Open opens the Engine there and sees that it answers.
func (p Place) Open(ctx context.Context) (*Engine, error) {
	opts, err := p.endpoint.ClientOpts()
	if err != nil {
		return nil, fmt.Errorf("%w at %s: %w", ErrNoEngine, p, err)
	}
	return connect(ctx, " at "+p.String(), opts...)
}

// Dialer makes connections to the Engine there, over which it is spoken to as to any: TLS and ssh
// are done with. Nothing is asked.
func (p Place) Dialer() (func(context.Context) (net.Conn, error), error) {
	opts, err := p.endpoint.ClientOpts()
	if err != nil {
		return nil, fmt.Errorf("%w at %s: %w", ErrNoEngine, p, err)
	}
	api, err := client.New(opts...)
	if err != nil {
		return nil, fmt.Errorf("%w at %s: %w", ErrNoEngine, p, err)
	}
	return api.Dialer(), nil
}

// Dial makes a connection to the Engine, over which it is spoken to as to any: TLS and
// ssh are done with.
func (e *Engine) Dial(ctx context.Context) (net.Conn, error) { return e.api.Dialer()(ctx) }
