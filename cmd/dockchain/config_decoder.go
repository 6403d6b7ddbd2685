package main

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/agnivade/levenshtein"
	"github.com/pelletier/go-toml/v2"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
)

// configDecoder decodes the configuration file leniently. It normalizes key spellings, and converts values to the
// expected type where that is unambiguous.
type configDecoder struct {
	lines tomlfile.Lines
	root  map[string]any // the parsed TOML file, with normalized keys and values
	errs  []error
	notes []string // notices for the user about values that were converted to another type
}

// decodeConfig parses the text of a configuration file. It reports all invalid keys and values together.
func decodeConfig(text string) (c fileConfig, err error) {
	given, lines, err := tomlfile.Read(text)
	if err != nil {
		return c, err
	}
	f := &configDecoder{lines: lines, root: map[string]any{}}
	f.decodeTable("", given, reflect.TypeFor[fileConfig](), f.root)
	if len(f.errs) > 0 {
		return c, errors.Join(f.errs...)
	}
	b, err := toml.Marshal(f.root)
	if err == nil {
		err = toml.Unmarshal(b, &c)
	}
	c.values, c.lines, c.notes = f.root, f.lines, f.notes
	return c, err
}

func (f *configDecoder) errorf(path, format string, args ...any) {
	f.errs = append(f.errs, fmt.Errorf("%s%s", f.lines.Prefix(path), fmt.Sprintf(format, args...)))
}

// decodeTable normalizes the keys and values of a parsed TOML table (the in parameter) to match the fields of struct
// type t, and stores them in out. path is the table's name in the file.
func (f *configDecoder) decodeTable(path string, in map[string]any, t reflect.Type, out map[string]any) {
	fields := tomlFields(t)
	for _, given := range slices.Sorted(maps.Keys(in)) {
		at, key, to := tomlfile.JoinKey(path, given), normalizeKey(given), out
		field, known := fields[key]
		if table, flag, ok := flagLocation(key); !known && ok {
			// A key that corresponds to a flag is accepted in any table. Move it to where it belongs.
			if key, to = flag, f.root; table != "" {
				if to, _ = f.root[table].(map[string]any); to == nil {
					to = map[string]any{}
					f.root[table] = to
				}
			}
			field, known = tomlFields(reflect.TypeFor[fileConfig]())[cmpOr(table, flag)], true
			if table != "" {
				field = tomlFields(field)[flag]
			}
		}
		if !known {
			f.errorf(at, "unknown key %s; the nearest is %s", at, nearestKey(key, path, fields))
			continue
		}
		if to[key] == nil && field.Kind() == reflect.Struct && field != reflect.TypeFor[fileDuration]() {
			to[key] = map[string]any{} // create it now: nested keys may be moved into it
		}
		v, err := f.decodeValue(at, in[given], field, to[key])
		if err != nil {
			f.errorf(at, "%s: %v", at, err)
			continue
		}
		if _, table := v.(map[string]any); to[key] != nil && !table {
			f.errorf(at, "%s is set twice", at)
		}
		to[key] = v
		if _, one := in[given].(map[string]any); one && !sameKind(v, in[given]) {
			f.notes = append(f.notes, fmt.Sprintf("%s[%s] is read as [[%[2]s]]", f.lines.Prefix(at), at))
		} else if !sameKind(v, in[given]) && key != "proxy" { // a note would show the proxy's password
			f.notes = append(f.notes, fmt.Sprintf("%s%s = %s is read as %s", f.lines.Prefix(at), at, formatTOML(in[given]), formatTOML(v)))
		}
	}
}

// sameKind reports whether a and b are the same kind of TOML value, such as string, number or list.
func sameKind(a, b any) bool {
	kind := func(v any) string {
		switch reflect.ValueOf(v).Kind() {
		case reflect.Int, reflect.Int64, reflect.Uint64, reflect.Float64:
			return "number"
		case reflect.Slice:
			return "list"
		}
		return reflect.ValueOf(v).Kind().String()
	}
	return kind(a) == kind(b)
}

// formatTOML formats v as a TOML value.
func formatTOML(v any) string {
	b, err := toml.Marshal(map[string]any{"v": v})
	if err != nil {
		return fmt.Sprint(v)
	}
	_, value, _ := strings.Cut(strings.TrimSpace(string(b)), " = ")
	return value
}

func cmpOr(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

// normalizeKey converts a key spelled as a flag (--log-level) or a variable (DOCKCHAIN_LOG_LEVEL) to its canonical
// form (log_level).
func normalizeKey(key string) string {
	key = strings.ReplaceAll(strings.ToLower(typed.Word(key)), "-", "_")
	return strings.TrimPrefix(strings.TrimLeft(key, "_"), "dockchain_")
}

// flagLocation returns the table and key under which the configuration file stores a flag's setting. name is the flag
// name with underscores. ok is false if the file has no such setting.
func flagLocation(name string) (table, key string, ok bool) {
	if storageFlags()[name] {
		return "storage", storageKey(name), true
	}
	if name == "news" {
		return "news", "from", true
	}
	return "", name, topLevelFlags()[name] || name == "default_network"
}

// The configuration file keys that also have a command-line flag, at the top level and in [storage]. They are cached
// because startup consults them for every flag.
var (
	topLevelFlags = sync.OnceValue(func() map[string]bool { return settingKeys(fileConfig{}.settings()) })
	storageFlags  = sync.OnceValue(func() map[string]bool { return settingKeys(storageConfig{}.settings()) })
)

// tomlFields maps the TOML keys of struct type t, including embedded structs, to their field types.
func tomlFields(t reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	for f := range t.Fields() {
		if f.Anonymous {
			maps.Copy(fields, tomlFields(f.Type))
		} else if name := f.Tag.Get("toml"); name != "" {
			fields[name] = f.Type
		}
	}
	return fields
}

// decodeValue converts the TOML value v to the form that a field of type t expects. If v is a table, its keys are
// merged into the had argument, which holds the keys already decoded for that table.
func (f *configDecoder) decodeValue(path string, v any, t reflect.Type, had any) (any, error) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case t == reflect.TypeFor[fileDuration]():
		text, err := tomlfile.Text(v)
		if err == nil {
			err = new(fileDuration).UnmarshalText([]byte(text))
		}
		if err != nil {
			return nil, fmt.Errorf(`%v: want a time with its unit, such as "90s" or "1h": %w`, v, err)
		}
		return text, nil
	case t.Kind() == reflect.Struct:
		in, ok := v.(map[string]any)
		if text, is := v.(string); is && t == reflect.TypeFor[newsConfig]() { // accept news = "off", like the flag
			in, ok = map[string]any{"from": text}, true
		}
		if !ok {
			return nil, fmt.Errorf("want a table, [%s]", path)
		}
		out, _ := had.(map[string]any)
		if out == nil {
			out = map[string]any{}
		}
		f.decodeTable(path, in, t, out)
		return out, nil
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		return f.decodeTableArray(path, v, t.Elem())
	case t.Kind() == reflect.Slice:
		return coerceStrings(v, true)
	case t.Kind() == reflect.Map:
		return coerceMap(path, v, t.Elem().Kind() == reflect.Slice)
	case t.Kind() == reflect.Bool:
		text, err := tomlfile.Text(v)
		if err != nil {
			return nil, err
		}
		return typed.Bool(text)
	case t.Kind() == reflect.Int, t.Kind() == reflect.Int64:
		return coerceInt(v)
	}
	return tomlfile.Text(v)
}

// decodeTableArray decodes the array of tables [[path]]. It also accepts a single [path] table.
func (f *configDecoder) decodeTableArray(path string, v any, t reflect.Type) (any, error) {
	list, ok := v.([]any)
	if !ok {
		list = []any{v}
	}
	out := []any{}
	for i, one := range list {
		table, err := f.decodeValue(fmt.Sprintf("%s[%d]", path, i), one, t, nil)
		if err != nil {
			return nil, fmt.Errorf("want tables, [[%s]]", path)
		}
		out = append(out, table)
	}
	return out, nil
}

// coerceMap decodes a table with arbitrary keys, such as hosts or headers. Its values become strings, or string lists
// if lists is true.
func coerceMap(path string, v any, lists bool) (any, error) {
	in, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf(`want a table, as %s = { "name" = "value" }`, path)
	}
	out := map[string]any{}
	for name, v := range in {
		var err error
		if lists {
			out[name], err = coerceStrings(v, false)
		} else {
			out[name], err = tomlfile.Text(v)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return out, nil
}

// coerceStrings converts a list or a single value to a string slice. If split is true, a single value is split at
// commas.
func coerceStrings(v any, split bool) ([]string, error) {
	list, ok := v.([]any)
	if !ok {
		text, err := tomlfile.Text(v)
		if split && err == nil {
			return strings.FieldsFunc(text, func(r rune) bool { return r == ',' }), nil
		}
		return []string{text}, err
	}
	out := []string{}
	for _, one := range list {
		text, err := tomlfile.Text(one)
		if err != nil {
			return nil, err
		}
		out = append(out, text)
	}
	return out, nil
}

func coerceInt(v any) (any, error) {
	text, err := tomlfile.Text(v)
	if err != nil {
		return nil, err
	}
	if n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64); err == nil {
		return n, nil
	}
	n, err := typed.Size(text)
	if err != nil || n > math.MaxInt64/2 {
		return nil, fmt.Errorf("%q: want a number: %w", text, err)
	}
	return n, nil
}

// nearestKey returns the valid configuration key most similar to the unknown key. The candidates are fields, which
// holds the keys of the TOML table named path, and all keys that also have a command-line flag.
func nearestKey(key, path string, fields map[string]reflect.Type) string {
	known := slices.Sorted(maps.Keys(fields))
	best, least := "", 1<<30
	consider := func(name, as string) {
		d := levenshtein.ComputeDistance(key, name)
		if strings.Contains(name, key) || strings.Contains(key, name) {
			d = min(d, 2)
		}
		if d < least {
			best, least = as, d
		}
	}
	for _, name := range known {
		consider(name, tomlfile.JoinKey(path, name))
	}
	for _, s := range (fileConfig{}).settings() {
		table, name, _ := flagLocation(s.key)
		consider(s.key, tomlfile.JoinKey(table, name))
	}
	return best
}
