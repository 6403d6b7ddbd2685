package machine

import (
	"path/filepath"
	"slices"
)

// ClientsVerify reports whether the files of Docker and containerd show that one of them uses the node for registry,
// and that neither trusts a server which the node does not.
func (p PassedOn) ClientsVerify(registry string) (isKnown bool) {
	nodes, err := p.Hosts(registry)
	if err != nil || filepath.Base(registry) != registry {
		return false
	}
	if nodes == nil {
		nodes = []Host{{}}
	}
	trustsMore := func(h Host) bool {
		isNode := h.isLoopback() && !h.isRegistry(registry)
		return !isNode && !slices.ContainsFunc(sameEndpoints(nodes, h, registry), h.isCoveredBy)
	}
	for _, parent := range p {
		for _, client := range []string{"docker", "containerd"} {
			hosts, ok := clientHosts(clientConfigDir(filepath.Join(parent, client)), registry)
			if !ok || slices.ContainsFunc(hosts, trustsMore) {
				return false
			}
			isKnown = isKnown || hosts != nil
		}
	}
	return isKnown
}

// clientHosts returns the hosts that the client with the directory config asks for registry, or nil if the node is no
// mirror among them. ok is false if that is unknown.
func clientHosts(config, registry string) (hosts []Host, ok bool) {
	if folders := clientFolders(config, registry); folders != nil {
		hosts, ok = fallbackHosts(folders[0])
		if hosts != nil || !ok {
			return hosts, ok
		}
	}
	settings, _ := readDaemon(filepath.Join(config, "daemon.json")) // for Docker's classic store
	if hosts := settings.hosts(registry); slices.ContainsFunc(hosts, Host.isLoopback) {
		return hosts, true
	}
	return nil, true
}

// isCoveredBy reports whether other accepts every server that h does.
func (h Host) isCoveredBy(other Host) bool {
	hasMoreCAs := slices.ContainsFunc(h.TLS.CAs, func(ca string) bool { return !slices.Contains(other.TLS.CAs, ca) })
	return (other.isPlain() || !h.isPlain()) && (other.skipsVerify() || (!h.skipsVerify() && !hasMoreCAs))
}
