package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
)

var (
	// errUnknownKey means that the configuration has no key of that name.
	errUnknownKey = errors.New("unknown key")
	// errNotSaved means that a change was refused because the node would not start with it.
	errNotSaved = errors.New("nothing was saved")
	// errInvalidConfig means that the node would not start with the configuration as it is.
	errInvalidConfig = errors.New("invalid configuration")
)

// invalidSetting returns an error with exit code 2 and the hint of sentinel.
func invalidSetting(sentinel, cause error) error {
	return &usageError{err: fmt.Errorf("%w: %w", sentinel, cause)}
}

// A configChange sets a key, or removes it if value is nil.
type configChange struct {
	key   configKey
	value any
}

// parseChanges parses KEY VALUE… or KEY=VALUE…. expand may replace each value.
func (keys configKeys) parseChanges(args []string, expand func(configKey, string) (string, error)) ([]configChange, error) {
	var changes []configChange
	words := map[string][]string{}
	pairs := args
	if !strings.Contains(args[0], "=") && len(args) > 1 {
		pairs = nil
		for _, value := range args[1:] {
			pairs = append(pairs, args[0]+"="+value)
		}
	}
	for _, pair := range pairs {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, errors.New("a value is missing: use KEY VALUE, or KEY=VALUE for each of several keys")
		}
		k, err := keys.lookup(name)
		switch {
		case err != nil:
			return nil, err
		case k.isTableArray():
			return nil, fmt.Errorf("[[%s]] is a list of tables: edit it in the file that dockchain config path prints", k)
		case k.typ.Kind() == reflect.Map:
			return nil, fmt.Errorf("%s is a table: name an entry, such as %[1]s.docker.io", k)
		}
		if value, err = expand(k, value); err != nil {
			return nil, err
		}
		if words[k.String()] == nil {
			changes = append(changes, configChange{key: k})
		}
		words[k.String()] = append(words[k.String()], value)
	}
	for i, c := range changes {
		var err error
		if changes[i].value, err = c.key.parse(words[c.key.String()]...); err != nil {
			return nil, fmt.Errorf("%s: %w", c.key, err)
		}
	}
	return changes, nil
}

// verbatim is an expand function for parseChanges that changes nothing.
func verbatim(_ configKey, value string) (string, error) { return value, nil }

// apply returns text with the change c. A key that is already set keeps its place and its spelling, unless it is
// misplaced.
func (keys configKeys) apply(text string, c configChange) (string, error) {
	doc, _, err := tomlfile.Read(text)
	if err != nil {
		return "", err
	}
	paths := keys.spellings(doc, c.key)
	if len(paths) == 0 {
		paths = [][]string{c.key.path}
	}
	for _, m := range keys.misplacedIn(doc) {
		if slices.Equal(m.key.path, c.key.path) {
			paths = append(paths, m.path)
		}
	}
	for i, path := range paths {
		if i == 0 && c.value != nil {
			text, err = tomlfile.Set(text, path, c.value)
		} else {
			text, err = tomlfile.Delete(text, path)
		}
		if err != nil {
			return "", err
		}
	}
	return text, nil
}

// edit returns text with all changes, if the node would start with the result. Keys can always be removed from a file
// that is already invalid, so that it can be repaired step by step.
func (s configSources) edit(text string, changes []configChange) (string, error) {
	_, err := s.resolve(text)
	if errors.Is(err, errNotTOML) {
		return "", fmt.Errorf("%s: %w", s.File, err)
	}
	repairing := err != nil
	alone := s // without the flags and variables that would hide a bad new value
	alone.Flags, alone.Env = maps.Clone(s.Flags), maps.Clone(s.Env)
	for _, c := range changes {
		if text, err = s.keys.apply(text, c); err != nil {
			return "", err
		}
		if c.value != nil {
			repairing = false
			delete(alone.Flags, c.key.flagName())
			delete(alone.Env, c.key.envVar())
		}
	}
	if len(text) > maxConfigSize {
		return "", errors.New("the file would be larger than 1 MiB")
	}
	if _, err := alone.resolve(text); err != nil && !repairing {
		return "", err
	}
	return text, nil
}

// save validates the changes and writes them to the file. It reports whether the file has changed.
func (s configSources) save(ctx context.Context, changes []configChange) (changed bool, err error) {
	f := configFile{path: s.File}
	if s.service {
		f.sharedWith = s.home
	}
	for _, c := range changes {
		f.secret = f.secret || (c.key.String() == "proxy" && strings.Contains(fmt.Sprint(c.value), "@"))
	}
	return f.update(ctx, func(text string) (string, error) {
		edited, err := s.edit(text, changes)
		if err != nil {
			return "", invalidSetting(errNotSaved, withMoveHint(err, s.File, text))
		}
		return edited, nil
	})
}

// read returns the decoded file.
func (s configSources) read() (fileConfig, error) { return configFile{path: s.File}.decode() }

// validate returns an error if the node would reject the file.
func (s configSources) validate() error {
	text, _, err := configFile{path: s.File}.read()
	if err != nil {
		return err
	}
	if _, err := s.resolve(text); err != nil {
		return s.invalid(err, text)
	}
	return nil
}

func (s configSources) invalid(cause error, text string) error {
	return invalidSetting(errInvalidConfig, fmt.Errorf("%s: %w", s.File, withMoveHint(cause, s.File, text)))
}

// saveEffective saves KEY=VALUE pairs, unless a flag or a variable would override one of them.
func (s configSources) saveEffective(ctx context.Context, pairs []string) error {
	changes, err := s.keys.parseChanges(pairs, verbatim)
	if err != nil {
		return err
	}
	for _, c := range changes {
		if by := s.override(c.key); by != "" {
			return fmt.Errorf("%s overrides the setting %s", by, c.key)
		}
	}
	_, err = s.save(ctx, changes)
	return err
}
