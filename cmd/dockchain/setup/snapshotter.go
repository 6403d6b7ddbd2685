package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// Early starts have one undo record for each client, and one for the parts that Docker and containerd share: the
// systemd units and the proxy plugins.
const (
	earlySuffix       = "-early"
	dockerEarly       = "docker" + earlySuffix
	containerdEarly   = "containerd" + earlySuffix
	snapshotterRecord = "snapshotter"
)

var (
	// ErrNoSnapshotter means that this Docker or containerd cannot use the snapshotter. Nothing was changed.
	ErrNoSnapshotter = errors.New("it cannot start images early")
	// ErrEarlyAndStrict means that a client would have both --early and --strict. Nothing was changed.
	ErrEarlyAndStrict = errors.New("--early and --strict exclude each other")
)

// Steps are plans that must be applied in order, because they may edit the same file.
type Steps []Plan

// Apply applies the plans. After an error it rolls back those that set something up. An undo can be repeated instead.
func (s Steps) Apply() error {
	for i, p := range s {
		if err := p.Apply(); err != nil {
			for _, done := range slices.Backward(s[:i]) {
				if r := done.record(); len(r.Files) > 0 {
					err = errors.Join(err, done.rollback(done.Files, r, done.old))
				}
			}
			return err
		}
	}
	return nil
}

// Summary returns the combined effect of s, for display.
func (s Steps) Summary(client string) Plan {
	sum := Plan{Client: client}
	var files []File
	for _, p := range s {
		sum.Notes = append(sum.Notes, p.Notes...)
		for _, f := range p.Files {
			if i := slices.IndexFunc(files, func(g File) bool { return g.Path == f.Path }); i >= 0 {
				files[i].after = f.after
			} else {
				files = append(files, f)
			}
		}
	}
	for _, f := range files {
		sum.add(f)
	}
	return sum
}

// then appends the plan that build makes for the undo record name. That plan sees the files as s leaves them.
func (s Steps) then(name string, o Options, build func(*Plan) error) (Steps, error) {
	o.pending = s.Summary(name).Files
	p, old, err := newPlan(name, &o)
	if errors.Is(err, fs.ErrNotExist) {
		old, err = recoverRecord(name, p.dir, o)
	}
	if err != nil {
		return nil, err
	}
	if len(old.Files) > 0 {
		p.old = old
	}
	if err := build(&p); err != nil {
		return nil, err
	}
	err = p.revertStale(old)
	return append(s, p), err
}

// WithSnapshotter appends the plans that let client, "docker" or "containerd", use the mount service's snapshotter.
func (s Steps) WithSnapshotter(client string, e Early, o Options) (Steps, error) {
	if o.User != nil {
		return nil, fmt.Errorf("%w: it is rootless", ErrNoSnapshotter)
	}
	c, err := openContainerd(o.Root)
	if err != nil {
		return nil, err
	}
	c.version = programVersion(o, "containerd")
	dir := mountpaths.DefaultDir
	if i := slices.Index(e.Command, "--dir"); i >= 0 && i+1 < len(e.Command) {
		dir = e.Command[i+1]
	}
	plugin := func(doc map[string]any) (string, error) { return c.proxyPlugins(doc, dir, c.unpacksInParallel()) }
	s, err = s.then(snapshotterRecord, o, func(p *Plan) error {
		return errors.Join(
			p.edit(socketUnitOf(o.Root), socketUnit, p.old),
			p.editUnit(e, containerdFlag, c.socket()),
			p.edit(c.path, namedBlock{proxyBlock, plugin}, p.old),
		)
	})
	if err != nil {
		return nil, err
	}
	if client == "docker" {
		return s.then(dockerEarly, o, func(p *Plan) error {
			return errors.Join(planDockerDriver(p, o, c.socket()), c.planDifferList(p))
		})
	}
	return s.then(containerdEarly, o, func(p *Plan) error { return c.planHandler(p, o) })
}

const socketUnit ownFile = `[Unit]
Description=dockchain, the socket of its snapshotter for containerd
Documentation=man:dockchain-mounts(1)

[Socket]
ListenStream=` + mountpaths.DefaultSnapshotterSocket + `
SocketMode=0600
DirectoryMode=0700
TriggerLimitIntervalSec=0

[Install]
WantedBy=sockets.target
`

func socketUnitOf(root string) string { return filepath.Join(filepath.Dir(UnitOf(root)), MountsSocket) }

// EarlyClients returns the container runtimes under root that are set up for early starts.
func EarlyClients(root string) []string {
	return slices.DeleteFunc([]string{"docker", "containerd", "podman"}, func(client string) bool {
		r, _ := recoverRecord(client+earlySuffix, "", Options{Root: root}) // unreadable files count as not set up
		return len(r.Files) == 0 && !exists(recordDir(root, client+earlySuffix), "record.json")
	})
}

// UndoEarly returns the plans that turn off early starts for client, if any. They keep what other clients need.
func UndoEarly(client, root string) (Steps, error) {
	names := []string{client + earlySuffix}
	switch all := EarlyClients(root); {
	case client == "buildkit":
		return nil, nil
	case client == "docker" && !slices.Contains(all, "containerd"), client == "containerd" && !slices.Contains(all, "docker"):
		names = append(names, snapshotterRecord)
	}
	var s Steps
	for _, name := range names {
		p, err := UndoAt(name, Options{Root: root, pending: s.Summary(name).Files})
		if err == nil {
			s = append(s, p)
		} else if !errors.Is(err, ErrNothing) {
			return nil, err
		}
	}
	return s, nil
}

// recoverSnapshotterFiles finds the files of the lost undo record name by their content. It finds none without the
// socket unit, because the snapshotter was then configured by hand.
func recoverSnapshotterFiles(name, root string) (files []recordedFile) {
	find := func(path, content string, added ...string) {
		if text, _ := readConfig(path); bytes.Contains(text, []byte(content)) {
			files = append(files, recordedFile{Path: path, Added: added})
		}
	}
	if !exists(socketUnitOf(root)) {
		return nil
	}
	config := filepath.Join(root, "etc/containerd/config.toml")
	switch name {
	case dockerEarly:
		find(filepath.Join(root, "etc/docker/daemon.json"), driverSetting, driverKey)
		find(config, differBlock, differBlock)
	case containerdEarly:
		find(config, handlerBlock, handlerBlock)
	case snapshotterRecord:
		find(socketUnitOf(root), blockBegin)
		find(UnitOf(root), containerdFlag, containerdFlag)
		find(config, proxyBlock, proxyBlock)
	}
	return files
}

// checkVersion returns ErrNoSnapshotter if version is known, and older than major.minor.
func checkVersion(program, version string, major, minor int) error {
	if version == "" || versionAtLeast(version, major, minor) {
		return nil
	}
	return fmt.Errorf("%w: that needs %s %d.%d or later, and this is %s", ErrNoSnapshotter, program, major, minor, version)
}
