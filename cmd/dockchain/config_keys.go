package main

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
)

// flagKey is a setting that is available both as a flag (global or of "dockchain run") and as a configuration key.
type flagKey struct {
	setting
	pflag *pflag.Flag
	table string // TOML table; "" for the top level
}

// flagKeyGroup is the list of settings under one help heading.
type flagKeyGroup struct {
	title string
	keys  []flagKey
}

// flagKeys returns all settings that have a flag, grouped as in "dockchain run --help-all".
func flagKeys() (groups []flagKeyGroup) {
	root := newRunFlagSet()
	for _, h := range append(runHeadings(), newHeading("Every command", "home output")) {
		g := flagKeyGroup{title: h.title}
		for _, name := range h.names {
			key := strings.ReplaceAll(name, "-", "_")
			if !topLevelFlags()[key] {
				continue // the flag has no configuration key
			}
			k := flagKey{setting: setting{key: key}, pflag: root.Lookup(name)}
			k.table, _, _ = flagLocation(key)
			g.keys = append(g.keys, k)
		}
		groups = append(groups, g)
	}
	return groups
}

func settingKeys(settings []setting) map[string]bool {
	keys := make(map[string]bool, len(settings))
	for _, s := range settings {
		keys[s.key] = true
	}
	return keys
}

// newRunFlagSet returns the flags of "dockchain run", including the global flags.
func newRunFlagSet() *pflag.FlagSet {
	cmd := &cobra.Command{}
	(&runOptions{node: node.DefaultConfig()}).addFlags(cmd)
	(&global{ui: &ui{}}).addFlags(cmd.Flags())
	return cmd.Flags()
}

// configKey returns the key as shown in documentation, such as "registry" or "[storage] quota".
func (k flagKey) configKey() string {
	if k.table != "" {
		_, key, _ := flagLocation(k.key)
		return "[" + k.table + "] " + key
	}
	return k.key
}

// valueSyntax returns a TOML placeholder for the setting's value, such as true|false or ["URL"].
func (k flagKey) valueSyntax() string {
	value, _ := pflag.UnquoteUsage(k.pflag)
	_, list := k.pflag.Value.(interface{ Replace([]string) error })
	switch t := k.pflag.Value.Type(); {
	case t == "bool":
		return "true|false"
	case list:
		return `["` + value + `"]`
	case t == "int", t == "number":
		return value
	}
	return `"` + value + `"`
}

// fileKey documents a configuration key that has no flag. It is built from the field's struct tags: value (the
// default), example (if there is no default) and about (the description).
type fileKey struct {
	name        string
	kind        string // value type: "text", "number", "time", "true or false", "list" or "table"
	value       string // the key's default value in TOML; "" if it has none
	example     string // a sample value in TOML; "" if the default serves as the example
	description string
}

// fileKeys returns the documented keys of the struct table. It skips nested arrays of tables.
func fileKeys(table any) (keys []fileKey) {
	for f := range reflect.TypeOf(table).Fields() {
		if f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct {
			continue
		}
		k := fileKey{name: f.Tag.Get("toml"), value: f.Tag.Get("value"), example: f.Tag.Get("example"), description: f.Tag.Get("about")}
		switch f.Type {
		case reflect.TypeFor[string]():
			k.kind = "text"
		case reflect.TypeFor[fileDuration]():
			k.kind = "time"
		case reflect.TypeFor[bool](), reflect.TypeFor[*bool]():
			k.kind = "true or false"
		case reflect.TypeFor[[]string]():
			k.kind = "list"
		case reflect.TypeFor[int](), reflect.TypeFor[int64]():
			k.kind = "number"
		default:
			k.kind = "table"
		}
		if k.kind == "text" || k.kind == "time" {
			k.value, k.example = quoteValue(k.value), quoteValue(k.example)
		}
		keys = append(keys, k)
	}
	return keys
}

func quoteValue(s string) string {
	if s == "" {
		return ""
	}
	return `"` + s + `"`
}

// sampleValue returns the key's example, or else its default.
func (k fileKey) sampleValue() string {
	if k.example != "" {
		return k.example
	}
	return k.value
}

// configTableHelp returns help text for one table of the configuration file: header, followed by each key of the
// struct table with its description.
func configTableHelp(header string, table any) string {
	var b strings.Builder
	width := 0
	for _, k := range fileKeys(table) {
		width = max(width, min(len(k.name+k.sampleValue())+3, 36))
	}
	b.WriteString("  " + header + "\n")
	for _, k := range fileKeys(table) {
		fmt.Fprintf(&b, "  %-*s  # %s\n", width, k.name+" = "+k.sampleValue(), k.description)
	}
	return b.String()
}

// fileDuration is a duration in the configuration file, such as "1m30s". The unit is required.
type fileDuration struct{ time.Duration }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *fileDuration) UnmarshalText(b []byte) error {
	v, err := typed.Duration(string(b))
	if err != nil {
		return err
	}
	d.Duration = v
	return nil
}
