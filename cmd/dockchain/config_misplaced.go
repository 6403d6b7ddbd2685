package main

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
)

// A misplacedKey is a key of the node that the file has in a list of tables, as when a line was appended below
// [[limits.schedule]]. That is an error, because its author may have meant upload_limit for that table only.
type misplacedKey struct {
	path  []string // as the file spells it
	key   configKey
	value any
}

// misplacedIn returns the misplaced keys of doc, a parsed file.
func (keys configKeys) misplacedIn(doc map[string]any) (all []misplacedKey) {
	for _, path := range keys.pathsIn(doc) {
		if i := keys.indexAt(path); i >= 0 && keys[i].isTableArray() {
			all = append(all, keys.misplacedAt(path, valueAt(doc, path), keys[i].typ.Elem())...)
		}
	}
	return all
}

// misplacedAt returns the misplaced keys in v, the table or tables at path. The struct type t declares their own keys.
func (keys configKeys) misplacedAt(path []string, v any, t reflect.Type) (all []misplacedKey) {
	declared := tableKeys(t, "")
	for _, element := range tomlfile.List(v) {
		table, _ := element.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(table)) {
			at := append(slices.Clip(path), name)
			inTable := slices.IndexFunc(declared, func(k configKey) bool { return k.path[1] == normalizeKey(name) })
			switch {
			case inTable < 0:
				all = append(all, keys.nodeKeysAt(at, "", table[name])...)
			case declared[inTable].typ.Kind() == reflect.Struct:
				all = append(all, keys.misplacedAt(at, table[name], declared[inTable].typ)...)
			}
		}
	}
	return all
}

// nodeKeysAt returns the keys of the node that value sets at path. table is the part before a dot, as in storage.quota.
func (keys configKeys) nodeKeysAt(path []string, table string, value any) (all []misplacedKey) {
	name := path[len(path)-1]
	if dotted, ok := value.(map[string]any); ok && table == "" && keys.isTable(name) {
		for _, inner := range slices.Sorted(maps.Keys(dotted)) {
			all = append(all, keys.nodeKeysAt(append(slices.Clip(path), inner), name, dotted[inner])...)
		}
		return all
	}
	i := keys.index(table, name)
	if i < 0 && table == "" { // a key of another table, such as quota
		i = slices.IndexFunc(keys, func(k configKey) bool { return k.path[len(k.path)-1] == normalizeKey(name) })
	}
	if i < 0 {
		return nil
	}
	return []misplacedKey{{path: path, key: keys[i], value: value}}
}

// A misplacedKeyError is the error of a configuration file with misplaced keys.
type misplacedKeyError struct {
	error
	hint string
}

func (e misplacedKeyError) Unwrap() error { return e.error }

// withMoveHint adds the next step to err, if text has misplaced keys. text is the content of the file at path.
func withMoveHint(err error, path, text string) error {
	keys := newConfigKeys()
	doc, _, _ := tomlfile.Read(text) // a syntax error has its own hint
	misplaced := keys.misplacedIn(doc)
	if len(misplaced) == 0 {
		return err
	}
	pairs := movingPairs(misplaced)
	if pairs == nil || !keys.repairs(text, pairs) {
		return misplacedKeyError{err, "correct " + path + " in a text editor"}
	}
	line := slices.Concat([]string{"dockchain", "config", "set"}, pairs, []string{"--config", path})
	if path == packagedService().config {
		line = slices.Insert(line, 0, "sudo")
	}
	return misplacedKeyError{err, "to move it: " + quoteArgs(line)}
}

// movingPairs returns the KEY=VALUE arguments with which config set moves the keys. It returns nil if a value is a
// secret or a table.
func movingPairs(misplaced []misplacedKey) (pairs []string) {
	for _, m := range misplaced {
		values, err := parseList(m.value)
		if err != nil || slices.ContainsFunc(values, m.key.isSecret) {
			return nil
		}
		if len(values) == 0 {
			values = []string{""}
		}
		for _, value := range values {
			pairs = append(pairs, fmt.Sprintf("%s=%s", m.key, value))
		}
	}
	return pairs
}

// repairs reports whether text can be decoded once config set has saved the KEY=VALUE pairs.
func (keys configKeys) repairs(text string, pairs []string) bool {
	changes, err := keys.parseChanges(pairs, verbatim)
	if err != nil {
		return false
	}
	for _, c := range changes {
		text, err = keys.apply(text, c)
		if err != nil {
			return false
		}
	}
	_, err = decodeConfig(text)
	return err == nil
}

// quoteArgs returns a command line for a shell.
func quoteArgs(args []string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = quoteArg(arg)
	}
	return strings.Join(quoted, " ")
}
