package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// registriesYAML edits the registries.yaml from which k3s and rke2 generate hosts.toml on every start. It makes the
// node the first endpoint of each registry in hosts:
//
//	mirrors:
//	  "quay.io":
//	    endpoint:
//	      - "http://127.0.0.1:5000"
//
// containerd tries the upstream registry after the mirrors.
type registriesYAML struct {
	url   string
	hosts []string
	// skipped collects the registries whose existing settings prevent adding the node.
	skipped *[]string
}

type mirrorYAML struct {
	Endpoint []string          `yaml:"endpoint"`
	Rewrite  map[string]string `yaml:"rewrite"`
}

func (r registriesYAML) add(text []byte) ([]byte, error) {
	var doc struct {
		Mirrors map[string]mirrorYAML `yaml:"mirrors"`
	}
	var root yaml.Node
	want := map[string]any{}
	for _, into := range []any{&doc, &root, &want} {
		if err := decodeYAML(text, into); err != nil {
			return nil, err
		}
	}
	y := yamlPatch{text: text, url: r.url}
	mirrors := y.mirrors(&root)
	all, set := doc.Mirrors["*"]
	var entries strings.Builder
	for _, h := range r.hosts {
		m, ok := doc.Mirrors[h]
		switch {
		case slices.Contains(m.Endpoint, r.url):
		case len(m.Rewrite) > 0, !ok && set && len(all.Rewrite) > 0, ok && !y.prependEndpoint(mirrors, h):
			*r.skipped = append(*r.skipped, h)
		case ok:
			want = withValue(want, endpoints(r.url, m), "mirrors", h, "endpoint")
		default: // a new entry shadows "*", so copy its endpoints
			want = withValue(want, endpoints(r.url, all), "mirrors", h, "endpoint")
			fmt.Fprintf(&entries, "%s%q:\n%[1]s  endpoint:\n", y.indent, h)
			for _, e := range endpoints(r.url, all) {
				fmt.Fprintf(&entries, "%s    - %q\n", y.indent, e)
			}
		}
	}
	if entries.Len() > 0 {
		if !y.open {
			return nil, fmt.Errorf("%w: mirrors is not written one entry a line: add the endpoint %q to it by hand", ErrUnreadable, r.url)
		}
		y.insert(y.at, entries.String())
	}
	after := y.bytes()
	is := map[string]any{}
	if err := decodeYAML(after, &is); err != nil || !reflect.DeepEqual(is, want) {
		return nil, fmt.Errorf("%w: cannot insert the endpoint %q: add it to mirrors by hand", ErrUnreadable, r.url)
	}
	return after, nil
}

func endpoints(url string, m mirrorYAML) []any {
	all := []any{url}
	for _, e := range m.Endpoint {
		all = append(all, e)
	}
	return all
}

func (registriesYAML) remove(text, before []byte) ([]byte, error) {
	return tomlBlock{}.remove(text, before)
}

// onlyMirrors is a registries.yaml with only an empty mirrors key. It counts as an empty file.
const onlyMirrors = "mirrors:"

func decodeYAML(text []byte, into any) error {
	if err := checkUTF8(text); err != nil { // YAML allows UTF-16, but the editor does not support it
		return err
	}
	if err := yaml.NewDecoder(bytes.NewReader(text)).Decode(into); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	return nil
}

// yamlLineBreaks are the line terminators that the YAML parser counts in its line numbers.
var yamlLineBreaks = []string{"\r\n", "\n", "\r", "\u0085", "\u2028", "\u2029"}

func splitYAMLLines(text []byte) []string {
	var out []string
	rest := string(text)
	for from := 0; from < len(rest); {
		i := slices.IndexFunc(yamlLineBreaks, func(b string) bool { return strings.HasPrefix(rest[from:], b) })
		if i < 0 {
			from++
			continue
		}
		from += len(yamlLineBreaks[i])
		out, rest, from = append(out, rest[:from]), rest[from:], 0
	}
	if rest != "" {
		out = append(out, rest)
	}
	return out
}

// yamlPatch collects lines to put into a YAML text.
type yamlPatch struct {
	text []byte
	url  string
	// at is the number of the line before which new entries of the "mirrors" mapping are inserted. The open field is
	// false if the YAML layout, such as flow style, allows no insertion. The head field holds the "mirrors:" line if
	// the file lacks one. Undo keeps that line if others have added entries below it.
	at           int
	head, indent string
	open         bool
	lines        map[int]string
}

// mirrors returns the value of the top-level mirrors key, or nil, and sets the insertion point for new entries.
func (y *yamlPatch) mirrors(root *yaml.Node) *yaml.Node {
	y.at, y.head, y.indent, y.open = len(splitYAMLLines(y.text))+1, onlyMirrors+"\n", "  ", true
	if len(root.Content) == 0 {
		return nil
	}
	top := root.Content[0]
	key, value := entryOf(top, "mirrors")
	switch {
	case key == nil:
		y.open = top.Kind == yaml.MappingNode && top.Style&yaml.FlowStyle == 0
	case value.Kind == yaml.MappingNode && value.Style&yaml.FlowStyle == 0:
		first := value.Content[0]
		y.at, y.head, y.indent = first.Line, "", strings.Repeat(" ", first.Column-1)
	case value.Tag == "!!null" && value.Value == "":
		y.at, y.head, y.indent = key.Line+1, "", strings.Repeat(" ", key.Column+1)
	default:
		y.open = false
	}
	return value
}

func entryOf(mapping *yaml.Node, name string) (key, value *yaml.Node) {
	if mapping == nil || mapping.Kind != yaml.MappingNode {
		return nil, nil
	}
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == name {
			return mapping.Content[i], mapping.Content[i+1]
		}
	}
	return nil, nil
}

// prependEndpoint makes the node the first endpoint of host. It returns false unless the endpoints are a block-style
// list.
func (y *yamlPatch) prependEndpoint(mirrors *yaml.Node, host string) bool {
	_, entry := entryOf(mirrors, host)
	_, list := entryOf(entry, "endpoint")
	if list == nil || list.Kind != yaml.SequenceNode || list.Style&yaml.FlowStyle != 0 {
		return false
	}
	line := splitYAMLLines(y.text)[list.Content[0].Line-1]
	dash := strings.Index(line, "-")
	if dash < 0 || strings.TrimSpace(line[:dash]) != "" {
		return false
	}
	y.insert(list.Content[0].Line, fmt.Sprintf("%s- %q\n", line[:dash], y.url))
	return true
}

func (y *yamlPatch) insert(line int, text string) {
	if y.lines == nil {
		y.lines = map[int]string{}
	}
	y.lines[line] += text
}

// newLine returns "\n" if offset at is not at the start of a line, and "" otherwise.
func (y *yamlPatch) newLine(at int) string {
	if at == 0 || y.text[at-1] == '\n' {
		return ""
	}
	return "\n"
}

func (y *yamlPatch) bytes() []byte {
	after := y.text
	lines := splitYAMLLines(y.text)
	for n := len(lines) + 1; n > 0; n-- {
		if text, ok := y.lines[n]; ok {
			at := len(strings.Join(lines[:n-1], ""))
			if n == y.at && y.head != "" {
				after = slices.Concat(after[:at], []byte(y.newLine(at)+y.head), after[at:])
				at = len(after)
			}
			after = insertBlock(after, at, text)
		}
	}
	return after
}
