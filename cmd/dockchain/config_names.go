package main

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/tomlfile"
)

// A configKey is a key of the configuration file, as "dockchain config" addresses it.
type configKey struct {
	path     []string // such as {"storage", "quota"}; a third element is an entry of a map
	typ      reflect.Type
	flag     *pflag.Flag // nil if the key has none
	fallback string      // the default of a key without a flag
}

func (k configKey) String() string { return strings.Join(k.path, ".") }

// configKeys are all keys of the configuration file, sorted by name.
type configKeys []configKey

func newConfigKeys() (keys configKeys) {
	for name, t := range tomlFields(reflect.TypeFor[fileConfig]()) {
		if t.Kind() != reflect.Struct {
			keys = append(keys, configKey{path: []string{name}, typ: t})
			continue
		}
		for f := range t.Fields() {
			keys = append(keys, configKey{path: []string{name, f.Tag.Get("toml")}, typ: f.Type, fallback: f.Tag.Get("value")})
		}
	}
	slices.SortFunc(keys, func(a, b configKey) int { return slices.Compare(a.path, b.path) })
	flags := newRunFlagSet()
	for _, s := range (fileConfig{}).settings() {
		keys[keys.index("", s.key)].flag = flags.Lookup(s.flag())
	}
	return keys
}

// index returns the position of the key that name stands for in table, or -1. It accepts the same spellings as
// configDecoder.
func (keys configKeys) index(table, name string) int {
	find := func(table, name string) int {
		path := strings.Split(tomlfile.JoinKey(table, name), ".")
		return slices.IndexFunc(keys, func(k configKey) bool { return slices.Equal(k.path, path) })
	}
	if i := find(normalizeKey(table), normalizeKey(name)); i >= 0 {
		return i
	}
	if table, name, ok := flagLocation(normalizeKey(name)); ok {
		return find(table, name)
	}
	return -1
}

// lookup returns the key that the user means by KEY, TABLE.KEY or TABLE.KEY.ENTRY.
func (keys configKeys) lookup(name string) (configKey, error) {
	if i := keys.index("", name); i >= 0 {
		return keys[i], nil
	}
	parts := strings.SplitN(name, ".", 3)
	if len(parts) == 3 && parts[2] != "" {
		if i := keys.index(parts[0], parts[1]); i >= 0 && keys[i].typ.Kind() == reflect.Map {
			return keys[i].entry(parts[2]), nil
		}
	}
	names := map[string]reflect.Type{}
	for _, k := range keys {
		names[k.String()] = k.typ
	}
	return configKey{}, fmt.Errorf("%w %s; the nearest is %s", errUnknownKey, name, nearestKey(normalizeKey(name), "", names))
}

// spellings returns the paths under which doc, a parsed file, sets k. There is at most one in a valid file.
func (keys configKeys) spellings(doc map[string]any, k configKey) (paths [][]string) {
	own := min(len(k.path), 2)
	consider := func(table, name string, path ...string) {
		if i := keys.index(table, name); i >= 0 && slices.Equal(keys[i].path, k.path[:own]) {
			paths = append(paths, append(path, k.path[own:]...))
		}
	}
	for _, outer := range slices.Sorted(maps.Keys(doc)) {
		table, ok := doc[outer].(map[string]any)
		if !ok {
			consider("", outer, outer)
		}
		for _, inner := range slices.Sorted(maps.Keys(table)) {
			consider(outer, inner, outer, inner)
		}
	}
	return paths
}

// entry returns the key of one entry of the map k.
func (k configKey) entry(name string) configKey {
	return configKey{path: append(slices.Clip(k.path), name), typ: k.typ.Elem()}
}

func (k configKey) isList() bool { return k.typ == reflect.TypeFor[[]string]() }

func (k configKey) isTableArray() bool { return k.typ.Kind() == reflect.Slice && !k.isList() }

// isForCommands reports whether commands read k for themselves, from the user's own file, whichever node they use.
func (k configKey) isForCommands() bool {
	return slices.Contains([]string{"home", "output", "default_network"}, k.String())
}

// flagName returns the name of k's flag, or "".
func (k configKey) flagName() string {
	if k.flag == nil {
		return ""
	}
	return k.flag.Name
}

// envVar returns the name of k's environment variable, or "".
func (k configKey) envVar() string {
	if k.flag == nil && !k.isForCommands() {
		return ""
	}
	return setting{key: normalizeKey(cmpOr(k.flagName(), k.String()))}.envVar()
}

// placeholder returns the word for k's value in the help, such as "file", or "".
func (k configKey) placeholder() string {
	if k.flag == nil {
		return ""
	}
	name, _ := pflag.UnquoteUsage(k.flag)
	return name
}

func (k configKey) isPath() bool { return k.placeholder() == "file" || k.placeholder() == "directory" }

var usageDefaultRegexp = lazyregexp.New(`\(default:? ([^)]*)\)`)

// defaultValue returns k's default. If only words can describe it, such as "in open networks", it returns those.
func (k configKey) defaultValue() (value, description string) {
	if k.flag == nil {
		return strings.Trim(k.fallback, "[]{}"), ""
	}
	m := usageDefaultRegexp().FindStringSubmatch(k.flag.Usage)
	switch {
	case m == nil && k.isList():
		return strings.Trim(k.flag.DefValue, "[]"), ""
	case m == nil:
		return k.flag.DefValue, ""
	case m[1] == "none" || k.placeholder() == "file" || strings.Contains(m[1], " "):
		return "", m[1]
	}
	return m[1], ""
}

// parse converts words from a command line to a value of k's type: a string, bool, int64 or []string.
func (k configKey) parse(words ...string) (any, error) {
	var v any = anyList(words)
	if len(words) == 1 && (k.placeholder() != "URL" || words[0] == "") { // a URL may contain commas
		v = words[0]
	}
	return new(configDecoder).decodeValue(k.String(), v, k.typ, nil)
}

// valueAt returns the value at path in a parsed file, or nil.
func valueAt(doc map[string]any, path []string) any {
	var v any = doc
	for _, name := range path {
		table, _ := v.(map[string]any)
		v = table[name]
	}
	return v
}
