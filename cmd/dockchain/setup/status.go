package setup

import (
	"bytes"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// Standing describes how a container runtime is currently configured to pull through a node.
type Standing struct {
	Client string
	Node   string // host:port of the node that the container runtime tries first
	Plain  bool   // the node is remote but uses plain HTTP
	User   bool   // true if the runtime is configured for one user, not system-wide
	Strict bool   // the container runtime pulls images only from the node
	// Leak explains how a --strict setup can be bypassed. If it is set, Strict is false.
	Leak string
	// Hosts are the registries pulled through the node. It is set only for podman, and for Docker with the containerd
	// image store.
	Hosts []string
}

// nodeAddressRegexp extracts the node's host:port from a marked dockchain block.
var nodeAddressRegexp = lazyregexp.New(`# dockchain setup: begin\n(?s:.*?)"(?:https?://)?([^"/\s]+:[0-9]+)`)

// Stands returns the container runtimes that are currently configured to pull through a node. It reads the undo
// records that setup left for o.Root and o.User.
func Stands(o Options) []Standing {
	var all []Standing
	for _, client := range Clients() {
		_, old, err := newPlan(client, &o)
		if err != nil {
			continue
		}
		s := Standing{Client: client, User: o.User != nil}
		for _, w := range old.Files {
			text, err := readConfig(w.Path)
			if err != nil || isPassedOn(w.Path) || bytes.Contains(text, []byte(bypassMarker)) {
				continue
			}
			if client == "podman" && s.Hosts == nil {
				s.Hosts = mirroredRegistries(text)
			}
			if client == "docker" && filepath.Base(w.Path) == hostsTOML {
				s.Hosts = append(s.Hosts, filepath.Base(filepath.Dir(w.Path)))
			}
			s.Strict = s.Strict || bytes.Contains(text, []byte(strictMarker))
			if m := nodeAddressRegexp().FindSubmatch(text); s.Node != "" {
				continue
			} else if m != nil {
				s.Node = string(m[1])
			} else if m, ok := editorFor(w).(mirrorsEditor); ok && hasMember(text, mirrorsKey) {
				s.Node = hostOf(m.urls[0])
			}
			s.Plain = s.Node != "" && !IsLocal(s.Node) &&
				(bytes.Contains(text, []byte("http://"+s.Node)) ||
					(client == "podman" && bytes.Contains(text, []byte("insecure = true"))))
		}
		if s.Strict {
			if err := old.checkStrict(s.Node); err != nil {
				s.Strict, s.Leak = false, err.Error()
			}
		}
		if s.Node != "" {
			all = append(all, s)
		}
	}
	return all
}

// mirroredRegistries are the registries that a registries.conf has mirrors for.
func mirroredRegistries(text []byte) (hosts []string) {
	doc, err := parseTOML(text)
	if err != nil {
		return nil
	}
	tables, _ := doc["registry"].([]any)
	for _, t := range tables {
		name, ok := lookup(t, "prefix").(string)
		if !ok {
			name, _ = lookup(t, "location").(string)
		}
		if lookup(t, "mirror") != nil {
			hosts = append(hosts, name)
		}
	}
	return hosts
}

// refusesOthers reports whether the podman policy.json that setup edited still rejects the registries that are not
// pulled through the node. It is true if setup edited no policy.json.
func (r record) refusesOthers() bool {
	for _, w := range r.Files {
		if filepath.Base(w.Path) != policyFile {
			continue
		}
		text, err := readConfig(w.Path)
		if err != nil {
			return false
		}
		scopes, _, err := policyEditor{}.scopes(orEmpty(text))
		return err == nil && isReject(scopes[""])
	}
	return true
}
