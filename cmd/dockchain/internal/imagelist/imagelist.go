// Package imagelist finds the images in a list, a compose file or Kubernetes manifests. It recognizes the format by
// the content, and does no I/O of its own.
//
// Names in a list stay as they are written, because they mean what they mean on the command line. Names in the other
// formats mean what they mean to Docker, so grafana/loki becomes docker.io/grafana/loki:latest.
package imagelist

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A Position is a line of a file. Line is 0 for the file as a whole.
type Position struct {
	File string
	Line int
}

func (p Position) String() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// An Image is one mention of an image.
type Image struct {
	Position
	Name     string
	Platform string // of a compose service, or ""
	Built    bool   // the file builds it, and pulls it from nowhere
	// NeverPulled means that its pull policy is "never". It may come from a registry all the same.
	NeverPulled bool
	// IsQualified means that the file names its registry or its digest.
	IsQualified bool
}

// IsLocal reports whether the file expects the image on the machine, without a pull.
func (img Image) IsLocal() bool { return img.Built || img.NeverPulled }

// A Message explains why a place in a file yields no image.
type Message struct {
	Position
	Text string
}

func (m Message) Error() string { return m.Position.String() + ": " + m.Text }

// A Result is the content of some files.
type Result struct {
	Images   []Image
	Problems []Message // places that need an image, but cannot be resolved
	Skipped  []Message // places that need none, such as a service that is only built
}

// Deps give access to what a file refers to.
type Deps struct {
	LookupEnv func(name string) (string, bool)
	ReadFile  func(path string) ([]byte, error) // for compose's .env, include and extends
}

// An Input is a file that the user has named. The files that it refers to are looked up relative to Path.
type Input struct {
	Path    string
	Content []byte
}

// Parse returns the images in inputs. Those of compose files come last, because later files override earlier ones.
func Parse(deps Deps, inputs ...Input) Result {
	p := &parser{deps: deps}
	for _, in := range inputs {
		f := &file{parser: p, path: in.Path, dir: filepath.Dir(in.Path), vars: processVariables(deps.LookupEnv)}
		switch text, err := typed.Decode(in.Content); {
		case err != nil:
			f.problem(0, "%v", err)
		case isYAML(text):
			for doc := range f.documents(text) {
				f.document(doc)
			}
		default:
			f.list(text)
		}
	}
	for _, project := range p.projects {
		p.compose(project)
	}
	p.addPossibleImages()
	return p.result
}

type parser struct {
	deps     Deps
	result   Result
	projects []project
	possible []project // the same files, merged also in doubt
	opened   int       // compose files that others refer to
}

// A file is one of the files that a parser reads.
type file struct {
	*parser
	path string
	dir  string // where its relative paths begin
	vars variables
}

func (f *file) problem(line int, format string, args ...any) {
	f.result.Problems = append(f.result.Problems, Message{Position{f.path, line}, fmt.Sprintf(format, args...)})
}

func (f *file) skip(line int, format string, args ...any) {
	f.result.Skipped = append(f.result.Skipped, Message{Position{f.path, line}, fmt.Sprintf(format, args...)})
}

var (
	comment   = lazyregexp.New(`(^|\s)#.*`)
	linkLabel = lazyregexp.New(`^[> ]*(\[[^]]*\])?`)
	knownKey  = lazyregexp.New(`(?m)^[ \t]*(kind|services):(\s|$)|"(kind|services)":`)
	yamlStart = lazyregexp.New(`^(---|%YAML|-(\s|$)|\{|\[(\s|["'{\]a-z]|$)|\S+\s*:(\s|$))`)
)

func withoutComment(line string) string {
	return strings.TrimSpace(comment().ReplaceAllString(line, ""))
}

// isYAML reports whether text begins as YAML or JSON, or has one of their formats' keys after some stray output.
func isYAML(text string) bool {
	for line := range strings.Lines(text) {
		if line = withoutComment(line); line != "" {
			return (yamlStart().MatchString(line) && !isLink(line)) || knownKey().MatchString(text)
		}
	}
	return false
}

// isLink reports whether line begins with a magnet link, which may be quoted or have a Markdown label.
func isLink(line string) bool {
	first, _, _ := strings.Cut(linkLabel().ReplaceAllString(line, ""), " ")
	return !strings.HasPrefix(first, "{") && strings.Contains(first, ":") && metainfo.IsMagnet(first)
}

func (f *file) list(text string) {
	for i, line := range strings.Split(text, "\n") {
		if line = withoutComment(line); line != "---" {
			f.listLine(i+1, line)
		}
	}
}

// listLine adds the images of one line. There may be several, as kubectl's jsonpath prints them. Each then needs a
// colon or a slash, so that "postgres 17" is not taken for two images.
func (f *file) listLine(line int, text string) {
	expanded, err := f.vars.expand(text)
	if err != nil {
		f.problem(line, "%.100s: %v", text, err)
		return
	}
	names := typed.List(expanded)
	if link := typed.Word(expanded); isLink(link) {
		names = []string{link} // it may contain commas
	}
	if len(names) > 1 && slices.ContainsFunc(names, func(s string) bool { return !strings.ContainsAny(s, ":/") }) {
		f.problem(line, "%.100q is not an image: write one NAME:TAG on each line", text)
		return
	}
	for _, name := range names {
		if name != "" {
			f.result.Images = append(f.result.Images, Image{Position: Position{f.path, line}, Name: name})
		}
	}
}
