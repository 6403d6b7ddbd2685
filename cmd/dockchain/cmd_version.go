package main

import (
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"
)

func newVersionCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Show the version of this program",
		Example: `  dockchain version -o json`,
		Args:    cobra.NoArgs,
		RunE:    func(*cobra.Command, []string) error { return g.ui.print(versionView()) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{allowsBadConfig: true})
}

type versionInfo struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func versionView() view {
	v := versionInfo{Version: version(), Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	return view{value: v, names: []string{v.Version}, lines: []string{"dockchain " + v.Version + " " + v.Go + " " + v.Platform}}
}

// stamped is the release version. cmd/release sets it with the linker's -X flag.
var stamped string

// version returns the release version set at link time, else the module version from the build info, else "devel".
func version() string {
	if stamped != "" {
		return stamped
	}
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" || info.Main.Version == "(devel)" {
		return "devel"
	}
	return info.Main.Version
}
