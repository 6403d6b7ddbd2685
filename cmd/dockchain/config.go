package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/internal/typed"
)

// maxConfigSize bounds the configuration file, in bytes.
const maxConfigSize = 1 << 20

// errNotTOML means that the configuration file cannot be parsed, so no command can edit it either.
var errNotTOML = errors.New("the file is not valid TOML")

// fileConfig is the configuration file. Its tagged fields declare the keys that have no flag. The other keys come from
// [runOptions.settings], and are only in values.
type fileConfig struct {
	DefaultNetwork string `toml:"default_network"` // the default of the global flag --network

	Limits        limitsConfig        `toml:"limits"`
	Notifications notificationsConfig `toml:"notifications"`
	Journal       journalConfig       `toml:"journal"`
	News          newsConfig          `toml:"news"`
	Door          registryConfig      `toml:"door"`
	Upstream      upstreamConfig      `toml:"upstream"`

	values map[string]any // the keys that are set, in their canonical spelling and table
	lines  tomlfile.Lines // of those keys
	path   string         // path of the file; empty if there is none
}

// has reports whether the file sets a key of the top level, even if to an empty value.
func (c fileConfig) has(key string) bool { return c.values[key] != nil }

// text returns the text of a key of the top level, or "".
func (c fileConfig) text(key string) string {
	s, _ := c.values[key].(string)
	return s
}

// decodeConfig parses the text of a configuration file. It reports all invalid keys and values together.
func decodeConfig(text string) (fileConfig, error) {
	doc, lines, err := tomlfile.Read(text)
	if err != nil {
		return fileConfig{}, fmt.Errorf("%w (%w)", err, errNotTOML)
	}
	c := fileConfig{values: map[string]any{}, lines: tomlfile.Lines{}}
	keys := newConfigKeys()
	var errs []error
	for _, path := range keys.pathsIn(doc) {
		errs = append(errs, c.add(keys, path, valueAt(doc, path), lines))
	}
	if err := errors.Join(errs...); err != nil {
		return fileConfig{}, err
	}
	canonical, err := toml.Marshal(c.values)
	if err == nil {
		err = toml.Unmarshal(canonical, &c)
	}
	return c, err
}

// add stores a value that the file has at path under its canonical key.
func (c fileConfig) add(keys configKeys, path []string, value any, lines tomlfile.Lines) error {
	at := strings.Join(path, ".")
	i := keys.indexAt(path)
	switch {
	case i < 0 && keys.isTable(at):
		return fmt.Errorf("%s%s: want a table, [%[2]s]", lines.Prefix(at), at)
	case i < 0:
		return fmt.Errorf("%s%w", lines.Prefix(at), keys.unknown(at))
	case valueAt(c.values, keys[i].path) != nil:
		return fmt.Errorf("%s%s is set twice", lines.Prefix(at), at)
	}
	k, table := keys[i], c.values
	if len(k.path) > 1 {
		if table[k.path[0]] == nil {
			table[k.path[0]] = map[string]any{}
		}
		table = table[k.path[0]].(map[string]any)
	}
	value, err := parseValueAt(lines, at, value, k.typ)
	table[k.path[len(k.path)-1]] = value
	c.lines[k.String()] = lines[at]
	return err
}

// resolveSettings sets the flags that are bound to a setting (see bindSettings) and missing from the
// command line. It uses the environment, or else the file. Every key of the file is checked,
// whichever command runs.
func (g *global) resolveSettings(cmd *cobra.Command) error {
	g.configSet = g.configSet || cmd.Flags().Changed("config")
	// Apply the environment even if the file is invalid, because doctor keeps running.
	file, fileErr := g.readConfig(g.configSet)
	g.file = file
	return errors.Join(fileErr, g.applySettings(cmd))
}

// applySettings sets the unset flags of cmd that are bound to a setting, from the environment or else from g.file.
func (g *global) applySettings(cmd *cobra.Command) error {
	for _, k := range newConfigKeys() {
		flag := cmd.Flags().Lookup(k.flagName())
		if flag == nil || flag.Changed || !isSetting(flag) {
			continue
		}
		from := k.envVar()
		value, _ := g.env(from)
		values := []string{value}
		if value == "" {
			inFile := valueAt(g.file.values, k.path)
			if inFile == nil {
				continue
			}
			from, values = k.String(), valueWords(inFile)
			if g.file.path != "" { // text that is not saved yet has no lines to look up
				from = "the configuration file: " + g.file.lines.Prefix(from) + from
			}
		}
		var err error
		if list, ok := flag.Value.(interface{ Replace([]string) error }); ok {
			if _, splits := list.(*normalizedList); !splits && len(values) == 1 {
				values = strings.FieldsFunc(values[0], func(r rune) bool { return r == ',' })
			}
			err = list.Replace(values)
		} else {
			err = flag.Value.Set(values[0])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", from, err)
		}
	}
	return nil
}

// readConfig reads the configuration file. named is true if the user chose the file with --config.
//
// The default file may be missing. If its path is obstructed, for example because HOME belongs to another user,
// readConfig warns once and goes on. The user's own file must be readable, because it may name a private network.
func (g *global) readConfig(named bool) (fileConfig, error) {
	var c fileConfig
	path := g.config
	if !named {
		if v, ok := g.env("DOCKCHAIN_CONFIG"); ok && v != "" {
			path, named = v, true
		} else if path = g.configPath(); path == "" {
			return c, nil
		}
	}
	path = g.expandPath(path)
	text, _, err := readConfigFile(path)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		if named || isOwnFile(path) {
			return c, fmt.Errorf("reading the configuration: %w", err)
		}
		if !errors.Is(err, fs.ErrNotExist) && g.configSkipped == nil {
			g.configSkipped = err
			g.ui.printMarked("dockchain: warning:", toneWarn, " ignoring the default configuration file: "+err.Error())
		}
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("reading the configuration: %w", err)
	}
	if c, err = decodeConfig(text); err != nil {
		return c, fmt.Errorf("reading the configuration: %s: %w", path, withMoveHint(err, path, text))
	}
	c.path = path
	return c, nil
}

// isOwnFile reports whether path is a file or a link, or may be one in a folder that the user can see but not enter.
func isOwnFile(path string) bool {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrPermission) {
		return pathExists(filepath.Dir(path))
	}
	return err == nil && !info.IsDir()
}

// readConfigFile returns a file's text, in UTF-8 with \n line endings, and its bytes. Errors name the file.
func readConfigFile(path string) (text string, raw []byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return "", nil, err
	}
	defer f.Close()
	if raw, err = typed.ReadRaw(f, maxConfigSize); err == nil {
		text, err = typed.Decode(raw)
	}
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, raw, nil
}

func (g *global) configPath() string {
	if dir, _ := g.env("XDG_CONFIG_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "dockchain", "config.toml")
	}
	if home, _ := g.env("HOME"); home != "" {
		return filepath.Join(home, ".config", "dockchain", "config.toml")
	}
	return ""
}
