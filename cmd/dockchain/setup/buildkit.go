package setup

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
)

// ErrBuildersAskOthers is returned for --strict with BuildKit, whose fallback to the upstream registry cannot be
// disabled. Nothing was changed.
var ErrBuildersAskOthers = errors.New("BuildKit always falls back to the registry itself, so it cannot be set up with --strict")

const buildkitFile = "buildkitd.toml"

// buildkitPath returns the path of buildkitd.toml, which can also be passed to "docker buildx create
// --buildkitd-config".
func buildkitPath(o Options) string {
	if o.User != nil {
		return filepath.Join(o.User.Config, "buildkit", buildkitFile)
	}
	return filepath.Join(o.Root, "etc", "buildkit", buildkitFile)
}

// planBuildkit adds to p a change that makes the node a mirror in buildkitd.toml. BuildKit ignores daemon.json and
// hosts.toml. old is the undo record of the previous setup.
func planBuildkit(p *Plan, o Options, old record) error {
	if o.Strict {
		return ErrBuildersAskOthers
	}
	if IsLocal(o.Registry) {
		p.note("a builder in a container cannot reach %s: run the node with --serve private, and set up with --node and an address of this machine", o.Registry)
	}
	path := buildkitPath(o)
	p.Next = "restart buildkitd; for docker buildx: docker buildx create --use --buildkitd-config " + path
	return p.edit(path, buildkitEditor{node: o.Registry, plainHTTP: strings.HasPrefix(o.url(o.Registry), "http://"), hosts: o.Hosts}, old)
}

// buildkitEditor edits buildkitd.toml to make the node the first mirror of each registry in hosts.
type buildkitEditor struct {
	node      string
	plainHTTP bool
	hosts     []string
}

func (b buildkitEditor) add(text []byte) ([]byte, error) {
	text = bytes.TrimPrefix(text, byteOrderMark)
	var err error
	for _, h := range b.hosts {
		doc, docErr := parseTOML(text)
		if docErr != nil {
			return nil, docErr
		}
		mirrors := stringList(lookup(doc, "registry", h, "mirrors"))
		if slices.Contains(mirrors, b.node) {
			continue
		}
		if text, err = setTOMLValue(text, append([]string{b.node}, mirrors...), "registry", h, "mirrors"); err != nil {
			return nil, err
		}
	}
	if !b.plainHTTP && !IsLocal(b.node) { // BuildKit's default on loopback is plain HTTP
		return text, nil
	}
	return setTOMLValue(text, b.plainHTTP, "registry", b.node, "http")
}

func (buildkitEditor) remove(text, before []byte) ([]byte, error) {
	return tomlBlock{}.remove(text, before)
}

// setTOMLValue sets the key at path in a TOML text, inside a marked dockchain block. An existing assignment is
// commented out.
func setTOMLValue(text []byte, value any, path ...string) ([]byte, error) {
	doc, err := parseTOML(text)
	if err != nil {
		return nil, err
	}
	o, err := tomlfile.ParseOutline(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if list, ok := value.([]string); ok {
		all := make([]any, len(list))
		for i, s := range list {
			all[i] = s
		}
		value = all
	}
	table, key := path[:len(path)-1], path[len(path)-1]
	line := formatSettings(map[string]any{key: value}, "", "", "")
	var after []byte
	if v, ok := o.Value(path); ok {
		after = replaceValue(o, v, line)
	} else {
		after = addToTable(o, table, line)
	}
	if is, err := parseTOML(after); err != nil || !reflect.DeepEqual(is, withValue(doc, value, path...)) {
		return nil, fmt.Errorf("%w: cannot insert %s: write it below %s by hand", ErrUnreadable,
			strings.TrimSpace(line), strings.TrimSpace(formatHeading(table)))
	}
	return after, nil
}
