package setup

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

const (
	criRuntimePlugin = "io.containerd.cri.v1.runtime"
	transferPlugin   = "io.containerd.transfer.v1.local"
	grpcPlugin       = "io.containerd.server.v1.grpc"
)

// containerdConfig is the configuration of the system's containerd.
type containerdConfig struct {
	criConfig
	path    string // of config.toml, which may not exist
	version string // of the program, or "" if it is unknown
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
	for _, f := range slices.Backward(c.files) {
		table := lookup(f.doc, "plugins", grpcPlugin)
		if table == nil && f.version < 4 {
			table = f.doc["grpc"]
		}
		if address, _ := lookup(table, "address").(string); address != "" {
			return address
		}
	}
	return "/run/containerd/containerd.sock"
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

// unpacksInParallel reports whether the snapshotter should get the capability "rebase". Before containerd 2.4, no
// layer could start early with it. It is left out unless containerd is configured to unpack in parallel.
func (c containerdConfig) unpacksInParallel() bool {
	limit, _ := lookup(c.merged(nil), "plugins", transferPlugin, "max_concurrent_unpacks").(int64)
	return limit > 1 && versionAtLeast(c.version, 2, 4)
}

// proxyPlugins returns the tables that doc lacks for a mount service in dir.
func (c containerdConfig) proxyPlugins(doc map[string]any, dir string, rebase bool) (string, error) {
	capabilities := []string{"remap-ids"}
	if rebase {
		capabilities = append(capabilities, "rebase")
	}
	snapshotter, err := missingTable(doc, []string{"proxy_plugins", mountpaths.SnapshotterName}, map[string]any{
		"type":         "snapshot",
		"address":      mountpaths.DefaultSnapshotterSocket,
		"capabilities": capabilities,
		"exports":      map[string]any{"root": mountpaths.SnapshotterDir(dir)},
	})
	if err != nil || !c.supportsDiffer() {
		return snapshotter, err
	}
	differ, err := differPlugin(doc)
	return snapshotter + differ, err
}

// missingTable returns settings as the TOML table at path, or "" if doc has that table.
func missingTable(doc map[string]any, path []string, settings map[string]any) (string, error) {
	if lookup(doc, path...) != nil {
		return "", nil
	}
	return formatTable(formatHeading(path), settings)
}

func formatTable(heading string, settings map[string]any) (string, error) {
	var b strings.Builder
	b.WriteString(heading)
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
	if err := checkVersion("containerd", c.version, 2, 1); err != nil {
		return err
	}
	p.note("with ctr and nerdctl, add --snapshotter %s", mountpaths.SnapshotterName)
	if !c.disabled() {
		p.note("pods need a RuntimeClass with the handler %s, and %s", mountpaths.SnapshotterName, c.pullSelector())
	}
	tables := func(main map[string]any) (string, error) { return c.handlerTables(c.merged(main), nil) }
	return p.edit(c.path, namedBlock{handlerBlock, tables}, p.old)
}

// pullSelector says what makes CRI pull into the snapshotter of a pod's handler.
func (c containerdConfig) pullSelector() string {
	const (
		annotation = "the annotation io.containerd.cri.runtime-handler: " + mountpaths.SnapshotterName
		gate       = "the kubelet's feature gate RuntimeClassInImageCriApi"
	)
	switch {
	case versionAtLeast(c.version, 2, 5):
		return gate
	case versionAtLeast(c.version, 2, 3):
		return gate + " or, before containerd 2.5, " + annotation
	}
	return annotation
}

// snapshotterDropIn returns a file that lets the containerd under root use the mount service in dir, once config.toml
// imports it from path. It ignores the present file at path. version is containerd's, or "" if that is unknown.
func snapshotterDropIn(root, path, dir, version string) (string, error) {
	c, err := openContainerd(root)
	if err := cmp.Or(err, checkVersion("containerd", version, 2, 1)); err != nil {
		return "", err
	}
	c.version = version
	c.files = slices.DeleteFunc(c.files, func(f criFile) bool { return f.path == filepath.Clean(path) })
	header := "" // containerd 2.3.0 refuses a higher version than that of config.toml
	if len(c.files) > 0 && c.files[0].version > 1 {
		header = fmt.Sprintf("version = %d\n", c.files[0].version)
	}
	doc := c.merged(nil)
	// The file never has "rebase", because it outlasts a rollback of the chart until the configurer replaces it.
	plugin, err := c.proxyPlugins(doc, dir, false)
	if err != nil {
		return "", err
	}
	tables, err := c.handlerTables(doc, unpackEntries(doc)) // an imported list replaces the earlier one
	return header + plugin + tables, err
}

// handlerTables returns the tables that doc lacks for pulls and pods. Their unpack entries begin with repeated.
func (c containerdConfig) handlerTables(doc map[string]any, repeated []any) (string, error) {
	var all string
	heading := "[[" + tomlfile.FormatKey([]string{"plugins", transferPlugin, "unpack_config"}) + "]]\n"
	for _, entry := range slices.Concat(repeated, c.missingUnpackEntries(doc)) {
		table, err := formatTable(heading, mergeTables(entry, nil))
		if err != nil {
			return "", err
		}
		all += table
	}
	if c.disabled() {
		return all, nil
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
	return all + handler + pulls, err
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

func unpackEntries(doc map[string]any) []any {
	list, _ := lookup(doc, "plugins", transferPlugin, "unpack_config").([]any)
	return list
}

// missingUnpackEntries returns the entries that let the transfer service unpack into the snapshotter.
func (c containerdConfig) missingUnpackEntries(doc map[string]any) []any {
	entry := func(snapshotter, differ string) any {
		return map[string]any{"platform": "linux", "snapshotter": snapshotter, "differ": differ}
	}
	ours := entry(mountpaths.SnapshotterName, mountpaths.DifferName)
	switch list := unpackEntries(doc); {
	case slices.ContainsFunc(list, func(e any) bool { return lookup(e, "snapshotter") == mountpaths.SnapshotterName }):
		return nil
	case len(list) > 0:
		return []any{ours}
	}
	// Any entry replaces the default ones. The one for EROFS needs containerd 2.3, as version 4 does.
	defaults := []any{entry("overlayfs", "walking")}
	if versionAtLeast(c.version, 2, 3) || slices.ContainsFunc(c.files, func(f criFile) bool { return f.version >= 4 }) {
		defaults = append(defaults,
			map[string]any{"platform": "linux(+erofs)", "snapshotter": "erofs", "differ": "erofs", "optional": true})
	}
	return append(defaults, ours)
}
