package upstream

import "github.com/dockchains/dockchain/node/upstream/login"

// LoginHosts returns the registries that the user with the environment env has logged in to, with docker or podman.
func LoginHosts(env func(string) string) (hosts []string) {
	for _, host := range login.Hosts(env) {
		if host == login.DockerName("docker.io") {
			host = "docker.io"
		}
		if IsHost(host) && hostRegexp().MatchString(host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
