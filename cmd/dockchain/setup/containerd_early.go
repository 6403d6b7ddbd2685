package setup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/internal/mountpaths"
)

const (
	criRuntimePlugin = "io.containerd.cri.v1.runtime"
	transferPlugin   = "io.containerd.transfer.v1.local"
)

// containerdConfig is the configuration of the system's containerd.
type containerdConfig struct {
	criConfig
	path string // of config.toml, which may not exist
}

func openContainerd(root string) (c containerdConfig, err error) {
	if c.path, err = containerdConfigPath(root); err == nil {
		c.criConfig, err = openCRI(c.path, root, record{})
	}
	return c, err
}

// ContainerdSocket returns the socket of the containerd that is configured under root.
func ContainerdSocket(root string) string {
	c, _ := openContainerd(root) // on error, use the default
	return c.socket()
}

func (c containerdConfig) socket() string {
	address, _ := lookup(c.merged(nil), "grpc", "address").(string)
	return cmp.Or(address, "/run/containerd/containerd.sock")
}

// merged returns the settings of all files. If main is not nil, it stands for config.toml.
func (c containerdConfig) merged(main map[string]any) map[string]any {
	doc := main
	for _, f := range c.files {
		if main == nil || f.path != c.path {
			doc = mergeTables(doc, f.doc)
		}
	}
	return doc
}

// mergeTables returns the settings of a, overridden by those of b. Anything but a table counts as empty.
func mergeTables(a, b any) map[string]any {
	base, _ := a.(map[string]any)
	over, _ := b.(map[string]any)
	out := map[string]any{}
	maps.Copy(out, base)
	for key, value := range over {
		if _, ok := value.(map[string]any); ok {
			value = mergeTables(out[key], value)
		}
		out[key] = value
	}
	return out
}

// proxyPlugin returns the table for a mount service in dir, unless doc has one.
func proxyPlugin(doc map[string]any, dir string) (string, error) {
	return missingTable(doc, []string{"proxy_plugins", mountpaths.SnapshotterName}, map[string]any{
		"type":         "snapshot",
		"address":      mountpaths.DefaultSnapshotterSocket,
		"capabilities": []string{"remap-ids"},
		"exports":      map[string]any{"root": mountpaths.SnapshotterDir(dir)},
	})
}

// missingTable returns settings as the TOML table at path, or "" if doc has that table.
func missingTable(doc map[string]any, path []string, settings map[string]any) (string, error) {
	if lookup(doc, path...) != nil {
		return "", nil
	}
	var b strings.Builder
	b.WriteString(formatHeading(path))
	for _, key := range keysOf(settings) {
		if err := toml.NewEncoder(&b).SetTablesInline(true).Encode(map[string]any{key: settings[key]}); err != nil {
			return "", err
		}
	}
	return b.String(), nil
}

// planHandler lets containerd pull into the snapshotter, and adds a CRI runtime handler that uses it. The default
// snapshotter stays, so that only containers that ask for early starts depend on the mount service.
func (c containerdConfig) planHandler(p *Plan, o Options) error {
	for _, d := range distributions {
		if anyExists(o.Root, d.markerDirs...) {
			return fmt.Errorf("%w: %s generates the configuration of its containerd", ErrNoSnapshotter, d.name)
		}
	}
	if err := checkVersion("containerd", programVersion(o, "containerd"), 2, 1); err != nil {
		return err
	}
	p.note("with ctr and nerdctl, add --snapshotter %s", mountpaths.SnapshotterName)
	if !c.disabled() {
		p.note("pods need a RuntimeClass with the handler %s, and the annotation io.containerd.cri.runtime-handler: %[1]s",
			mountpaths.SnapshotterName)
	}
	return p.edit(c.path, namedBlock{handlerBlock, c.handlerTables}, p.old)
}

func (c containerdConfig) handlerTables(main map[string]any) (string, error) {
	doc := c.merged(main)
	if c.disabled() {
		return unpackConfig(doc), nil
	}
	// The pause image is unpacked for both snapshotters, from the content store.
	const discard = "discard_unpacked_layers"
	if lookup(doc, "plugins", criPlugin(3), discard) == true || lookup(doc, "plugins", criPlugin(2), "containerd", discard) == true {
		return "", fmt.Errorf("%w with %s: turn that off, then remove the pause image and pull it again", ErrNoSnapshotter, discard)
	}
	handler, err := runtimeHandler(doc)
	if err != nil {
		return "", err
	}
	// containerd does not derive this table from a file of version 2.
	pulls, err := missingTable(doc, []string{"plugins", criPlugin(3), "runtime_platforms", mountpaths.SnapshotterName},
		map[string]any{"snapshotter": mountpaths.SnapshotterName})
	return unpackConfig(doc) + handler + pulls, err
}

// runtimeHandler returns a copy of CRI's default runtime that uses the snapshotter. Handlers inherit no settings.
func runtimeHandler(doc map[string]any) (string, error) {
	table := []string{"plugins", criRuntimePlugin, "containerd"}
	if doc["version"] == int64(2) && lookup(doc, append(table, "runtimes")...) == nil {
		table[1] = criPlugin(2) // the newer table would hide the runtimes in this one
	}
	cri := lookup(doc, table...)
	name, _ := lookup(cri, "default_runtime_name").(string)
	settings := mergeTables(map[string]any{"runtime_type": "io.containerd.runc.v2"}, lookup(cri, "runtimes", cmp.Or(name, "runc")))
	settings["snapshotter"] = mountpaths.SnapshotterName
	return missingTable(doc, append(table, "runtimes", mountpaths.SnapshotterName), settings)
}

// unpackConfig returns the entries that let the transfer service unpack into the snapshotter.
func unpackConfig(doc map[string]any) string {
	path := []string{"plugins", transferPlugin, "unpack_config"}
	entry := func(snapshotter string) string {
		return fmt.Sprintf("[[%s]]\nplatform = 'linux'\nsnapshotter = '%s'\ndiffer = 'walking'\n", formatKey(path), snapshotter)
	}
	switch list, _ := lookup(doc, path...).([]any); {
	case len(list) == 0: // any entry replaces the default one
		return entry("overlayfs") + entry(mountpaths.SnapshotterName)
	case slices.ContainsFunc(list, func(e any) bool { return lookup(e, "snapshotter") == mountpaths.SnapshotterName }):
		return ""
	}
	return entry(mountpaths.SnapshotterName)
}
