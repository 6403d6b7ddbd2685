package setup

import (
	"path/filepath"
	"slices"
	"strings"
)

// conflictingClient returns another client that uses the node for the registry, with other aliases, or "".
func (s registrySettings) conflictingClient(client string, o Options) string {
	if !o.canPassOn() {
		return ""
	}
	for _, other := range Clients() {
		for _, dir := range []string{Options{Root: o.Root}.passedOnDir(other), o.passedOnDir(other)} {
			if dir == o.passedOnDir(client) {
				continue
			}
			if theirs, ok := readPassedOn(dir, s.host); ok && !slices.Equal(theirs.ownAliases(), s.ownAliases()) {
				return other
			}
		}
	}
	if len(s.ownAliases()) == 0 {
		return ""
	}
	if _, isFirst := readPassedOn(o.passedOnDir(client), s.host); isFirst {
		return ""
	}
	for _, other := range Stands(o) {
		_, hasSettings := readPassedOn(o.passedOnDir(other.Client), s.host)
		isCovered := anyExists(filepath.Join(o.Root, "etc", other.Client, "certs.d"), defaultHostDir, s.host)
		if other.Client != client && isCovered && !hasSettings && !s.isAlsoIn(other.Client, o) {
			return other.Client
		}
	}
	return ""
}

// isAlsoIn reports whether client has got the same aliases since its last setup.
func (s registrySettings) isAlsoIn(client string, o Options) bool {
	text, _ := readConfig(filepath.Join(o.Root, "etc", client, "certs.d", s.host, hostsTOML)) // or it has none
	return !slices.ContainsFunc(s.aliases(), func(alias string) bool { return !strings.Contains(string(text), alias) })
}

// readPassedOn returns the settings for host in dir, if the node uses them.
func readPassedOn(dir, host string) (_ registrySettings, ok bool) {
	text, _ := readConfig(filepath.Join(dir, host+".toml")) // the node could not read it either
	config, err := parseHostsConfig(text)
	return registrySettings{hostsConfig: config, host: host}, text != nil && err == nil
}

// aliasedByOthers returns the registries for which other clients have passed on aliases.
func aliasedByOthers(client string, o Options) (hosts []string) {
	files, _ := filepath.Glob(filepath.Join(o.passedOnDir("*"), "*.toml"))
	for _, file := range files {
		s, _ := readPassedOn(filepath.Dir(file), strings.TrimSuffix(filepath.Base(file), ".toml"))
		if filepath.Dir(file) != o.passedOnDir(client) && s.host != defaultHostDir && len(s.ownAliases()) > 0 {
			hosts = append(hosts, s.host)
		}
	}
	return hosts
}
