package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// expandPaths trims spaces and expands a leading ~ in the command's file and directory flags. Shells expand ~ only at
// the start of a word, so not in --home=~/x, DOCKCHAIN_HOME="~/x" or the configuration file.
func (g *global) expandPaths(cmd *cobra.Command) error {
	var err error
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if name, _ := pflag.UnquoteUsage(f); err != nil || f.Value.Type() != "string" || (name != "file" && name != "directory") {
			return
		}
		if typed := f.Value.String(); typed != "" {
			err = f.Value.Set(g.expandPath(typed))
		}
	})
	return err
}

// expandPath trims spaces from a path and expands a leading ~, unless a file with the literal name exists.
func (g *global) expandPath(typed string) string {
	if _, err := os.Lstat(typed); err == nil {
		return typed
	}
	path := strings.TrimSpace(typed)
	home, _ := g.env("HOME")
	rest, tilde := strings.CutPrefix(path, "~")
	if !tilde || home == "" || (rest != "" && !os.IsPathSeparator(rest[0])) {
		return path
	}
	return filepath.Join(home, rest)
}
