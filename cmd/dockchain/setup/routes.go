package setup

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// clientMirrors is the configuration in force for one installation of a client.
type clientMirrors struct {
	base    endpoint.Route              // what all its routes have in common
	mirrors map[string][]endpoint.Route // by registry, in the order in which the client tries them
	err     error                       // why mirrors is incomplete

	folders         []string // registries with a folder in certs.d, which hides _default
	ignoredInsecure []string // as in endpoint.Coverage
}

func (c *clientMirrors) add(registry, source string, e endpoint.Endpoint) *endpoint.Route {
	r := c.base
	r.Endpoint, r.Source = e, source
	if c.mirrors == nil {
		c.mirrors = map[string][]endpoint.Route{}
	}
	c.mirrors[registry] = append(c.mirrors[registry], r)
	return &c.mirrors[registry][len(c.mirrors[registry])-1]
}

// fail records the first error, and reports whether err is one.
func (c *clientMirrors) fail(err error) bool {
	c.err = cmp.Or(c.err, err)
	return err != nil
}

// Routes returns how the installed clients connect to nodes, according to their own configuration. A mirror counts as
// a node if setup wrote it, or if it is at o.Registry or o.Mirror. Other mirrors are left out.
func (s Surroundings) Routes(o Options) []endpoint.Route {
	var all []endpoint.Route
	for _, client := range Clients() {
		for _, place := range s.Both(o) {
			for _, r := range s.routesOf(client, place) {
				if !slices.ContainsFunc(all, func(other endpoint.Route) bool { return sameRoute(r, other) }) {
					all = append(all, r)
				}
			}
		}
	}
	return all
}

func sameRoute(a, b endpoint.Route) bool {
	return a.Client == b.Client && reflect.DeepEqual(a.Endpoint, b.Endpoint) && reflect.DeepEqual(a.Obstacle, b.Obstacle)
}

// routesOf returns the routes of a client's system-wide or rootless configuration, as o.User selects.
func (s Surroundings) routesOf(client string, o Options) (all []endpoint.Route) {
	st := standingOf(client, o)
	_, _, recordErr := newPlan(client, &o)
	if errors.Is(recordErr, fs.ErrNotExist) && st.Node == "" && !isInstalled(client, o) {
		return nil
	}
	for _, c := range s.mirrorsOf(client, o) {
		if errors.Is(recordErr, fs.ErrPermission) {
			c.fail(recordErr)
		}
		all = append(all, c.routes(st, []string{st.Node, o.Registry, o.Mirror})...)
	}
	return all
}

// standingOf returns the client's setup. Its Node is empty if there is none.
func standingOf(client string, o Options) Standing {
	for _, st := range Stands(o) {
		if st.Client == client {
			return st
		}
	}
	if client == "podman" && o.User != nil { // rootless podman also reads the system-wide files
		if st := standingOf(client, Options{Root: o.Root}); st.Node != "" {
			st.User = hasOwnRegistriesConf(o)
			return st
		}
	}
	return Standing{Client: client, User: o.User != nil}
}

func (s Surroundings) mirrorsOf(client string, o Options) []clientMirrors {
	switch client {
	case "docker":
		if chosen, err := s.Choose(client, Options{Root: o.Root}); err == nil && (chosen.User == nil) == (o.User == nil) {
			o.engine = chosen.engine
		}
		return dockerMirrors(o)
	case "containerd":
		return containerdMirrors(o)
	case "podman":
		return []clientMirrors{podmanMirrors(o)}
	}
	return []clientMirrors{buildkitMirrors(o)}
}

// routes returns, for each registry, the first mirror that is one of nodes.
func (c clientMirrors) routes(st Standing, nodes []string) (all []endpoint.Route) {
	isNode := func(addr string) bool {
		return slices.ContainsFunc(nodes, func(node string) bool { return endpoint.Same(addr, node) })
	}
	var hosts, mirrored []string
	for _, registry := range slices.Sorted(maps.Keys(c.mirrors)) {
		list := c.mirrors[registry]
		i := slices.IndexFunc(list, func(r endpoint.Route) bool { return isNode(r.Addr) })
		if i < 0 || isNode(registry) {
			continue
		}
		mirrored = append(mirrored, registry)
		r := list[i]
		if r.Obstacle = cmp.Or(r.Obstacle, detour(r.Endpoint, st)); i > 0 {
			r.Obstacle = &endpoint.Obstacle{
				Cause: "it asks " + list[0].Addr + " first",
				Fix:   "make the node the first mirror of " + registry + " in " + list[0].Source,
			}
		}
		if all = append(all, r); !r.Mirror {
			hosts = append(hosts, registry)
		}
	}
	for i := range all {
		all[i].Coverage = c.coverage(st, mirrored, all[0].CAs)
	}
	if hosts != nil {
		st.Hosts = hosts
	}
	rest := c.base
	rest.Setup = st.repeatCommand()
	switch {
	case errors.Is(c.err, fs.ErrPermission):
		rest.Obstacle = endpoint.Unreadable(withoutSentinel(c.err))
		all = []endpoint.Route{rest}
	case all == nil && st.Node == "":
	case c.err != nil:
		rest.Obstacle = &endpoint.Obstacle{Cause: withoutSentinel(c.err).Error(), Fix: "correct that file", Unchecked: true}
		all = []endpoint.Route{rest}
	case all == nil:
		rest.Obstacle = cmp.Or(rest.Obstacle, &endpoint.Obstacle{Cause: st.Node + " is not in " + rest.Source})
		all = append(all, rest)
	}
	for i := range all {
		all[i].Setup, all[i].Undo = rest.Setup, st.Command()+" --undo"
		if o := all[i].Obstacle; o != nil && o.Fix == "" {
			o.Fix = rest.SetupWith(st.addressFlags(rest.Classic) + caFlag(all[i].CAs))
		}
	}
	return all
}

// coverage describes a client that asks the node for the mirrored registries, and trusts the CAs in files. It returns
// nil for a strict setup, whose gaps are a [Bypass].
func (c clientMirrors) coverage(st Standing, mirrored, files []string) *endpoint.Coverage {
	if st.Strict || st.Leak != "" {
		return nil
	}
	isMirrored := func(h string) bool { return slices.Contains(mirrored, h) }
	v := &endpoint.Coverage{
		Mirrored: mirrored,
		Direct:   slices.DeleteFunc(slices.Clone(c.folders), isMirrored),
		Others:   slices.Contains(mirrored, defaultHostDir),
		Setup:    st.Command() + st.addressFlags(c.base.Classic) + caFlag(files),
	}
	if v.Others {
		v.IgnoredInsecure = c.ignoredInsecure
	}
	return v
}

// caFlag returns the flag that keeps the --ca of an earlier setup, if its copy is among files.
func caFlag(files []string) string {
	if len(files) > 0 && filepath.Base(files[0]) == nodeCAFile {
		return " --ca " + files[0]
	}
	return ""
}

// withoutSentinel returns err without the remarks about changing files, which do not apply to reading them.
func withoutSentinel(err error) error {
	text := err.Error()
	for _, sentinel := range []error{ErrNotAllowed, ErrUnreadable, ErrWouldFail} {
		text = strings.Replace(text, sentinel.Error()+": ", "", 1)
	}
	return errors.New(text)
}

// tryAPull is the fix for a route that only the client itself can test.
const tryAPull = "pull an image, and look for it in dockchain pulls"

// detour returns an obstacle if the client reaches e through a network that this process does not use.
func detour(e endpoint.Endpoint, st Standing) *endpoint.Obstacle {
	if st.User && strings.HasPrefix(e.Addr, rootlessHost) {
		return &endpoint.Obstacle{Cause: e.Addr + " exists only in its own network", Fix: tryAPull, Unchecked: true}
	}
	return nil
}

// repeatCommand returns the command that sets the client up again for the same registries, without the node's address.
func (s Standing) repeatCommand() string {
	if s.Strict || s.Leak != "" {
		s.Node, s.Plain = "", false
		return s.strictCommand()
	}
	return s.Command() + s.hostFlags()
}

// hostFlags returns the --host flags for s.Hosts, unless those are the default.
func (s Standing) hostFlags() string {
	hosts := slices.Sorted(slices.Values(s.Hosts))
	isMissing := func(host string) bool { return !slices.Contains(hosts, host) }
	hasAll := !slices.ContainsFunc(append(hoststoml.PublicRegistries(), defaultHostDir), isMissing)
	if len(hosts) == 0 || hasAll || slices.Equal(hosts, slices.Sorted(slices.Values(hoststoml.PublicRegistries()))) {
		return ""
	}
	return " --host " + strings.Join(hosts, " --host ")
}

// addressFlags returns the flags that name s.Node. classic says that it is the node's mirror of docker.io.
func (s Standing) addressFlags(classic bool) string {
	if s.Node == "" || IsLocal(s.Node) { // a local node reports its address
		return ""
	}
	isNamedDirectly := !s.Plain || s.usesRootlessHost() // --node would probe it from the wrong network
	return endpoint.Route{Classic: classic}.AddressFlags(s.Node, isNamedDirectly)
}
