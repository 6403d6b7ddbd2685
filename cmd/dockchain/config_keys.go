package main

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/typed"
)

// flagKey is a setting that is a flag of dockchain run, or of all commands, and a key
// of the configuration file.
type flagKey struct {
	setting
	pflag *pflag.Flag
	table string // of the file, "" for none
}

// flagKeyGroup is those below one heading.
type flagKeyGroup struct {
	title string
	keys  []flagKey
}

// flagKeys are all of them, as the help of dockchain run groups them.
func flagKeys() (groups []flagKeyGroup) {
	root := newRunFlagSet()
	for _, h := range append(runHeadings(), newHeading("Every command", "home output")) {
		g := flagKeyGroup{title: h.title}
		for _, name := range h.names {
			key := strings.ReplaceAll(name, "-", "_")
			if !topLevelFlags()[key] {
				continue // a flag alone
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

// newRunFlagSet are the flags of dockchain run, the global ones too.
func newRunFlagSet() *pflag.FlagSet {
	cmd := &cobra.Command{}
	(&runOptions{node: node.DefaultConfig()}).addFlags(cmd)
	(&global{ui: &ui{}}).addFlags(cmd.Flags())
	return cmd.Flags()
}

// configKey is how the file spells the key: "registry", or "[storage] quota".
func (k flagKey) configKey() string {
	if k.table != "" {
		_, key, _ := flagLocation(k.key)
		return "[" + k.table + "] " + key
	}
	return k.key
}

// valueSyntax is how the file spells the value.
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

// fileKey is a key that only the configuration file has. The tags of its field tell of
// it: value is the default, example a value where there is none, about the meaning.
type fileKey struct {
	name        string
	kind        string // "text", "number", "time", "true or false", "list", "table"
	value       string // the default in TOML, "" where there is none
	example     string // in TOML, "" where value shows how it looks
	description string
}

// fileKeys are those of a table, which is a struct. Tables below it are left out.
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

// sampleValue is a value that the key may have.
func (k fileKey) sampleValue() string {
	if k.example != "" {
		return k.example
	}
	return k.value
}

// configTableHelp shows a table in a help text, with each key and what it means.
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

// fileDuration is a time as "1m30s". A number without a unit is none.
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
