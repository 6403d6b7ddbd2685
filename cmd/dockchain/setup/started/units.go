package started

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// unitDirs is systemd's unit search path, highest precedence first.
var unitDirs = []string{"etc/systemd/system", "run/systemd/system", "usr/local/lib/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"}

const dockerUnit = "docker.service"

// unitFiles returns the paths of the named systemd unit's file and its drop-ins, in the order in which systemd reads
// them. It searches dirs, which are relative to root.
func unitFiles(root, name string, dirs ...string) []string {
	var files []string
	dropIns := map[string]string{}
	for _, dir := range dirs {
		unit := filepath.Join(root, dir, name)
		if _, err := os.Stat(unit); err == nil && len(files) == 0 {
			files = append(files, unit)
		}
		more, _ := filepath.Glob(unit + ".d/*.conf")
		for _, path := range more {
			if name := filepath.Base(path); dropIns[name] == "" {
				dropIns[name] = path
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(dropIns)) {
		files = append(files, dropIns[name])
	}
	return files
}

// unitFlags returns the flags in a systemd unit's ExecStart, with variables expanded. found is true if the unit has an
// ExecStart.
func unitFlags(root, unit string, load Load, dirs ...string) (all Flags, found bool, err error) {
	env := map[string]string{}
	var start []assignment // ExecStart lines; name holds the file's path
	for _, path := range unitFiles(root, unit, dirs...) {
		text, err := load(path)
		if err != nil {
			return nil, false, err
		}
		for _, a := range unitSettings(text) {
			switch a.name {
			case "ExecStart":
				if start = append(start, assignment{path, a.text}); a.text == "" {
					start = nil
				}
			case "Environment":
				for _, w := range shellWords(a.text) {
					name, value, _ := strings.Cut(w, "=")
					env[name] = value
				}
			case "EnvironmentFile":
				text, err := load(filepath.Join(root, strings.TrimPrefix(a.text, "-")))
				if err != nil {
					return nil, false, err
				}
				for _, v := range parseAssignments(text) {
					env[v.name] = v.text
				}
			}
		}
	}
	for _, c := range start {
		line := os.Expand(c.text, func(name string) string { return env[name] })
		all = append(all, parseFlags(shellWords(line), c.name, true)...)
	}
	return all, len(start) > 0, nil
}

func unitSettings(text []byte) []assignment {
	var out []assignment
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", " ")) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(name, "#") && !strings.HasPrefix(name, ";") {
			out = append(out, assignment{strings.TrimSpace(name), strings.TrimSpace(value)})
		}
	}
	return out
}

// RootlessDockerd returns dockerd's flags from the systemd user units in dir.
func RootlessDockerd(dir string, load Load) (Flags, error) {
	all, _, err := unitFlags(dir, dockerUnit, load, ".")
	return all, err
}

// Containerd returns containerd's flags from its systemd unit. It ignores running processes, which may be another
// program's bundled containerd.
func Containerd(root string, load Load) (Flags, error) {
	all, _, err := unitFlags(root, "containerd.service", load, unitDirs...)
	return all, err
}
