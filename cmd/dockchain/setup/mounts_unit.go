package setup

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// MountsSocket is the systemd unit that holds the snapshotter's socket, so that requests wait while [MountsUnit]
// restarts.
const MountsSocket = "dockchain-mounts.socket"

// podman and containerd share the mount service. Each adds a flag to its command line, and the unit exists as long as
// it has one of them.
const (
	podmanFlag     = "--graphroot"
	containerdFlag = "--containerd"
)

const beforeBasic = "Before=basic.target"

// mountsUnit holds the variable parts of the service's unit file, in systemd's quoting.
type mountsUnit struct {
	command string
	flags   map[string]string
	paths   []string // must be mounted before the service starts
	late    bool     // a path needs the network, so that starting before basic.target would be a cycle
}

func parseMountsUnit(text []byte) mountsUnit {
	u := mountsUnit{flags: map[string]string{}}
	for line := range strings.Lines(string(text)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "RequiresMountsFor":
			u.paths = append(u.paths, value)
		case "ExecStart":
			u.command = value
		}
	}
	for _, flag := range []string{podmanFlag, containerdFlag} { // from the end of the line
		if rest, value, ok := cutLast(u.command, " "+flag+" "); ok {
			u.command, u.flags[flag] = rest, value
		}
	}
	u.late = len(u.paths) > 0 && !strings.Contains(string(text), beforeBasic)
	return u
}

// format returns the unit file. The service's mounts must be visible to the container runtimes, so the unit avoids
// options that create a mount namespace.
func (u mountsUnit) format() []byte {
	command, order, capabilities := u.command, "", "CAP_SYS_ADMIN CAP_DAC_OVERRIDE CAP_MKNOD"
	for _, flag := range slices.Sorted(maps.Keys(u.flags)) {
		command += " " + flag + " " + u.flags[flag]
	}
	if !u.late {
		order += beforeBasic + "\n" // any service may start a container, as those of Quadlet do
	}
	if u.flags[containerdFlag] != "" {
		order += "Before=containerd.service docker.service\nRequires=" + MountsSocket + "\nAfter=" + MountsSocket + "\n"
		capabilities += " CAP_DAC_READ_SEARCH CAP_CHOWN CAP_FOWNER CAP_FSETID CAP_SETFCAP"
	}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(u.paths))) {
		order += "RequiresMountsFor=" + path + "\n"
	}
	return []byte(wrapInMarkers(`[Unit]
Description=dockchain, mounting layers so that images start early
Documentation=man:dockchain-mounts(1)
StartLimitIntervalSec=0
DefaultDependencies=no
After=sysinit.target
Conflicts=shutdown.target
Before=shutdown.target podman.service podman-restart.service podman-auto-update.service crio.service
` + order + `
[Service]
Type=notify
ExecStart=` + command + `
Restart=always
RestartSec=100ms
FileDescriptorStoreMax=1024
OOMScoreAdjust=-999
NoNewPrivileges=yes
CapabilityBoundingSet=` + capabilities + `
RestrictAddressFamilies=AF_UNIX
IPAddressDeny=any

[Install]
WantedBy=multi-user.target
`))
}

// unitEditor adds one container runtime's flag to the mount service, and creates the unit if necessary.
type unitEditor struct {
	flag, value string
	command     []string
	paths       []string
	late        bool
}

// editUnit adds to p the unit that runs e.Command with the given flag.
func (p *Plan) editUnit(e Early, flag, value string) error {
	fstab, err := readConfig(filepath.Join(e.Root, "etc", "fstab"))
	if err != nil {
		return err
	}
	k := unitEditor{flag: flag, value: value, command: e.Command, paths: e.Paths}
	for _, path := range e.Paths {
		if needsNetwork(string(fstab), path) {
			k.late = true
			p.note("%s is mounted over the network: add After=%s to your units that start containers", path, MountsUnit)
		}
	}
	return p.edit(UnitOf(e.Root), k, p.old)
}

var networkFileSystems = []string{"nfs", "nfs4", "cifs", "smb3", "ceph", "glusterfs", "lustre", "gfs2", "ocfs2", "sshfs"}

// needsNetwork reports whether fstab puts path on a file system that systemd mounts after the network is up.
func needsNetwork(fstab, path string) bool {
	for line := range strings.Lines(fstab) {
		f := strings.Fields(line)
		if len(f) < 4 || strings.HasPrefix(f[0], "#") || !strings.HasPrefix(path+"/", filepath.Clean(f[1])+"/") {
			continue
		}
		if slices.Contains(networkFileSystems, strings.TrimPrefix(f[2], "fuse.")) || strings.Contains(f[3], "_netdev") {
			return true
		}
	}
	return false
}

func (k unitEditor) added() []string { return []string{k.flag} }

func (k unitEditor) add(text []byte) ([]byte, error) {
	if err := checkOwnFile(text); err != nil {
		return nil, err
	}
	u := parseMountsUnit(text)
	u.command, u.flags[k.flag], u.late = quoteCommand(k.command...), quoteCommand(k.value), u.late || k.late
	for _, path := range k.paths {
		u.paths = append(u.paths, quoteUnitWord(path))
	}
	return u.format(), nil
}

func (k unitEditor) remove(text, before []byte) ([]byte, error) {
	u := parseMountsUnit(text)
	if delete(u.flags, k.flag); len(u.flags) > 0 {
		return u.format(), checkOwnFile(text)
	}
	left, err := tomlBlock{}.remove(text, before)
	if isEmpty(left) {
		return nil, err // an empty file would mask the unit
	}
	return left, err
}

func quoteCommand(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = quoteUnitWord(strings.ReplaceAll(w, "$", "$$"))
	}
	return strings.Join(quoted, " ")
}

func quoteUnitWord(w string) string {
	if w = strings.ReplaceAll(w, "%", "%%"); strings.ContainsAny(w, " \t\n\"'\\;") {
		return strconv.Quote(w)
	}
	return w
}

// ownFile is an editor that writes a whole file.
type ownFile string

func (f ownFile) add(text []byte) ([]byte, error) {
	return []byte(wrapInMarkers(string(f))), checkOwnFile(text)
}

func (ownFile) remove(text, before []byte) ([]byte, error) { return tomlBlock{}.remove(text, before) }

// checkOwnFile returns an error if text has content outside setup's markers.
func checkOwnFile(text []byte) error {
	left, err := tomlBlock{}.remove(text, nil)
	if err == nil && !isEmpty(left) {
		return fmt.Errorf("%w: somebody else wrote it", ErrUnreadable)
	}
	return err
}
