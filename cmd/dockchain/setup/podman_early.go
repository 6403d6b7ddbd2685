package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
)

// Names and paths for setting up podman's lazy pulls, which start containers before the download ends. That setup has
// its own undo record, so that it can be reverted independently of the registry mirror setup.
const (
	// EarlyClient is the client name to pass to UndoAt to revert the lazy-pull setup.
	EarlyClient = "podman-early"
	// MountsUnit is the systemd unit that mounts layers for lazy pulls.
	MountsUnit = "dockchain-mounts.service"
	// DefaultGraphRoot is where podman has its images, unless storage.conf says otherwise.
	DefaultGraphRoot = "/var/lib/containers/storage"
)

// ErrOtherDriver means that podman's storage driver cannot use mounted layers. Nothing was changed.
var ErrOtherDriver = errors.New("podman must use the storage driver overlay to start images early")

// Early holds the parameters for setting up lazy pulls, in which containers start from mounted layers. Docker and
// containerd need only Root, Command and Paths.
type Early struct {
	Root  string // file system root, as in Options
	Store string // directory to list in podman's additionalimagestores
	// Command is the command line of the mount service. ForEarly appends --graphroot.
	Command []string
	// Storage is the result of "podman info". Empty fields fall back to storage.conf, then to podman's defaults.
	Storage Storage
	// PodmanVersion is a version such as "6.0.1". If it is empty, a podman before version 6 is assumed.
	PodmanVersion string
	// ReadsDropIns says that podman reads its storage settings as version 6 does, whatever its version is.
	ReadsDropIns bool
	// Paths are the files and directories that must be mounted before the service starts.
	Paths []string
}

// Storage holds podman's storage settings, as reported by "podman info".
type Storage struct {
	Driver    string `json:"graphDriverName"`
	GraphRoot string `json:"graphRoot"`
	RunRoot   string `json:"runRoot"`
}

func storageConf(root string) string { return filepath.Join(root, "etc", "containers", "storage.conf") }

// UnitOf returns the path of the MountsUnit unit file under root.
func UnitOf(root string) string { return filepath.Join(root, "etc", "systemd", "system", MountsUnit) }

// loadStorageConf returns the content of the effective system-wide storage.conf, or nil if there is none.
func loadStorageConf(root string) (text []byte, err error) {
	for _, dir := range systemDirs(Options{Root: root}) {
		if text, err = readConfig(filepath.Join(dir, "storage.conf")); text != nil || err != nil {
			break
		}
	}
	return text, err
}

// StorageOf returns podman's effective storage settings. It starts with said, the values that "podman info" reported,
// and fills empty fields from storage.conf under root, or else with podman's defaults.
func StorageOf(root string, said Storage) (Storage, error) {
	text, err := loadStorageConf(root)
	if err != nil {
		return said, err
	}
	doc, err := parseTOML(text)
	if err != nil {
		return said, fmt.Errorf("%s: %w", storageConf(root), err)
	}
	set := func(key string) string { s, _ := lookup(doc, "storage", key).(string); return s }
	return Storage{
		cmp.Or(said.Driver, set("driver"), "overlay"), cmp.Or(said.GraphRoot, set("graphroot"), DefaultGraphRoot),
		cmp.Or(said.RunRoot, set("runroot"), "/run/containers/storage"),
	}, nil
}

// ForEarly plans the lazy-pull setup: the mount service's unit file, and an additional image store in storage.conf.
func ForEarly(e Early) (Plan, error) {
	o := Options{Root: e.Root}
	p, old, err := newPlan(EarlyClient, &o)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Plan{}, err
	}
	if e.Storage, err = StorageOf(o.Root, e.Storage); err != nil {
		return Plan{}, err
	}
	if e.Storage.Driver != "overlay" {
		return Plan{}, fmt.Errorf("%w, and it uses %s", ErrOtherDriver, e.Storage.Driver)
	}
	e.Root, e.Paths = o.Root, append(slices.Clone(e.Paths), e.Storage.GraphRoot)
	// The unit comes first: podman does not run while the store is missing.
	if err := p.editUnit(e, podmanFlag, e.Storage.GraphRoot); err != nil {
		return Plan{}, err
	}
	if err := p.editStores(e); err != nil {
		return Plan{}, err
	}
	p.Next = "systemctl enable --now " + MountsUnit
	if exists(o.Root, "etc/crio") {
		p.note("CRI-O starts images early too, after systemctl restart crio")
	}
	err = p.revertStale(old)
	return p, err
}

// editStores adds e.Store to the additional image stores of root's podman, and the mount option that its layers need.
func (p *Plan) editStores(e Early) error {
	// Since version 6, rootless users read storage.conf too, and their podman fails on a store that they cannot read.
	if e.ReadsDropIns || versionAtLeast(e.PodmanVersion, 6, 0) {
		lines := fmt.Sprintf("[storage.options]\nadditionalimagestores = [%q, {append = true}]\n", e.Store)
		options, err := podman6MountOptions(e.Root)
		if err != nil {
			return err
		}
		lines += "[storage.options.overlay]\n" + assignment("mountopt", withXino(options))
		return p.edit(storageDropIn(e.Root), ownFile(lines), p.old)
	}
	defaults, err := readConfig(filepath.Join(systemDirs(Options{Root: e.Root})[1], "storage.conf"))
	if err != nil {
		return err
	}
	return p.edit(storageConf(e.Root), storageEditor{e, defaults}, p.old)
}

func storageDropIn(root string) string {
	return filepath.Join(root, "etc", "containers", "storage.rootful.conf.d", "90-dockchain.conf")
}

// storageEditor adds to additionalimagestores and mountopt in storage.conf.
type storageEditor struct {
	Early
	defaults []byte // storage.conf from /usr/share, which a file in /etc replaces entirely
}

var storesKey = []string{"storage", "options", "additionalimagestores"}

func (s storageEditor) add(text []byte) ([]byte, error) {
	if text == nil {
		return s.newFile()
	}
	doc, err := parseTOML(text)
	if err != nil {
		return nil, err
	}
	options := map[string]any{}
	if all, _ := lookup(doc, storesKey...).([]any); !slices.Contains(stringList(all), s.Store) {
		options["additionalimagestores"] = append(all, s.Store)
	}
	// podman prefers the driver's own options, but reads them only if the file names the driver.
	var m mountOptions
	m.update(doc)
	if driver, _ := lookup(doc, "storage", "driver").(string); m.general != "" || m.overlay == "" || driver == "" {
		options["mountopt"] = withXino(m.general)
	}
	text, err = setValues(text, "storage.options", options)
	if err != nil || m.overlay == "" {
		return text, err
	}
	return setValues(text, "storage.options.overlay", map[string]any{"mountopt": withXino(m.overlay)})
}

// newFile returns a complete storage.conf for a machine that has none in /etc. podman rejects a file without storage
// paths.
func (s storageEditor) newFile() ([]byte, error) {
	text := s.defaults
	if text == nil {
		text = fmt.Appendf(nil, "[storage]\ndriver = %q\ngraphroot = %q\nrunroot = %q\n", s.Storage.Driver, s.Storage.GraphRoot, s.Storage.RunRoot)
	}
	return s.add(text)
}

func (storageEditor) remove(text, before []byte) ([]byte, error) {
	return tomlBlock{}.remove(text, before)
}
