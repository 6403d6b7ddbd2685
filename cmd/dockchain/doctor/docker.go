package doctor

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// decompressorTip suggests installing igzip as unpigz, which Docker uses to decompress layers if it finds it. It
// returns "" if unpigz is already installed or the tip does not apply to this machine.
func decompressorTip(ctx context.Context, p *Patient, e Engine) string {
	asked, ok := e.(interface {
		Machine(context.Context) (engine.Machine, error)
	})
	if !ok || p.Installed == nil {
		return ""
	}
	m, err := asked.Machine(ctx)
	if err != nil || !m.Here || m.Podman || !hasIsalPackage(m) || p.Installed("unpigz") {
		return ""
	}
	return "to unpack images about a fifth faster: sudo apt install isal && sudo ln -s /usr/bin/igzip /usr/local/bin/unpigz"
}

// hasIsalPackage reports whether apt offers an optimized isal package (igzip) on m. Docker from snap, which reports
// "Ubuntu Core", is excluded because it cannot see host programs.
func hasIsalPackage(m engine.Machine) bool {
	major, _, _ := strings.Cut(m.Release, ".")
	release, err := strconv.Atoi(major)
	switch {
	case m.Arch != "x86_64" && m.Arch != "aarch64":
		return false
	case strings.HasPrefix(m.System, "Debian"):
		return m.Release == "" || (err == nil && release >= 11) // Debian testing has no version number
	case strings.HasPrefix(m.System, "Ubuntu") && !strings.HasPrefix(m.System, "Ubuntu Core"):
		return err == nil && release >= 22
	}
	return false
}

// Installed reports whether program is in $PATH or in the standard directories that system services search.
func Installed(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil || slices.ContainsFunc([]string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}, func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, program))
		return err == nil
	})
}

// checkLoads warns about images pinned with --follow --load that could not be loaded into Docker.
func checkLoads(ctx context.Context, p *Patient) (lines []Line) {
	node, is := p.Node.(interface {
		Pins(context.Context) (api.Pins, error)
	})
	if !is || !p.Running {
		return nil
	}
	all, err := node.Pins(ctx)
	if err != nil || !slices.ContainsFunc(all.Follows, func(f api.Followed) bool { return f.Docker != nil }) {
		return nil // node errors are reported by another check
	}
	if all.Loader != nil {
		return warn("load", "followed images cannot be loaded into Docker", all.Loader.Why, all.Loader.Fix)
	}
	for _, f := range all.Follows {
		if f.Docker == nil || f.Docker.Why == "" {
			continue
		}
		fix := "to try again now: dockchain pin --follow --load " + f.Name
		switch f.Docker.State {
		case api.LoadNoRoom:
			fix = "make room, for example with docker image prune"
		case api.LoadRefused:
			fix = "dockchain verify " + f.Name + " lists what is missing"
		}
		lines = append(lines, warn("load", "the newest release of "+f.Name+" is not in Docker", f.Docker.Why, fix)...)
	}
	if len(lines) == 0 {
		return ok("load", "Docker gets the images that you follow")
	}
	return lines
}
