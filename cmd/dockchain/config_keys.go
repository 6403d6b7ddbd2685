package main

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
)

// flagKeyGroup is the keys that have a flag, under one help heading.
type flagKeyGroup struct {
	title string
	keys  []configKey
}

// flagKeys returns all keys that have a flag, grouped as in "dockchain run --help-all".
func flagKeys() (groups []flagKeyGroup) {
	flags := newRunFlagSet()
	for _, group := range append(new(runOptions).settings(), (&global{ui: &ui{}}).settings()) {
		g := flagKeyGroup{title: group.title}
		for _, s := range group.settings {
			if !s.isFlagOnly {
				key := cmp.Or(s.key, tomlfile.JoinKey(group.table, strings.ReplaceAll(s.name, "-", "_")))
				f := flags.Lookup(s.name)
				g.keys = append(g.keys, configKey{path: strings.Split(key, "."), typ: typeInFile(f), flag: f})
			}
		}
		groups = append(groups, g)
	}
	return groups
}

// typeInFile returns the type of a flag's value in the configuration file.
func typeInFile(f *pflag.Flag) reflect.Type {
	_, isList := f.Value.(interface{ Replace([]string) error })
	switch {
	case isList:
		return reflect.TypeFor[[]string]()
	case f.Value.Type() == "bool":
		return reflect.TypeFor[bool]()
	case f.Value.Type() == "int":
		return reflect.TypeFor[int]()
	}
	return reflect.TypeFor[string]()
}

// newRunFlagSet returns the flags of "dockchain run", including the global flags.
func newRunFlagSet() *pflag.FlagSet {
	cmd := &cobra.Command{}
	(&runOptions{node: node.DefaultConfig()}).addFlags(cmd)
	(&global{ui: &ui{}}).addFlags(cmd.Flags())
	return cmd.Flags()
}

// inTable returns the key as shown in documentation, such as "registry" or "[storage] quota".
func (k configKey) inTable() string {
	if len(k.path) > 1 {
		return "[" + k.path[0] + "] " + k.path[1]
	}
	return k.String()
}

// valueSyntax returns a TOML placeholder for the value of a key with a flag, such as true|false or ["URL"].
func (k configKey) valueSyntax() string {
	value := k.placeholder()
	switch t := k.flag.Value.Type(); {
	case t == "bool":
		return "true|false"
	case k.isList():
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
