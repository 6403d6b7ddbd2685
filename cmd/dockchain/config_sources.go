package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/node"
)

// describeTimeout limits the wait for a running node to report its settings.
const describeTimeout = 5 * time.Second

// configSources are the file, flags and variables from which a node takes its settings.
type configSources struct {
	nodectl.Sources
	keys    configKeys
	home    string // the node's data directory
	service bool   // the node is the packaged service
}

// ownSources returns the file and the variables that this process reads.
func (g *global) ownSources() configSources {
	s := configSources{keys: newConfigKeys(), home: g.home}
	s.File, s.Env = g.absPath(cmp.Or(g.namedConfig(), g.configPath())), map[string]string{}
	s.Env["HOME"], _ = g.env("HOME") // for ~ in paths
	for _, k := range s.keys {
		if v, _ := g.env(k.envVar()); v != "" && k.isPath() {
			s.Env[k.envVar()] = g.absPath(v)
		} else if v != "" {
			s.Env[k.envVar()] = v
		}
	}
	return s
}

// runSources returns ownSources with the flags of this command, as far as "dockchain run" has them.
func (g *global) runSources() configSources {
	s := g.ownSources()
	s.Flags, s.Loaded = map[string][]string{}, s.snapshot(g.file)
	flags := newRunFlagSet()
	flags.ParseErrorsAllowlist.UnknownFlags = true
	_ = flags.ParseAll(g.args, func(f *pflag.Flag, value string) error { // cobra has accepted these arguments
		if i := s.keys.index("", f.Name); i >= 0 {
			if s.keys[i].isPath() {
				value = g.absPath(value)
			}
			s.Flags[f.Name] = append(s.Flags[f.Name], value)
		}
		return nil
	})
	return s
}

// nodeSources returns the sources of the running node, or else those with which it would start.
func (g *global) nodeSources(ctx context.Context) configSources {
	s := g.ownSources()
	if s.service = g.usesService(); s.service {
		s.Env = nil
		s.Flags = map[string][]string{"group-socket": {g.service.socket}, "loader": {"false"}} // as in the unit
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	own := s.File
	if res, err := callProcess(ctx, g.home, nodectl.Request{Op: nodectl.Describe}); err == nil {
		s.Sources = res.Sources
	}
	if s.service {
		s.File = g.service.config
	} else if belongsToAnother(g.home) { // another user's process must not choose which file root opens
		s.File, s.Loaded = own, nil
	}
	return s
}

// editedSources returns the sources that "dockchain config" works on: the node's, unless the user named another file.
func (g *global) editedSources(ctx context.Context) configSources {
	s := g.nodeSources(ctx)
	if named := g.namedConfig(); named != "" && g.absPath(named) != s.File {
		return g.ownSources()
	}
	return s
}

// namedConfig returns the file that --config or DOCKCHAIN_CONFIG names, or "".
func (g *global) namedConfig() string {
	named, _ := g.env("DOCKCHAIN_CONFIG")
	return cmp.Or(g.config, named)
}

// absPath expands ~ and makes a path absolute. An empty path stays empty.
func (g *global) absPath(path string) string {
	if abs, err := filepath.Abs(g.expandPath(path)); err == nil && path != "" {
		return abs
	}
	return path
}

// override returns the name of the flag or variable that takes precedence over k in the file, or "".
func (s configSources) override(k configKey) string {
	switch {
	case s.Flags[k.flagName()] != nil:
		return "--" + k.flagName()
	case s.Env[k.envVar()] != "":
		return k.envVar()
	}
	return ""
}

// snapshot returns the values of file in a comparable form, by key.
func (s configSources) snapshot(file fileConfig) map[string]string {
	values := map[string]string{}
	for _, k := range s.keys {
		if v := valueAt(file.values, k.path); v != nil {
			values[k.String()] = fmt.Sprintf("%#v", v)
		}
	}
	return values
}

// pending returns the keys of file whose values the running node will use only after a restart.
func (s configSources) pending(file fileConfig) (names []string) {
	now := s.snapshot(file)
	for _, k := range s.keys {
		if s.Loaded != nil && s.Loaded[k.String()] != now[k.String()] && s.override(k) == "" && !k.isForCommands() {
			names = append(names, k.String())
		}
	}
	return names
}

// resolve returns the options that "dockchain run" would have if the file contained text. It validates them as
// that command does.
func (s configSources) resolve(text string) (*runOptions, error) {
	file, err := decodeConfig(text)
	if err != nil {
		return nil, err
	}
	g := &global{ui: &ui{}, file: file, env: func(name string) (string, bool) { return s.Env[name], true }}
	o, cmd := &runOptions{node: node.DefaultConfig()}, &cobra.Command{}
	o.addFlags(cmd)
	g.addFlags(cmd.Flags())
	normalizeFlags(cmd)
	for name, values := range s.Flags {
		for _, v := range values {
			err = errors.Join(err, cmd.Flags().Set(name, v))
		}
	}
	if err := errors.Join(err, g.applySettings(cmd), g.expandPaths(cmd)); err != nil {
		return nil, err
	}
	if !slices.Contains(formats(), g.ui.format) {
		return nil, fmt.Errorf("output: %q: use table, wide, json, jsonl or name", g.ui.format)
	}
	g.home = cmp.Or(g.absPath(g.home), s.home)
	_, err = newLogger(io.Discard, o.logFormat, &o.logLevel)
	return o, errors.Join(err, o.complete(g))
}
