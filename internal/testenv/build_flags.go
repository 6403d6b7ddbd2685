package testenv

import (
	"runtime/debug"
	"slices"
)

// BuildFlags returns the flags with which a go command reuses the packages that were compiled for this program. Those
// in the environment need no repeating.
func BuildFlags() []string {
	if builtWith("-trimpath") {
		return []string{"-trimpath"}
	}
	return nil
}

// Race reports whether this program has the race detector.
func Race() bool { return builtWith("-race") }

func builtWith(flag string) bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: flag, Value: "true"})
}
