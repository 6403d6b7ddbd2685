package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// ErrNotHeld: the client goes on to a registry when the node refuses an image, and no
// setting of it ends that. Nothing was changed.
var ErrNotHeld = errors.New("docker would get images that the node refuses from docker.io; only with the containerd image store can this be prevented")

const (
	// strictMarker is the first of the lines by which the node is all that a client asks.
	strictMarker = "# --strict: nothing but the node is asked\n"
	// override begins the lines of others that do not count meanwhile.
	disabledPrefix = "# dockchain setup: aside: "
)

// overrideEditor is a file that says lines of ours alone. What it said stays in it, as comments.
type overrideEditor struct {
	lines string
	// validate tells what is wrong with a text.
	validate func(text []byte) error
}

func (a overrideEditor) add(text []byte) ([]byte, error) {
	if err := a.validate(text); err != nil {
		return nil, err
	}
	var out strings.Builder
	out.WriteString(wrapInMarkers(strictMarker + a.lines))
	for _, l := range splitLines(bytes.TrimPrefix(text, byteOrderMark)) {
		out.WriteString(disabledPrefix + l)
	}
	return []byte(out.String()), a.validate([]byte(out.String()))
}

func (overrideEditor) remove(text, before []byte) ([]byte, error) {
	return tomlBlock{}.remove(text, before)
}

// uncommentDisabled is a text in which what was set aside counts again.
func uncommentDisabled(text []byte) []byte {
	lines := splitLines(text)
	for i, l := range lines {
		lines[i] = strings.TrimPrefix(l, disabledPrefix)
	}
	return []byte(strings.Join(lines, ""))
}

func validateTOML(text []byte) error {
	_, err := parseTOML(text)
	return err
}

func validateYAML(text []byte) error { return decodeYAML(text, &map[string]any{}) }

// override plans a file that says nothing but some lines.
func (p *Plan) override(path, lines string, sound func([]byte) error, old record) error {
	if err := p.edit(path, overrideEditor{lines, sound}, old); err != nil {
		return err
	}
	if f := p.Files[len(p.Files)-1]; len(f.before) > 0 {
		p.note("the settings of %s are now comments, until --undo: other sources are not used", path)
	}
	return nil
}

// planStrict makes the node all that a containerd pulls from: by _default, which counts for
// the registries without a folder in the first place where it looks, and in each folder
// that is there. Pushes go where they went.
func (d hostDirs) planStrict(p *Plan, o Options, old record) error {
	names := append([]string{defaultHostDir, localName(o.Registry), o.Registry}, o.Hosts...)
	entries, err := os.ReadDir(d.read[0])
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return wrapPermission(err)
	}
	for _, e := range entries {
		if info, err := os.Stat(filepath.Join(d.read[0], e.Name())); err == nil && info.IsDir() {
			names = append(names, e.Name())
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		dir := filepath.Join(d.read[0], name)
		lines, err := d.strictHostsFile(dir, name, o, old)
		if err != nil {
			return err
		}
		if err := p.override(filepath.Join(dir, hostsTOML), lines, validateTOML, old); err != nil {
			return err
		}
	}
	return nil
}

// strictHeader tells the node that the client asks nobody else, and so wants to know what is
// wrong instead of being sent on.
const strictHeader = "dockchain-only"

// hostPortDirRegexp is a folder for HOST:PORT, as HOST_PORT_.
var hostPortDirRegexp = lazyregexp.New(`^(.+)_([0-9]+)_$`)

// strictHostsFile is what a hosts.toml says that has no other source. containerd 1.6 passes over
// one with a server and no host, and asks the registry; so the node is both.
func (d hostDirs) strictHostsFile(dir, name string, o Options, old record) (string, error) {
	text, err := old.original(filepath.Join(dir, hostsTOML))
	if err != nil {
		return "", err
	}
	doc, err := parseTOML(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", dir, err)
	}
	if len(text) == 0 && exists(dir) {
		if doc, err = certificates(dir); err != nil {
			return "", err
		}
	}
	host := hostPortDirRegexp().ReplaceAllString(name, "$1:$2")
	if d.inherited != nil && doc["host"] == nil {
		for key, value := range d.inherited(host).topLevel {
			if doc[key] == nil {
				doc[key] = value
			}
		}
	}
	node, capabilities := o.url(o.Registry), `["pull", "resolve"]`
	registry, _ := doc["server"].(string)
	switch {
	case host == localName(o.Registry), host == o.Registry:
		registry, capabilities = "", `["pull", "resolve", "push"]`
	case registry != "", host == defaultHostDir:
	case host == "docker.io":
		registry = "https://registry-1.docker.io"
	default:
		registry = urlOf(host)
	}
	own, _ := lookup(doc, "host", node).(map[string]any) // as its certificate
	own = withValue(own, "yes", "header", strictHeader)
	delete(own, "capabilities")
	lines := fmt.Sprintf("server = %q\ncapabilities = %s\n%s\n[host.%[1]q]\n  capabilities = %[2]s\n%[4]s", node, capabilities, formatSettings(own, dir, dir, ""), formatSettings(own, dir, dir, "  "))
	if registry != "" && registry != node {
		maps.DeleteFunc(doc, func(key string, _ any) bool { return key == "host" || key == "server" || key == "capabilities" })
		lines += fmt.Sprintf("\n[host.%q]\n  capabilities = [\"push\"]\n%s", registry, formatSettings(doc, dir, dir, "  "))
	}
	return lines, nil
}

// planStrict makes the node all that the containerd of k3s or rke2 asks. They tell it to ask
// the registry too, unless a setting says otherwise.
func (d distribution) planStrict(p *Plan, o Options, old record) error {
	lines := fmt.Sprintf("mirrors:\n  \"*\":\n    endpoint:\n      - %q\n", o.url(o.Registry))
	if err := p.override(filepath.Join(o.Root, d.file), lines, validateYAML, old); err != nil {
		return err
	}
	p.note("%s before the releases of January 2024 (1.26.13, 1.27.10, 1.28.6, 1.29.1) ignores disable-default-registry-endpoint, and falls back to the registries themselves", d.name)
	path := filepath.Join(o.Root, filepath.Dir(d.file), "config.yaml.d", "50-dockchain.yaml")
	return p.edit(path, overrideEditor{"disable-default-registry-endpoint: true\n", validateYAML}, old)
}
