package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// expandPaths reads the paths among a command's flags as they are meant, wherever they come
// from: shells put the home directory in place of ~ only at the beginning of a word, so not
// in --home=~/x, in DOCKCHAIN_HOME="~/x" or in the configuration file.
func (g *global) expandPaths(cmd *cobra.Command) error {
	var err error
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if name, _ := pflag.UnquoteUsage(f); err != nil || f.Value.Type() != "string" || name != "file" && name != "directory" {
			return
		}
		if typed := f.Value.String(); typed != "" {
			err = f.Value.Set(g.expandPath(typed))
		}
	})
	return err
}

// expandPath is a path without spaces around it, and with the home directory for ~. What is
// there under the very name that was typed is meant literally.
func (g *global) expandPath(typed string) string {
	if _, err := os.Lstat(typed); err == nil {
		return typed
	}
	path := strings.TrimSpace(typed)
	home, _ := g.env("HOME")
	rest, tilde := strings.CutPrefix(path, "~")
	if !tilde || home == "" || rest != "" && !os.IsPathSeparator(rest[0]) {
		return path
	}
	return filepath.Join(home, rest)
}
