package setup

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/early/mountpaths"
)

const (
	driverKey     = "storage-driver"
	driverValue   = `"` + mountpaths.SnapshotterName + `"`
	driverSetting = `"` + driverKey + `": ` + driverValue
)

// planDockerDriver makes the snapshotter Docker's storage driver. socket belongs to the containerd that has the plugin.
func planDockerDriver(p *Plan, o Options, socket string) error {
	all, err := findDockerds(o)
	if err != nil {
		return err
	}
	d := all[len(all)-1]
	if err := d.readSettings(p.old); err != nil {
		return err
	}
	if err := p.edit(d.daemon, driverEditor{}, p.old); err != nil {
		return err
	}
	if err := d.checkSnapshotter(o, socket); err != nil {
		return err
	}
	if d.settings.Remap != "" {
		p.note("with userns-remap, containers wait until their image is complete")
	}
	return nil
}

// checkSnapshotter returns an error if Docker would not work with the snapshotter.
func (d dockerd) checkSnapshotter(o Options, socket string) error {
	if d.nextStep == nextSnap {
		return fmt.Errorf("%w: Docker from snap has its own containerd", ErrNoSnapshotter)
	}
	version := programVersion(o, "dockerd")
	flag, _ := d.flags.Find("containerd")
	newStore, address := d.willReadHosts(version), cmp.Or(flag.Value, socket)
	if info := queryEngine(o.engine); info != nil {
		version, newStore, address = info.ServerVersion, info.readsHosts(), cmp.Or(info.Containerd.Address, address)
		if info.LiveRestoreEnabled && info.ContainersRunning > 0 && info.Driver != mountpaths.SnapshotterName {
			return fmt.Errorf("%w: with live-restore, hidden containers would keep running: stop them first", ErrNoSnapshotter)
		}
	}
	if err := cmp.Or(checkVersion("Docker", version, 28, 0), checkVersion("containerd", programVersion(o, "containerd"), 1, 7)); err != nil {
		return err
	}
	if !newStore {
		return fmt.Errorf(`%w with its classic image store: set "features": {"containerd-snapshotter": true} in %s `+
			"and restart Docker, which hides your images and containers", ErrNoSnapshotter, d.daemon)
	}
	if strings.TrimPrefix(address, "/var") != strings.TrimPrefix(socket, "/var") { // /var/run is /run
		return fmt.Errorf("%w with the containerd at %s: start dockerd with --containerd=%s", ErrNoSnapshotter, address, socket)
	}
	for _, f := range d.flags {
		if f.Sets(driverKey) {
			return fmt.Errorf("%w: dockerd gets --%s from %s: remove it there", ErrWouldFail, f.Name, f.From)
		}
	}
	return nil
}

// driverEditor sets storage-driver in daemon.json.
type driverEditor struct{}

func (driverEditor) added() []string { return []string{driverKey} }

func (driverEditor) add(text []byte) ([]byte, error) {
	if isEmpty(text) {
		text = []byte("{}\n")
	}
	return editObject(text, func(text []byte, o jsonContainer) ([]byte, error) {
		if old, ok := o.find(driverKey); ok {
			return slices.Concat(text[:old.value.from], []byte(driverValue), text[old.value.to:]), nil
		}
		return o.insertFirst(text, driverSetting), nil
	})
}

func (driverEditor) remove(text, before []byte) ([]byte, error) {
	if !bytes.Contains(text, []byte(driverValue)) {
		return text, nil
	}
	before = bytes.TrimPrefix(before, byteOrderMark)
	original, _ := scanObject(before) // empty if there was no file
	return editObject(text, func(text []byte, o jsonContainer) ([]byte, error) {
		ours, ok := o.find(driverKey)
		if !ok || string(text[ours.value.from:ours.value.to]) != driverValue {
			return text, nil
		}
		if old, ok := original.find(driverKey); ok {
			return slices.Concat(text[:ours.value.from], before[old.value.from:old.value.to], text[ours.value.to:]), nil
		}
		return o.remove(text, slices.Index(o.elements, ours)), nil
	})
}
