package people

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// Read parses a trust file in UTF-8 or UTF-16. It rejects a truncated file, which could be missing rules.
func Read(text []byte) (*Trust, error) {
	t, err := read(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadTrustFile, err)
	}
	return t, nil
}

func read(text []byte) (*Trust, error) {
	if len(text) > api.MaxTrustFile {
		return nil, fmt.Errorf("%d bytes, the limit is %d", len(text), api.MaxTrustFile)
	}
	plain, err := typed.Decode(text)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(plain) == "" {
		return nil, errors.New("it is empty, so it may have been cut short; delete it if you trust nobody")
	}
	if isTruncated(plain) {
		return nil, fmt.Errorf("it was cut short: its last line, %q, is missing", lastLine)
	}
	given, lines, err := tomlfile.Read(plain)
	if err != nil {
		return nil, err
	}
	r := parser{lines: lines, at: map[string]string{}}
	if err := r.file(given); err != nil {
		return nil, err
	}
	if where, err := r.validate(); err != nil {
		return nil, fmt.Errorf("%s%w", lines.Prefix(r.at[where]), err)
	}
	return &r.Trust, nil
}

// parser holds the state for parsing a trust file.
type parser struct {
	Trust
	lines tomlfile.Lines
	at    map[string]string // TOML key path of each person and rule, by its label in validation errors
}

// errorAt prefixes err with the line number of the TOML key path.
func (r *parser) errorAt(path string, err error) error {
	return fmt.Errorf("%s%w", r.lines.Prefix(path), err)
}

// file parses the top-level tables. It also accepts plural names, and a single table instead of an array.
func (r *parser) file(given map[string]any) error {
	for _, key := range slices.Sorted(maps.Keys(given)) {
		one, isWhat := r.person, strings.ToLower(key)
		switch isWhat {
		case "person", "persons", "people":
		case "rule", "rules":
			one = r.rule
		default:
			return r.errorAt(key, fmt.Errorf("%s is unknown; use [[person]] or [[rule]]", key))
		}
		list, ok := given[key].([]any)
		if !ok {
			list = []any{given[key]}
		}
		for i, v := range list {
			path := key
			if ok {
				path = fmt.Sprintf("%s[%d]", key, i)
			}
			table, ok := v.(map[string]any)
			if !ok {
				return r.errorAt(path, fmt.Errorf("%s is not a table; write [[%s]] in a line of its own, and its settings below", key, key))
			}
			if err := one(path, table); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *parser) person(path string, table map[string]any) error {
	p := Person{}
	err := r.table(path, table, func(key string, v any) (err error) {
		switch key {
		case "name":
			p.Name, err = tomlfile.Text(v)
			p.Name = strings.ToLower(typed.Word(p.Name))
		case "key", "keys":
			err = eachString(v, func(text string) error {
				keys, err := ReadKeys([]byte(text))
				p.Keys = append(p.Keys, keys...)
				return err
			})
		default:
			return errUnknownKey
		}
		return err
	}, "name and keys")
	r.at[personPath(len(r.People))] = path
	r.People = append(r.People, p)
	return err
}

func (r *parser) rule(path string, table map[string]any) error {
	rule := Rule{Signatures: -1}
	err := r.table(path, table, func(key string, v any) (err error) {
		switch key {
		case "image", "images":
			rule.Images, err = tomlfile.Text(v)
			rule.Images = normalizePattern(rule.Images)
		case "signature", "signatures":
			var text string
			if text, err = tomlfile.Text(v); err == nil {
				rule.Signatures, err = strconv.Atoi(typed.Word(text))
			}
			if err != nil || rule.Signatures < 0 {
				return errors.New("use a number, such as 1")
			}
		case "as":
			rule.As, err = tomlfile.Text(v)
		case "of":
			err = eachString(v, func(text string) error {
				rule.Of = append(rule.Of, typed.List(strings.ToLower(text))...)
				return nil
			})
		default:
			return errUnknownKey
		}
		return err
	}, "images, signatures, of and as")
	if err == nil && rule.Signatures < 0 {
		err = r.errorAt(path, fmt.Errorf("the rule for %.100q does not say how many signatures it requires", rule.Images))
	}
	r.at[rulePath(len(r.Rules))] = path
	r.Rules = append(r.Rules, rule)
	return err
}

var errUnknownKey = errors.New("not known")

// table calls the function one with each lower-cased key of a TOML table, and its value. Error messages use path, the
// table's key path in the file, and known, a list of the valid keys.
func (r *parser) table(path string, table map[string]any, one func(key string, v any) error, known string) error {
	for _, key := range slices.Sorted(maps.Keys(table)) {
		at := tomlfile.JoinKey(path, key)
		switch err := one(strings.ToLower(key), table[key]); {
		case errors.Is(err, errUnknownKey):
			return r.errorAt(at, fmt.Errorf("%s is unknown; use %s", key, known))
		case err != nil:
			return r.errorAt(at, fmt.Errorf("%s: %w", key, err))
		}
	}
	return nil
}

// eachString calls do for each element of the list v, or for v itself if it is not a list.
func eachString(v any, do func(string) error) error {
	for _, one := range tomlfile.List(v) {
		text, err := tomlfile.Text(one)
		if err == nil {
			err = do(text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
