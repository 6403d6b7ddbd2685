package setup

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

const policyFile = "policy.json"

// planStrict has podman, skopeo and buildah get the images of the registries that are asked
// for from the node alone, by registries.conf, and refuse those of all others, by
// policy.json: a rewrite for any registry there is not.
//
// A registry is not given the setting that lets the node speak plain HTTP, for that would
// hold for pushes, which go to the registry itself. So the node is its own mirror, and asked
// over TLS after that, which it does not speak: podman tells what both said.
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

// systemPolicy is what counts for whoever has no policy.json: the first that there is, of which
// Podman 6 knows one that distributions ship.
func systemPolicy(o Options) ([]byte, error) {
	for _, dir := range systemDirs(o) {
		if text, err := readConfig(filepath.Join(dir, policyFile)); text != nil || err != nil {
			return text, err
		}
	}
	return nil, nil
}

// beforeOurs tells whether a file is read before the one that is written, whose settings for
// the same registry then count. Podman 6 sorts the files of all folders by their names.
func (s registryEntry) beforeOurs() bool {
	return filepath.Base(s.file) == "registries.conf" || filepath.Base(s.file) < podmanFile
}
