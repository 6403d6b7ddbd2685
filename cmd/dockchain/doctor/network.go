package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/node/query/diagnosis"
	"github.com/dockchains/dockchain/node/serve/listeners"
	"github.com/dockchains/dockchain/node/store"
)

// probeTimeout limits each request to a local service.
const probeTimeout = 5 * time.Second

// checkPorts checks that the node's listen addresses can be bound. It is skipped while the node is running.
func checkPorts(_ context.Context, p *Patient) []Line {
	if p.Running {
		return nil
	}
	var lines []Line
	for _, name := range slices.Sorted(maps.Keys(p.Listeners)) {
		addr := p.Listeners[name]
		if addr == "" {
			continue
		}
		who := name
		if name == "peer" {
			who = "node"
		}
		ln, err := net.Listen("tcp", addr)
		if err == nil {
			err = ln.Close()
		}
		switch {
		case errors.Is(err, syscall.EADDRINUSE):
			owner, fix := portOwner(addr), "stop that program, or"
			if strings.HasPrefix(owner, "dockchain") {
				fix = "to examine that node, run dockchain doctor as its user, with its --home; for a second node"
			}
			lines = append(lines, fail("ports", fmt.Sprintf("the %s cannot listen on %s", who, addr), "it is in use by "+owner,
				fmt.Sprintf("%s: dockchain run --%s %s:0", fix, name, addr[:strings.LastIndex(addr, ":")]))...)
		case errors.Is(err, fs.ErrPermission):
			lines = append(lines, fail("ports", fmt.Sprintf("the %s is not permitted to listen on %s", who, addr),
				err.Error(), fmt.Sprintf("use a port from 1024 up: dockchain run --%s HOST:PORT", name))...)
		case err != nil:
			lines = append(lines, fail("ports", fmt.Sprintf("the %s cannot listen on %s", who, addr), err.Error(),
				fmt.Sprintf("dockchain run --%s 127.0.0.1:0", name))...)
		}
	}
	if lines != nil {
		return lines
	}
	return ok("ports", "the node's ports are free")
}

// checkRegistry checks that the node is running and that its registry responds to GET /v2/.
func checkRegistry(ctx context.Context, p *Patient) []Line {
	if errors.Is(p.OpenErr, store.ErrVersion) {
		return nil // this version cannot run on newer data; checkStore reports that
	}
	if !p.Running {
		return warn("node", "no node is running", "nothing answers on "+p.Home+"/api.sock", p.startHint())
	}
	s, err := p.Node.Status(ctx)
	if err != nil {
		return fail("registry", "cannot read the node's status", err.Error(), "check its log, and restart it: dockchain restart")
	}
	if s.Addresses.Registry == "" {
		return warn("registry", "it is turned off", "registry is empty in the configuration", "dockchain run --registry 127.0.0.1:5000")
	}
	return probeRegistry(ctx, s.Addresses.Registry)
}

// dialAddress replaces a wildcard IP in addr with 127.0.0.1, because the node rejects a wildcard as the Host header.
func dialAddress(addr string) string {
	if a, err := netip.ParseAddrPort(addr); err == nil && a.Addr().IsUnspecified() {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), a.Port()).String()
	}
	return addr
}

func probeRegistry(ctx context.Context, addr string) []Line {
	addr = dialAddress(addr)
	res, err := endpoint.Insecure(addr).Ping(ctx)
	mend := "check the node's log, and restart it: dockchain restart"
	switch {
	case err != nil:
		return fail("registry", "no answer on "+addr, err.Error(), mend)
	case res.StatusCode != http.StatusOK && res.StatusCode != http.StatusUnauthorized, res.Header.Get("Docker-Distribution-Api-Version") == "":
		return fail("registry", "the program on "+addr+" is not a registry", "GET /v2/ returns "+res.Status, mend)
	}
	return ok("registry", "answers on "+addr)
}

// checkPeers checks that the node has peers and accepts inbound connections.
func checkPeers(ctx context.Context, p *Patient) []Line {
	if !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil {
		return nil // reported by checkRegistry
	}
	peers, err := p.Node.Peers(ctx)
	if err != nil {
		return fail("peers", "cannot list them", err.Error(), "check the node's log")
	}
	connected := 0
	for _, peer := range peers {
		if peer.Connected {
			connected++
		}
	}
	if connected == 0 {
		// knownProblems overrules this if the node needs peers.
		return []Line{{Check: "peers", State: OK, Text: "none, and a cache needs none", Cause: diagnosis.NoPeersCause(s)}}
	}
	text := plural(connected, "connected to one peer", "connected to %d peers")
	if s.Joined != "" {
		text += "; joined the network through " + Way(s.Joined)
	}
	return append(ok("peers", text), reachLines(s, peers)...)
}

// Way returns a readable label for api.Status.Joined, the discovery method through which the node joined the network.
func Way(joined string) string {
	if words, known := discoveryLabels[joined]; known {
		return words
	}
	return joined
}

var discoveryLabels = map[string]string{
	"known": "a known peer", "local-network": "the local network", "bittorrent": "BitTorrent's DHT",
	"dns": "DNS, from --bootstrap", "bootstrap": "--bootstrap", "address": "a given address",
	"called": "another node, which connected to it",
}

// publicAddrs returns the multiaddrs that have a DNS name or a publicly routable IP address.
func publicAddrs(addrs []string) []string {
	var out []string
	for _, a := range addrs {
		parts := strings.Split(a, "/")
		if len(parts) < 3 {
			continue
		}
		switch ip, err := netip.ParseAddr(parts[2]); {
		case strings.HasPrefix(parts[1], "dns"):
			out = append(out, a)
		case err == nil && ip.IsGlobalUnicast() && !ip.IsPrivate() && !netip.MustParsePrefix("100.64.0.0/10").Contains(ip):
			out = append(out, a)
		}
	}
	return out
}

// checkDocker checks that the Docker Engine is reachable and recent enough.
func checkDocker(ctx context.Context, p *Patient) []Line {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	e, err := p.OpenEngine(ctx)
	switch {
	case errors.Is(err, fs.ErrPermission), err != nil && strings.Contains(err.Error(), "permission denied"):
		return warn("docker", "no permission to use the Docker Engine", err.Error(), "sudo usermod -aG docker $USER, and log in again")
	case err != nil && p.inContainer():
		return ok("docker", "cannot be reached from this container; docker push and docker pull on the host use the node's registry")
	case err != nil:
		return warn("docker", "no Docker Engine answers", err.Error(), "sudo systemctl start docker; or set DOCKER_HOST")
	}
	defer e.Close()
	version, err := e.Version(ctx)
	if err != nil {
		return warn("docker", "cannot read the version of the Docker Engine", err.Error(), "sudo systemctl restart docker")
	}
	lines := ok("docker", "Docker Engine "+version+" answers")
	lines[0].Tip = decompressorTip(ctx, p, e)
	var major int
	if _, err := fmt.Sscanf(version, "%d.", &major); err == nil && major < 20 {
		lines = warn("docker", "Docker Engine "+version+" is old", "loading and pushing images needs 20.10 or newer", "install a newer Docker Engine")
	}
	return lines
}

// registryName returns the host:port of the node's registry as used in image names, preferring localhost.
func registryName(ctx context.Context, p *Patient) string {
	addr := p.Listeners["registry"]
	if s, err := p.Node.Status(ctx); err == nil && s.Addresses.Registry != "" {
		addr = s.Addresses.Registry
	}
	if _, port, err := net.SplitHostPort(addr); err == nil && endpoint.Same(addr, "localhost:"+port) {
		return "localhost:" + port
	}
	return addr
}

func (p *Patient) inContainer() bool {
	if p.InContainer == nil {
		return listeners.InContainer()
	}
	return p.InContainer()
}
