package mounts

import (
	"errors"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/early/mountpaths"
)

// FindOutdated examines the service in the state directory dir, and its containers. It needs root.
func FindOutdated(dir string) (found Outdated, _ error) {
	_, hasJournal, err := readStateFiles(dir)
	if err != nil {
		return found, err
	}
	if !hasJournal { // a current service has one while it runs
		unlock, err := lock(dir)
		if err == nil {
			err = unlock()
		}
		found.Service = errors.Is(err, unix.EWOULDBLOCK)
	}
	overlays, err := mountinfo.GetMounts(mountinfo.FSTypeFilter("overlay"))
	for _, m := range overlays {
		isOurs := strings.Contains(m.VFSOptions, dir+"/") || strings.Contains(m.VFSOptions, "/"+innerLink+",")
		// Read-only mounts do without the option; see layerindex.Renumber.
		isContainer := isOurs && strings.HasPrefix(m.VFSOptions, "rw")
		if isContainer && !strings.Contains(m.VFSOptions, mountpaths.Xino) && hasSeveralDevices(m.Mountpoint) {
			found.Overlays = append(found.Overlays, m.Mountpoint)
		}
	}
	return found, err
}
