package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/serve/ports"
)

func newConfigCommand(g *global) command {
	cmd := newGroupCommand(&cobra.Command{
		Use:   "config",
		Short: "Show and save settings",
		Long: `Show and save settings. A key is named like its flag of dockchain run, such as mirror or
upload_limit. Keys in a table are TABLE.KEY, such as storage.quota. A flag overrides the
environment, which overrides the file. The node reads them when it starts, so run dockchain restart
after a change.

The file is the one that --config or $DOCKCHAIN_CONFIG names, else the node's. That is
/etc/dockchain/config.toml for the service, which needs sudo to change, and by default
~/.config/dockchain/config.toml. The keys home, output and default_network are for your commands,
so they are always in your own file.`,
		Example: `  dockchain config set storage.quota 50GB
  dockchain restart
  dockchain config list`,
	}, newConfigGetCommand(g), newConfigSetCommand(g), newConfigUnsetCommand(g), newConfigListCommand(g), newConfigPathCommand(g))
	cmd.allowsBadConfig = true
	return cmd
}

func newConfigGetCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "get KEY",
		Short: "Print the value of a setting",
		Long: `Print the value of a setting, or its default. A list has one line for each element. On a terminal,
and with -o json, the command also shows where the value comes from. Passwords are hidden.`,
		Example:           `  dockchain config get registry`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeKey,
		RunE:              func(cmd *cobra.Command, args []string) error { return runConfigGet(cmd.Context(), g, args[0]) },
	}
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}, allowsBadConfig: true})
}

func newConfigListCommand(g *global) command {
	all := false
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List settings and where they come from",
		Long: `List settings and where they come from: flag, environment, file or default. Flags and environment
are those of the running node; without one, the environment is this shell's. Passwords are hidden.`,
		Example: `  dockchain config list
  dockchain config list --all`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runConfigList(cmd.Context(), g, all) },
	}
	cmd.Flags().BoolVarP(&all, "all", "a", false, "include the keys that are not set, with their defaults")
	return declare(cmd, onWholeNode, signsNothing, traits{allowsBadConfig: true})
}

func newConfigPathCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "path",
		Short:   "Print the path of the configuration file",
		Example: `  dockchain config path`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			path := g.editedSources(cmd.Context()).File
			if path == "" {
				return errNoConfigPath
			}
			return g.ui.print(view{value: map[string]string{"file": path}, names: []string{path}, text: path})
		},
	}
	return declare(cmd, onWholeNode, signsNothing, traits{allowsBadConfig: true})
}

// A configValue is the value of a setting, as the config command prints it.
type configValue struct {
	Key    string `json:"key"`
	Value  any    `json:"value"`
	Source string `json:"source"`           // flag, environment, file or default
	Origin string `json:"origin,omitempty"` // name of the flag, variable or file
	Note   string `json:"note,omitempty"`   // describes a default that is not a fixed value
}

// value returns the value of k that takes precedence, without secrets.
func (s configSources) value(file fileConfig, k configKey) configValue {
	v := configValue{Key: k.String(), Origin: s.override(k), Value: valueAt(file.values, k.path)}
	words := s.Flags[k.flagName()]
	switch {
	case words != nil:
		if v.Source = "flag"; !k.isList() {
			words = words[len(words)-1:]
		}
	case v.Origin != "":
		v.Source, words = "environment", []string{s.Env[v.Origin]}
	case v.Value != nil:
		v.Source, v.Origin = "file", s.File
	default:
		v.Source, words = "default", []string{""}
		words[0], v.Note = k.defaultValue()
	}
	if words != nil {
		var err error
		if v.Value, err = k.parse(words...); err != nil {
			v.Value = strings.Join(words, ",")
		}
	}
	if tables, ok := v.Value.([]any); ok { // their URLs and headers may hold tokens
		v.Value = plural(len(tables), "table")
	} else if v.Key == "proxy" {
		v.Value = redactProxy(fmt.Sprint(v.Value))
	}
	return v
}

// redactProxy hides the credentials in a proxy's URL, even if the URL does not parse.
func redactProxy(url string) string {
	at := strings.LastIndexByte(url, '@')
	if at < 0 {
		return url
	}
	if scheme, _, ok := strings.Cut(url[:at], "://"); ok && !strings.Contains(scheme, ":") {
		return scheme + "://xxxxx" + url[at:]
	}
	return "xxxxx" + url[at:]
}

// valueWords returns the elements of a list or map, or a single value as text.
func valueWords(value any) (words []string) {
	switch v := value.(type) {
	case []string:
		return v
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			words = append(words, name+"="+strings.Join(valueWords(v[name]), ","))
		}
		return words
	}
	return []string{fmt.Sprint(value)}
}

func runConfigGet(ctx context.Context, g *global, name string) error {
	s := g.editedSources(ctx)
	k, err := s.keys.lookup(name)
	if err != nil {
		return &usageError{err: err}
	}
	if k.isForCommands() {
		s = g.ownSources()
	}
	file, err := s.read()
	if err != nil {
		return err
	}
	v := s.value(file, k)
	words := valueWords(v.Value)
	if err := g.ui.print(view{value: v, names: words, text: strings.Join(words, "\n")}); err != nil {
		return err
	}
	if v.Note != "" {
		g.ui.note("%s is not set. Default: %s", k, v.Note)
	} else if g.ui.isTTY() {
		g.ui.note("Source: %s", strings.TrimSpace(v.Source+" "+v.Origin))
	}
	if slices.ContainsFunc(ports.Load(g.home), func(m ports.Move) bool { return m.Setting == k.flagName() }) {
		g.noteMovedPorts()
	}
	g.notePending(s, file)
	return nil
}

func runConfigList(ctx context.Context, g *global, all bool) error {
	s, own := g.editedSources(ctx), g.ownSources()
	file, err := s.read()
	if err != nil {
		return err
	}
	values := []configValue{}
	for _, k := range s.keys {
		v := s.value(file, k)
		if k.isForCommands() {
			v = own.value(g.file, k)
		}
		if entries, ok := v.Value.(map[string]any); ok && len(entries) > 0 {
			for _, name := range slices.Sorted(maps.Keys(entries)) {
				values = append(values, s.value(file, k.entry(name)))
			}
		} else if all || v.Source != "default" {
			values = append(values, v)
		}
	}
	if err := g.ui.print(configListView(values)); err != nil {
		return err
	}
	g.noteMovedPorts()
	g.notePending(s, file)
	return nil
}

func configListView(values []configValue) view {
	out := view{
		value:     values,
		list:      anyList(values),
		header:    []string{"SETTING", "SOURCE", "VALUE"},
		emptyHint: "nothing is set; dockchain config list --all shows the defaults",
	}
	for _, v := range values {
		text := cmp.Or(strings.Join(valueWords(v.Value), ","), `""`)
		if v.Note != "" {
			text = "(" + v.Note + ")"
		}
		out.names, out.rows = append(out.names, v.Key), append(out.rows, []string{v.Key, v.Source, text})
	}
	return out
}

// notePending names the keys that have changed in file since the node started.
func (g *global) notePending(s configSources, file fileConfig) {
	if names := s.pending(file); len(names) > 0 {
		g.ui.note("To apply %s to the running node: %s", strings.Join(names, ", "), g.adminCommand("restart"))
	}
}
