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

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
)

// parseValue converts a value from the file or from "dockchain config set" to the form that type t has in TOML: a
// string, bool, int64, []string or map[string]any. Both are read as text that a user has typed. So a number can be
// "1,5GB", or 8.0, as Helm writes it.
func parseValue(v any, t reflect.Type) (any, error) {
	switch {
	case t.Kind() == reflect.Pointer:
		return parseValue(v, t.Elem())
	case t.Kind() == reflect.Map:
		return parseMap(v, t.Elem())
	case t == reflect.TypeFor[[]string]():
		if text, ok := v.(string); ok {
			return strings.FieldsFunc(text, func(r rune) bool { return r == ',' }), nil
		}
		return parseList(v)
	}
	text, err := tomlfile.Text(v)
	switch {
	case err != nil:
		return nil, err
	case t.Kind() == reflect.Bool:
		return typed.Bool(text)
	case t.Kind() == reflect.Int, t.Kind() == reflect.Int64:
		return parseNumber(text)
	case t == reflect.TypeFor[fileDuration]():
		if _, err := typed.Duration(text); err != nil {
			return nil, fmt.Errorf(`%v: want a time with its unit, such as "90s" or "1h": %w`, v, err)
		}
	}
	return text, nil
}

func parseNumber(text string) (int64, error) {
	if n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64); err == nil {
		return n, nil
	}
	n, err := typed.Size(text)
	if err != nil || n > math.MaxInt64/2 {
		return 0, fmt.Errorf("%q: want a number: %w", text, err)
	}
	return n, nil
}

func parseList(v any) ([]string, error) {
	list := []string{}
	for _, one := range tomlfile.List(v) {
		text, err := tomlfile.Text(one)
		if err != nil {
			return nil, err
		}
		list = append(list, text)
	}
	return list, nil
}

// parseMap parses a table with arbitrary keys, such as hosts or headers, whose values have type t.
func parseMap(v any, t reflect.Type) (map[string]any, error) {
	in, ok := v.(map[string]any)
	if !ok {
		return nil, errors.New(`want a table, such as { "name" = "value" }`)
	}
	out := map[string]any{}
	for name, v := range in {
		var err error
		if out[name], err = parseValue(tomlfile.List(v), t); err != nil { // a list of one is not split at commas
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return out, nil
}

// parseValueAt is parseValue for the key at path of a file. It adds the line to errors, and also parses lists of
// tables.
func parseValueAt(lines tomlfile.Lines, path string, v any, t reflect.Type) (any, error) {
	switch {
	case t.Kind() == reflect.Struct && t != reflect.TypeFor[fileDuration]():
		return parseTable(lines, path, v, t)
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		tables := tomlfile.List(v)
		errs := make([]error, len(tables))
		for i, table := range tables {
			tables[i], errs[i] = parseTable(lines, fmt.Sprintf("%s[%d]", path, i), table, t.Elem())
		}
		return tables, errors.Join(errs...)
	}
	v, err := parseValue(v, t)
	if err != nil {
		return nil, fmt.Errorf("%s%s: %w", lines.Prefix(path), path, err)
	}
	return v, nil
}

// parseTable parses a table whose keys the struct type t declares.
func parseTable(lines tomlfile.Lines, path string, v any, t reflect.Type) (map[string]any, error) {
	in, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("%s%s: want a table", lines.Prefix(path), path)
	}
	keys, out := tableKeys(t, path), map[string]any{}
	var errs []error
	for _, given := range slices.Sorted(maps.Keys(in)) {
		at, name := tomlfile.JoinKey(path, given), normalizeKey(given)
		var err error
		switch i := slices.IndexFunc(keys, func(k configKey) bool { return k.path[1] == name }); {
		case i < 0 && newConfigKeys().index("", name) >= 0:
			err = fmt.Errorf("%s%s does not belong to %s; move it above the first [[table]]", lines.Prefix(at), given, path)
		case i < 0:
			err = fmt.Errorf("%s%w", lines.Prefix(at), keys.unknown(at))
		case out[name] != nil:
			err = fmt.Errorf("%s%s is set twice", lines.Prefix(at), at)
		default:
			out[name], err = parseValueAt(lines, at, in[given], keys[i].typ)
		}
		errs = append(errs, err)
	}
	return out, errors.Join(errs...)
}
