package setup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// The setup by which podman starts images early has a record of its own, so that it comes and goes apart from the mirrors.
const (
	// EarlyClient names it for Undo.
	EarlyClient = "podman-early"
	// MountsUnit is the service that it installs.
	MountsUnit = "dockchain-mounts.service"
	// DefaultGraphRoot is where podman has its images, unless storage.conf says otherwise.
	DefaultGraphRoot = "/var/lib/containers/storage"
)

// ErrOtherDriver: podman keeps images in a way that cannot use mounted layers. Nothing was changed.
var ErrOtherDriver = errors.New("podman must use the storage driver overlay to start images early")

// Early says how podman finds the layers that a node mounts.
type Early struct {
	Root  string // as in Options
	Store string // the additional image store
	// Command runs the service that mounts them; podman's graphroot is added to it.
	Command []string
	// Storage is what podman says of itself. Where a field is empty, its files decide, or its defaults.
	Storage Storage
}

// Storage is how podman keeps images.
type Storage struct {
	Driver    string `json:"graphDriverName"`
	GraphRoot string `json:"graphRoot"`
	RunRoot   string `json:"runRoot"`
}

func storageConf(root string) string { return filepath.Join(root, "etc", "containers", "storage.conf") }

// UnitOf is the file of the service.
func UnitOf(root string) string { return filepath.Join(root, "etc", "systemd", "system", MountsUnit) }

// loadStorageConf is the storage.conf that counts; nil: there is none.
func loadStorageConf(root string) (text []byte, err error) {
	for _, dir := range systemDirs(Options{Root: root}) {
		if text, err = readConfig(filepath.Join(dir, "storage.conf")); text != nil || err != nil {
			break
		}
	}
	return text, err
}

// StorageOf completes what podman says with what its files do.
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
		cmp.Or(said.Driver, set("driver"), "overlay"), cmp.Or(said.GraphRoot, set("graphroot"), DefaultGraphRoot), cmp.Or(said.RunRoot, set("runroot"), "/run/containers/storage"),
	}, nil
}

// ForEarly plans the store in storage.conf, and the unit of the service.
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
	defaults, err := readConfig(filepath.Join(systemDirs(o)[1], "storage.conf"))
	if err != nil {
		return Plan{}, err
	}
	// The unit comes first: podman does not run while the store is missing.
	if err := p.edit(UnitOf(o.Root), unitEditor(append(slices.Clone(e.Command), "--graphroot", e.Storage.GraphRoot)), old); err != nil {
		return Plan{}, err
	}
	if err := p.edit(storageConf(o.Root), storageEditor{e, defaults}, old); err != nil {
		return Plan{}, err
	}
	p.Next = "systemctl enable --now " + MountsUnit
	if exists(o.Root, "etc/crio") {
		p.note("CRI-O starts images early too, after systemctl restart crio")
	}
	return p, nil
}

// unitEditor is the file of the service that runs a command. Its mounts are for all to see, so it has no setting that gives
// it a mount namespace of its own.
type unitEditor []string

func (u unitEditor) add(text []byte) ([]byte, error) {
	if !isEmpty(text) {
		return nil, fmt.Errorf("%w: somebody else wrote it", ErrUnreadable)
	}
	words := slices.Clone(u)
	for i, w := range words {
		if w = strings.NewReplacer("%", "%%", "$", "$$").Replace(w); strings.ContainsAny(w, " \t\n\"'\\;") {
			w = strconv.Quote(w)
		}
		words[i] = w
	}
	return []byte(wrapInMarkers(`[Unit]
Description=dockchain, mounting layers so that podman starts images early
Documentation=man:dockchain-mounts(1)
Before=podman.service podman-restart.service podman-auto-update.service crio.service

[Service]
Type=notify
ExecStart=` + strings.Join(words, " ") + `
Restart=always
RestartSec=1
NoNewPrivileges=yes
CapabilityBoundingSet=CAP_SYS_ADMIN CAP_DAC_OVERRIDE CAP_MKNOD
RestrictAddressFamilies=AF_UNIX
IPAddressDeny=any

[Install]
WantedBy=multi-user.target
`)), nil
}

func (unitEditor) remove(text, before []byte) ([]byte, error) {
	return tomlBlock{}.remove(text, before)
}

// storageEditor is a storage.conf that has one more additional image store.
type storageEditor struct {
	Early
	defaults []byte // the distribution's file, which one in /etc replaces as a whole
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
	all := stringList(lookup(doc, storesKey...))
	if slices.Contains(all, s.Store) {
		return text, nil
	}
	all = append(all, s.Store)
	o, err := parseOutline(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	after := insertBlock(o.text, len(o.text), "[storage.options]\n"+storesLine(all))
	if heading, ok := o.heading(storesKey[:2]); ok {
		after = insertBlock(o.text, o.lineEnd(heading.keys[0].from), storesLine(all))
	}
	if old, ok := o.valueOf(storesKey); ok && len(old.keys) == 1 {
		after = replaceValue(o, old, storesLine(all))
	}
	if doc, err := parseTOML(after); err != nil || !slices.Equal(stringList(lookup(doc, storesKey...)), all) {
		return nil, fmt.Errorf("%w: add %q to its additionalimagestores yourself", ErrUnreadable, s.Store)
	}
	return after, nil
}

func storesLine(all []string) string {
	quoted := make([]string, len(all))
	for i, dir := range all {
		quoted[i] = strconv.Quote(dir)
	}
	return "additionalimagestores = [" + strings.Join(quoted, ", ") + "]\n"
}

// replaceValue sets the lines of a key aside, and puts a line of ours before them.
func replaceValue(o tomlOutline, old tomlEntry, line string) []byte {
	from := o.lineStart(old.keys[0].from)
	to := o.lineEnd(from)
	for validateTOML(o.text[from:to]) != nil && to < len(o.text) {
		to = o.lineEnd(to)
	}
	out := slices.Concat(o.text[:from], []byte(wrapInMarkers(line)))
	for l := range bytes.Lines(o.text[from:to]) {
		out = append(append(out, disabledPrefix...), l...)
	}
	return append(out, o.text[to:]...)
}

// newFile is the file for a machine that has none in /etc. podman refuses one that does not say where its images are.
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
