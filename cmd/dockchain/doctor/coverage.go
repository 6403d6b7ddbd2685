package doctor

import (
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

// coverageLines warns about those of registries that r's client reaches without the node. Registries on this machine
// need no cache. It also warns about settings that the mirror of all registries overrides.
func coverageLines(r endpoint.Route, registries []string) (lines []Line) {
	if r.Coverage == nil {
		return nil
	}
	direct := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(registries))), func(host string) bool {
		return r.Coverage.Includes(host) || host == r.Addr || setup.IsLocal(host) || setup.IsLocal(host+":443")
	})
	if len(direct) > 0 {
		lines = warn("setup", r.Client+" bypasses the node for "+strings.Join(direct, ", "),
			"you have pins or logins there, but these pulls are not cached, and fail in an outage",
			coverageFix(r, direct))
	}
	if ignored := r.Coverage.IgnoredInsecure; len(ignored) > 0 {
		lines = append(lines, warn("setup", r.Client+" ignores insecure-registries for "+strings.Join(ignored, ", "),
			"_default/hosts.toml overrides the entries that were added after the setup", r.Coverage.Setup)...)
	}
	return lines
}

// coverageFix says how to make r's client ask the node for the registries in direct too.
func coverageFix(r endpoint.Route, direct []string) string {
	r.Setup = r.Coverage.Setup
	hasNoPort := func(host string) bool { return !strings.Contains(host, ":") }
	switch {
	case r.Classic:
		return "Docker's classic image store has mirrors only for docker.io: " +
			"switch to the containerd image store, and repeat the setup; or put the node before each image's name"
	case r.Client == "podman" && !slices.ContainsFunc(direct, hasNoPort):
		return "podman has no mirrors for a registry with a port: give the registry a name without one"
	case r.Client == "podman", r.Client == "buildkit": // --host replaces the earlier list
		return r.SetupWith(" --host " + strings.Join(slices.Concat(r.Coverage.Mirrored, direct), " --host "))
	}
	return r.SetupWith("")
}
