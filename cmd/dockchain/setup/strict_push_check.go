package setup

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/node/api/pushredirect"
)

// Pushes describes how a client pushes after "setup --strict". It names registries by their folders.
type Pushes struct {
	Client string
	Fix    string // the command that repeats the setup
	// Unsafe lists the registries whose pushes can leave without TLS, because of entries that an earlier version
	// wrote.
	Unsafe []string
	// LackTLS lists the registries whose pushes go without their TLS settings.
	LackTLS []string
	// Listener is the node's push listener, or nil if no entry names it.
	Listener *endpoint.Endpoint
}

// Pushes rereads the hosts.toml files of each strict setup. It skips those that it cannot read, which
// [Surroundings.Routes] reports.
func (s Surroundings) Pushes(o Options) (all []Pushes) {
	for _, place := range s.Both(o) {
		for _, st := range Stands(place) {
			_, r, err := newPlan(st.Client, &place)
			if err != nil || (!st.Strict && st.Leak == "") {
				continue
			}
			p := Pushes{Client: st.Client, Fix: st.strictCommand()}
			for _, f := range r.Files {
				if filepath.Base(f.Path) == hostsTOML {
					p.inspect(f.Path, st)
				}
			}
			all = append(all, p)
		}
	}
	return all
}

func (p *Pushes) inspect(path string, st Standing) {
	text, err := readConfig(path)
	if err != nil {
		return
	}
	h, err := parseHostsConfig(text)
	if err != nil {
		return
	}
	dir := filepath.Dir(path)
	registry := hostOfFolder(filepath.Base(dir))
	if slices.ContainsFunc(h.hosts, st.isUnsafePush) {
		p.Unsafe = append(p.Unsafe, registry)
	}
	if bytes.Contains(text, []byte(lacksTLSMarker)) {
		p.LackTLS = append(p.LackTLS, registry)
	}
	for _, e := range h.hosts {
		if listener := endpointAt(e.url); pushredirect.IsListener(listener.Addr) {
			listener.CAs = []string{filepath.Join(filepath.Dir(dir), pushCAFile)}
			p.Listener = &listener
		}
	}
}

// isUnsafePush reports whether e redirects pushes, and lets somebody on the network turn their TLS off.
func (s Standing) isUnsafePush(e hostEntry) bool {
	to, isPush := lookup(e.settings, "header", pushredirect.Header).(string)
	leavesMachine := s.Plain && !s.usesRootlessHost()
	return isPush && e.isHTTP() && (e.hasTLSSettings() || (leavesMachine && strings.HasPrefix(to, "https://")))
}

// usesRootlessHost reports whether the client reaches a node of this machine from the network of RootlessKit.
func (s Standing) usesRootlessHost() bool { return s.User && strings.HasPrefix(s.Node, rootlessHost) }
