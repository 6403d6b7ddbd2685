package machine

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// clientConfigDir returns the usual directory of the client whose copies are in dir, such as /etc/docker.
func clientConfigDir(dir string) string { return filepath.Join(dir, "../../..", filepath.Base(dir)) }

// clientFolders returns the existing folders for registry below a client's directory. The client reads the first.
func clientFolders(config, registry string) (dirs []string) {
	for _, name := range []string{escapePort(registry), registry, "_default"} {
		dir := filepath.Join(config, "certs.d", name)
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// ownHosts returns the user's settings in a client's folder. ok is false if they are unreadable or invalid, or if the
// client's whole directory is missing, as in a container.
func ownHosts(dir string) (_ []Host, ok bool) {
	if _, err := os.Stat(filepath.Join(dir, "../..")); err != nil {
		return nil, false
	}
	text, err := os.ReadFile(filepath.Join(dir, "hosts.toml"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, false
	}
	if own := hoststoml.OwnLines(string(text)); own != "" {
		hosts, err := parseHosts([]byte(own), dir)
		if all, allErr := parseHosts(text, dir); err == nil && allErr == nil {
			server := &hosts[len(hosts)-1].TLS // setup's block names the folder's certificates
			if server.CAs == nil {
				server.CAs = all[len(all)-1].TLS.CAs
			}
		}
		return hosts, err == nil
	}
	entries, err := os.ReadDir(dir)
	return []Host{serverWithCertificates(dir, entries)}, err == nil || errors.Is(err, fs.ErrNotExist)
}

func hasSetupBlock(dir string) bool {
	text, _ := os.ReadFile(filepath.Join(dir, "hosts.toml")) // an unreadable file shows nothing
	return strings.Contains(string(text), hoststoml.BlockBegin)
}

// fallbackHosts returns the hosts that a client asks, if setup has made the node the first of them in the folder dir.
// ok is false if the file is unreadable or invalid.
func fallbackHosts(dir string) (_ []Host, ok bool) {
	text, err := os.ReadFile(filepath.Join(dir, "hosts.toml"))
	if !strings.Contains(string(text), hoststoml.BlockBegin) || strings.Contains(string(text), hoststoml.StrictMarker) {
		return nil, err == nil || errors.Is(err, fs.ErrNotExist)
	}
	hosts, err := parseHosts(text, dir)
	return hosts, err == nil
}

// isRegistry reports whether h is the registry itself, and no mirror or alias.
func (h Host) isRegistry(registry string) bool {
	if h.URL == nil {
		return true
	}
	host := strings.TrimSuffix(h.URL.Host, ":443")
	isNamed := host == strings.TrimSuffix(registry, ":443") || (registry == "docker.io" && host == "registry-1.docker.io")
	return isNamed && (h.URL.Path == "/v2" || h.URL.Path == "")
}

// address returns the host and path of h.URL, without a default port.
func (h Host) address() string {
	return strings.TrimSuffix(strings.TrimSuffix(h.URL.Host, ":443"), ":80") + h.URL.Path
}

func (h Host) isPlain() bool     { return h.URL != nil && h.URL.Scheme == "http" }
func (h Host) skipsVerify() bool { return h.TLS.SkipVerify }

func (h Host) isLoopback() bool {
	if h.URL == nil {
		return false
	}
	addr, _ := netip.ParseAddr(h.URL.Hostname()) // a name gives the zero address
	return addr.IsLoopback() || h.URL.Hostname() == "localhost"
}

// sameEndpoints returns those of a registry's hosts that have the address of h, with any scheme.
func sameEndpoints(hosts []Host, h Host, registry string) (same []Host) {
	for _, other := range hosts {
		hasSameURL := h.URL != nil && other.URL != nil && h.address() == other.address()
		if hasSameURL || (h.isRegistry(registry) && other.isRegistry(registry)) {
			same = append(same, other)
		}
	}
	return same
}

// daemonSettings are the registry settings in Docker's daemon.json.
type daemonSettings struct {
	Mirrors  []string `json:"registry-mirrors"`
	Insecure []string `json:"insecure-registries"`
}

// maxDaemonFile is the maximum size of a daemon.json, in bytes.
const maxDaemonFile = 4 << 20

// readDaemon reads a daemon.json. ok is false if it is unreadable or invalid.
func readDaemon(file string) (s daemonSettings, ok bool) {
	text, err := typed.ReadFile(file, maxDaemonFile)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err == nil || errors.Is(err, fs.ErrNotExist)
}

// hosts returns the hosts that s adds for registry.
func (s daemonSettings) hosts(registry string) (hosts []Host) {
	var addresses []string
	if registry == "docker.io" {
		addresses = slices.Clone(s.Mirrors)
	}
	if s.isInsecure(registry) {
		addresses = append(addresses, "http://"+registry)
	}
	for _, address := range addresses {
		if h, err := (hostTable{}).host(address, ""); err == nil && h.URL != nil {
			h.TLS.SkipVerify = s.isInsecure(h.URL.Host)
			h.TryTLS = h.skipsVerify() && h.isPlain()
			hosts = append(hosts, h)
		}
	}
	return hosts
}

func (s daemonSettings) isInsecure(host string) bool {
	addr, _ := netip.ParseAddr((&url.URL{Host: host}).Hostname()) // no range contains the zero address
	return slices.ContainsFunc(s.Insecure, func(entry string) bool {
		if _, after, ok := strings.Cut(entry, "://"); ok {
			entry = after
		}
		network, err := netip.ParsePrefix(entry)
		return strings.EqualFold(strings.TrimSuffix(entry, "/"), host) || (err == nil && network.Contains(addr))
	})
}
