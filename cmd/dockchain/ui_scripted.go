package main

import (
	"slices"
	"strings"
)

// isScripted reports whether CI is set or the output is machine-readable. Such a job may have a terminal, but nobody
// who answers. Questions before something becomes public must not depend on it.
func (g *global) isScripted() bool {
	ci, _ := g.env("CI")
	return !g.ui.isTable() || !slices.Contains([]string{"", "0", "false"}, strings.ToLower(ci))
}
