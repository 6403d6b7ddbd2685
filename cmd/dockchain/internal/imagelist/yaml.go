package imagelist

import (
	_ "crypto/sha256" // for digests in names
	_ "crypto/sha512"
	"errors"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/distribution/reference"
	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/typed"
)

const templateHint = "this looks like a template; render it first, for example with helm template"

var (
	documentStart = lazyregexp.New(`(?m)^---(\s|$)`)
	unsupported   = lazyregexp.New(`(?m)^(%YAML .*|\x{FEFF}|[ \t]+$)`)
	syntaxError   = lazyregexp.New(`(?s)^(?:yaml: )?(?:line (\d+): )?(.*)`)
	jsonStart     = lazyregexp.New(`^\s*\{\s*["“”„‟]`)
	unknownAnchor = lazyregexp.New(`unknown anchor '(.*)'`)
)

// documents yields the YAML documents of text. It parses each by itself, so that a syntax error hides no others.
func (f *file) documents(text string) iter.Seq[*yaml.Node] {
	text = unsupported().ReplaceAllString(text, "") // the library rejects version 1.2, later BOMs and lines of tabs
	return func(yield func(*yaml.Node) bool) {
		start, linesBefore := 0, 0
		for _, next := range append(documentStart().FindAllStringIndex(text, -1), []int{len(text)}) {
			part := text[start:next[0]]
			for dec := yaml.NewDecoder(strings.NewReader(part)); ; {
				var doc yaml.Node
				if err := dec.Decode(&doc); err != nil {
					if !errors.Is(err, io.EOF) {
						f.syntaxProblem(part, linesBefore, err)
					}
					break
				}
				shiftLines(&doc, linesBefore)
				f.reportCurlyKeys(&doc)
				if len(doc.Content) > 0 && !isNull(doc.Content[0]) && !yield(doc.Content[0]) {
					return
				}
			}
			start, linesBefore = next[0], linesBefore+strings.Count(part, "\n")
		}
	}
}

func (f *file) syntaxProblem(part string, linesBefore int, err error) {
	if linesBefore == 0 && jsonStart().MatchString(part) {
		if err := typed.CheckJSON([]byte(part)); err != nil {
			f.problem(0, "invalid JSON: %v", err) // YAML's parser blames a later line for a missing quote
			return
		}
	}
	m := syntaxError().FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(m[1]) // the library leaves out line 1, and the lines of unknown anchors
	why := m[2]
	if anchor := unknownAnchor().FindStringSubmatch(why); anchor != nil {
		before, _, _ := strings.Cut(part, "*"+anchor[1])
		line = 1 + strings.Count(before, "\n")
	} else if strings.Contains(part, "{{") {
		why += "; " + templateHint
	} else if strings.Contains(part, "\n\t") {
		why += "; indent with spaces, not tabs"
	}
	f.problem(linesBefore+max(line, 1), "invalid YAML: %s", why)
}

// reportCurlyKeys reports the keys below n that are in curly quotes. They are valid YAML, but would hide an image.
func (f *file) reportCurlyKeys(n *yaml.Node) {
	for i, child := range n.Content {
		isPlainKey := n.Kind == yaml.MappingNode && i%2 == 0 && child.Style == 0
		if isPlainKey && strings.ContainsAny(child.Value, typed.CurlyQuotes) {
			f.problem(child.Line, `%.100s has a curly quote; use straight ones (")`, child.Value)
		}
		f.reportCurlyKeys(child)
	}
}

func shiftLines(n *yaml.Node, by int) {
	n.Line += by
	for _, child := range n.Content {
		shiftLines(child, by)
	}
}

// document adds the images of a document of any format.
func (f *file) document(doc *yaml.Node) {
	switch {
	case doc.Kind == yaml.SequenceNode:
		for _, item := range doc.Content {
			if item.Kind == yaml.ScalarNode {
				f.listLine(item.Line, scalar(item))
			} else if item.Kind != yaml.AliasNode { // which only repeats an item
				f.document(item)
			}
		}
	case get(doc, "kind") != nil:
		f.kubernetes(doc, map[*yaml.Node]bool{})
	case get(doc, "services") != nil || get(doc, "include") != nil:
		f.addToProject(doc)
	case get(doc, "Pulled") != nil: // helm prints this before a chart from a registry
	case doc.Kind == yaml.MappingNode && !slices.ContainsFunc(fields(doc), isUnknownToCompose):
	default:
		f.problem(doc.Line, `this is neither a compose file with "services", nor a Kubernetes object with "kind"`)
	}
}

// image returns the image that the value n names, or records a problem.
func (f *file) image(n *yaml.Node) (_ Image, ok bool) {
	if strings.Contains(n.Value, "{{") || (n.Kind == yaml.MappingNode && len(n.Content) > 0 &&
		n.Content[0].Kind == yaml.MappingNode) {
		f.problem(n.Line, templateHint)
		return Image{}, false
	}
	name, ok := f.value(n)
	if !ok {
		return Image{}, false
	}
	if name == "" {
		f.problem(n.Line, "the image's name is empty")
		return Image{}, false
	}
	ref, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		f.problem(n.Line, "%.200q is not an image: %v", name, err)
		return Image{}, false
	}
	_, hasDigest := ref.(reference.Digested)
	host, _, _ := strings.Cut(name, "/")
	hasHost := host == reference.Domain(ref) || host == "index.docker.io"
	img := Image{Position: Position{f.path, n.Line}, Name: reference.TagNameOnly(ref).String()}
	img.IsQualified = hasDigest || (hasHost && host != "localhost") // podman calls its own builds localhost/NAME
	return img, true
}

// value returns the text of n with its variables expanded, or records a problem. A missing value is "".
func (f *file) value(n *yaml.Node) (_ string, ok bool) {
	if n != nil && n.Kind != yaml.ScalarNode {
		f.problem(n.Line, "expected text, not a list or mapping")
		return "", false
	}
	text, err := f.vars.expand(scalar(n))
	if err != nil {
		f.problem(n.Line, "%.100s: %v", n.Value, err)
	}
	return strings.TrimSpace(text), err == nil
}

// A field is an entry of a mapping. Its value is never an alias.
type field struct{ key, value *yaml.Node }

// fields returns the entries of the mapping n, followed by those that its merge keys add. A key that is written twice
// appears twice.
func fields(n *yaml.Node) (all []field) {
	owner, seen := map[string]*yaml.Node{}, map[*yaml.Node]bool{}
	var add func(*yaml.Node)
	add = func(n *yaml.Node) {
		if n == nil || n.Kind != yaml.MappingNode || seen[n] {
			return
		}
		seen[n] = true
		var merged []*yaml.Node
		for pair := range slices.Chunk(n.Content, 2) {
			key, value := unalias(pair[0]), unalias(pair[1])
			if key.Value == "<<" {
				merged = append(merged, items(value)...)
			} else if by := owner[key.Value]; by == nil || by == n {
				owner[key.Value] = n
				all = append(all, field{key, value})
			}
		}
		for _, m := range merged {
			add(m)
		}
	}
	add(n)
	return all
}

// get returns the last value of key in the mapping n, or nil.
func get(n *yaml.Node, key string) *yaml.Node {
	for _, f := range slices.Backward(fields(n)) {
		if f.key.Value == key {
			return f.value
		}
	}
	return nil
}

// items returns the elements of a sequence. Any other value counts as a sequence of one.
func items(n *yaml.Node) (all []*yaml.Node) {
	if isNull(n) {
		return nil
	}
	if n.Kind != yaml.SequenceNode {
		return []*yaml.Node{n}
	}
	for _, item := range n.Content {
		all = append(all, unalias(item))
	}
	return all
}

func unalias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n == nil || n.Tag == "!!null" || n.Tag == "!reset" }

func scalar(n *yaml.Node) string {
	if isNull(n) {
		return ""
	}
	return n.Value
}
