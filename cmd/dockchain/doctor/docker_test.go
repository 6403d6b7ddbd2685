package doctor

import (
	"context"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/transport/engine"
)

type engineOn struct {
	fakeEngine
	machine engine.Machine
}

func (e engineOn) Machine(context.Context) (engine.Machine, error) { return e.machine, nil }

func TestDecompressorTip(t *testing.T) {
	t.Parallel()
	for what, tt := range map[string]struct {
		change func(m *engine.Machine, unpigz *bool)
		want   bool
	}{
		"Debian":           {func(*engine.Machine, *bool) {}, true},
		"Ubuntu":           {func(m *engine.Machine, _ *bool) { m.System, m.Release = "Ubuntu 24.04.1 LTS", "24.04" }, true},
		"with unpigz":      {func(_ *engine.Machine, unpigz *bool) { *unpigz = true }, false},
		"another machine":  {func(m *engine.Machine, _ *bool) { m.Here = false }, false},
		"podman":           {func(m *engine.Machine, _ *bool) { m.Podman = true }, false},
		"an old Ubuntu":    {func(m *engine.Machine, _ *bool) { m.System, m.Release = "Ubuntu 20.04.6 LTS", "20.04" }, false},
		"Docker from snap": {func(m *engine.Machine, _ *bool) { m.System, m.Release = "Ubuntu Core 22", "22" }, false},
		"Fedora":           {func(m *engine.Machine, _ *bool) { m.System, m.Release = "Fedora Linux 41", "41" }, false},
		"32-bit ARM":       {func(m *engine.Machine, _ *bool) { m.Arch = "armv7l" }, false},
	} {
		m, unpigz := engine.Machine{Here: true, System: "Debian GNU/Linux 12 (bookworm)", Release: "12", Arch: "x86_64"}, false
		tt.change(&m, &unpigz)
		l := checkDocker(t.Context(), &Patient{
			OpenEngine: func(context.Context) (Engine, error) { return engineOn{fakeEngine{version: "20.10.24"}, m}, nil },
			Installed:  func(program string) bool { return program == "unpigz" && unpigz },
		})[0]
		if l.State != OK || strings.Contains(l.Tip, "apt install isal") != tt.want {
			t.Errorf("%s: %+v, want a tip: %v", what, l, tt.want)
		}
	}
}
