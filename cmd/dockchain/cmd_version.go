package main

import (
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"
)

func newVersionCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Show the version of this program",
		Example: `  dockchain version -o json`,
		Args:    cobra.NoArgs,
		RunE:    func(*cobra.Command, []string) error { return g.ui.print(versionView()) },
	}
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

// stamped is the version of a program that cmd/release built: the linker sets it.
var stamped string

// version is that of the release; where go install or go build made the program, what
// these wrote into it: a release, a pseudo-version of the commit, or "devel" for neither.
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
