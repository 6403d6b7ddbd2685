package main

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
)

// A configKey is a key of the configuration file.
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
	for _, group := range flagKeys() {
		keys = append(keys, group.keys...)
	}
	for f := range reflect.TypeFor[fileConfig]().Fields() {
		switch name := f.Tag.Get("toml"); {
		case name == "":
		case f.Type.Kind() == reflect.Struct:
			keys = append(keys, tableKeys(f.Type, name)...)
		default:
			keys = append(keys, configKey{path: []string{name}, typ: f.Type})
		}
	}
	slices.SortFunc(keys, func(a, b configKey) int { return slices.Compare(a.path, b.path) })
	return keys
}

// tableKeys returns the keys that the struct type t declares for table.
func tableKeys(t reflect.Type, table string) (keys configKeys) {
	for f := range t.Fields() {
		path := []string{table, f.Tag.Get("toml")}
		keys = append(keys, configKey{path: path, typ: f.Type, fallback: f.Tag.Get("value")})
	}
	return keys
}

// normalizeKey converts a key spelled as a flag (--log-level) or a variable (DOCKCHAIN_LOG_LEVEL) to its canonical
// form (log_level).
func normalizeKey(key string) string {
	key = strings.ReplaceAll(strings.ToLower(typed.Word(key)), "-", "_")
	return strings.TrimPrefix(strings.TrimLeft(key, "_"), "dockchain_")
}

// index returns the position of the key that name stands for in table, or -1. The name of a flag stands for its key in
// any table, so storage_quota is storage.quota, and a key at the end of a file need not belong to the last table.
func (keys configKeys) index(table, name string) int {
	name = normalizeKey(name)
	path := strings.Split(tomlfile.JoinKey(normalizeKey(table), name), ".")
	if i := slices.IndexFunc(keys, func(k configKey) bool { return slices.Equal(k.path, path) }); i >= 0 {
		return i
	}
	flag := strings.ReplaceAll(name, "_", "-")
	return slices.IndexFunc(keys, func(k configKey) bool {
		return (k.flag != nil && k.flag.Name == flag) || slices.Equal(k.path, []string{name})
	})
}

// indexAt is index for a result of pathsIn.
func (keys configKeys) indexAt(path []string) int {
	if len(path) == 1 {
		return keys.index("", path[0])
	}
	return keys.index(path[0], path[1])
}

func (keys configKeys) isTable(name string) bool {
	name = normalizeKey(name)
	return slices.ContainsFunc(keys, func(k configKey) bool { return len(k.path) > 1 && k.path[0] == name })
}

// pathsIn returns the keys that doc, a parsed file, sets at the top level and in known tables, as it spells them.
func (keys configKeys) pathsIn(doc map[string]any) (paths [][]string) {
	for _, outer := range slices.Sorted(maps.Keys(doc)) {
		table, ok := doc[outer].(map[string]any)
		if !ok || !keys.isTable(outer) {
			paths = append(paths, []string{outer})
			continue
		}
		for _, inner := range slices.Sorted(maps.Keys(table)) {
			paths = append(paths, []string{outer, inner})
		}
	}
	return paths
}

// unknown returns the error for a name that is not among keys. It suggests the most similar one.
func (keys configKeys) unknown(name string) error {
	whole := normalizeKey(name)
	last := whole[strings.LastIndexByte(whole, '.')+1:]
	distance := func(a, b string) int {
		if strings.Contains(a, b) || strings.Contains(b, a) {
			return min(levenshtein.ComputeDistance(a, b), 2)
		}
		return levenshtein.ComputeDistance(a, b)
	}
	score := func(k configKey) int {
		if k.flag != nil { // the flag's name counts in any table
			return min(distance(whole, k.String()), distance(last, normalizeKey(k.flag.Name))+1)
		}
		return distance(whole, k.String())
	}
	nearest := slices.MinFunc(keys, func(a, b configKey) int { return score(a) - score(b) })
	return fmt.Errorf("%w %s; the nearest is %s", errUnknownKey, name, nearest)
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
	return configKey{}, keys.unknown(name)
}

// spellings returns the paths under which doc, a parsed file, sets k. There is at most one in a valid file.
func (keys configKeys) spellings(doc map[string]any, k configKey) (paths [][]string) {
	own := min(len(k.path), 2)
	for _, path := range keys.pathsIn(doc) {
		if i := keys.indexAt(path); i >= 0 && slices.Equal(keys[i].path, k.path[:own]) {
			paths = append(paths, append(path, k.path[own:]...))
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
	return "DOCKCHAIN_" + strings.ToUpper(strings.ReplaceAll(cmp.Or(k.flagName(), k.String()), "-", "_"))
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

// isSecret reports whether value must not be printed as the value of k.
func (k configKey) isSecret(value string) bool {
	hasPassword := k.String() == "proxy" && strings.Contains(value, "@")
	return hasPassword || rejectSecretInArgs([]string{value}) != nil
}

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
	return parseValue(v, k.typ)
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
