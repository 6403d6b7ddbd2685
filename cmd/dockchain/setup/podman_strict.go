package setup

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

const policyFile = "policy.json"

// planStrictPodman makes the node the only source for podman, skopeo and buildah. registries.conf rewrites o.Hosts to
// the node. It has no catch-all rewrite, so policy.json rejects all other registries.
//
// The rewritten registry is not marked insecure, because that would also apply to pushes, which go directly upstream.
// Instead the node is also listed as an insecure mirror. If the mirror fails, podman tries the node with TLS, which
// fails too, and reports both errors.
func (p *Plan) planStrictPodman(taken map[string]registryEntry, o Options, old record) error {
	local, insecure := localName(o.Registry), insecureIf(o)
	pol := policyEditor{mirrored: []string{local}}
	if local != o.Registry {
		pol.mirrored = append(pol.mirrored, o.Registry)
	}
	lines := fmt.Sprintf("%s[[registry]]\nlocation = %q\n%s", strictMarker, local, insecure)
	if local != o.Registry {
		lines += fmt.Sprintf("\n[[registry]]\nlocation = %q\n%s", o.Registry, insecure)
	}
	for _, h := range slices.Compact(slices.Sorted(slices.Values(o.Hosts))) {
		by, ok := findRegistryEntry(taken, h)
		_, byName := taken[h]
		switch {
		case ok && !(byName && !by.blocked && by.beforeOurs()):
			p.note("%s has settings for %s that would bypass the node, so podman now refuses it; use %s/%s/… instead", by.file, h, local, h)
			continue
		case strings.Contains(h, ":"):
			p.note("podman cannot ask the node for %s, because its name has a port, so podman now refuses it", h)
			continue
		}
		pol.mirrored = append(pol.mirrored, h)
		lines += fmt.Sprintf("\n[[registry]]\nprefix = %q\nlocation = %q\n", h, local+"/"+h)
		if by.insecure {
			p.note("%s is insecure for podman: add it to the node's setting upstream.insecure", h)
			lines += "insecure = true\n"
		}
		if insecure != "" {
			lines += fmt.Sprintf("[[registry.mirror]]\nlocation = %q\n%s", local+"/"+h, insecure)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(taken)) {
		if strings.Contains(name, "/") && pol.isMirrored(name) {
			pol.bypassed = append(pol.bypassed, name)
			p.note("%s has settings for %s that would bypass the node, so podman now refuses it; use %s/%s/… instead", taken[name].file, name, local, name)
		}
	}
	var err error
	if pol.system, err = systemPolicy(o); err != nil {
		return err
	}
	p.note("podman now refuses other registries: to pull through the node, use %s/HOST/…, or set up again with --host HOST", local)
	if err := p.editDropIns(lines, o, old); err != nil {
		return err
	}
	for _, dir := range podmanDirs(o) {
		if err := p.edit(filepath.Join(dir, policyFile), pol, old); err != nil {
			return err
		}
	}
	return nil
}

// systemPolicy returns the system-wide policy.json from /etc or else /usr/share (used by Podman 6), or nil.
func systemPolicy(o Options) ([]byte, error) {
	for _, dir := range systemDirs(o) {
		if text, err := readConfig(filepath.Join(dir, policyFile)); text != nil || err != nil {
			return text, err
		}
	}
	return nil, nil
}

// beforeOurs reports whether podman reads s.file before dockchain's drop-in, which then overrides it. Podman 6 sorts
// the drop-ins of all directories by name.
func (s registryEntry) beforeOurs() bool {
	return filepath.Base(s.file) == "registries.conf" || filepath.Base(s.file) < podmanFile
}
