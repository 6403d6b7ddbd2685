package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/routedoc"
)

// apiPage is docs/http-api.md: every route, and the fields of what it reads and answers.
// Their meaning is that of the comments in the source.
func apiPage(t *testing.T) string {
	p := &typesPage{page: newPage(t, "http-api.md"), t: t, source: map[string]map[string]typeComments{}, told: map[reflect.Type]bool{}}
	text, err := os.ReadFile("testdata/http-api.md")
	if err != nil {
		t.Fatal(err)
	}
	var codes [][]string
	for _, c := range routedoc.ErrorCodes() {
		codes = append(codes, []string{code(c.Code), fmt.Sprintf("%d %s", c.Status, http.StatusText(c.Status)), p.marked(c.Means)})
	}
	p.add(string(text))
	p.table([]string{"Code", "HTTP status", "Meaning"}, codes)
	p.kind(reflect.TypeFor[api.Progress]())
	p.describeNext()
	for _, g := range routedoc.Routes() {
		p.add("## " + g.Name)
		var rows [][]string
		for _, r := range g.Routes {
			rows = append(rows, p.route(r))
		}
		p.table([]string{"Route", "Description", "Request", "Response"}, rows)
		p.describeNext()
	}
	return p.text()
}

// typesPage writes tables of the types that its routes name.
type typesPage struct {
	*page
	t      *testing.T
	source map[string]map[string]typeComments // by package and type
	told   map[reflect.Type]bool
	next   []reflect.Type // to be described
}

type typeComments struct {
	doc    string
	fields map[string]string
}

func (p *typesPage) route(r routedoc.Route) []string {
	var takes []string
	for _, q := range strings.Fields(r.Query) {
		takes = append(takes, code(q))
	}
	if r.Body != nil {
		takes = append(takes, p.body(reflect.TypeOf(r.Body)))
	}
	answers := r.Plain
	switch {
	case r.Answer != nil:
		answers = p.body(reflect.TypeOf(r.Answer))
	case answers == "":
		answers = "204"
	}
	if r.Or != nil {
		answers += " or " + p.body(reflect.TypeOf(r.Or))
	}
	if r.Stream {
		answers = "stream of " + answers
	}
	does := regexp.MustCompile(`\[(\w+)\]`).ReplaceAllStringFunc(r.Does, func(s string) string {
		return s + "(" + anchor(s) + ")"
	})
	return []string{code(r.Pattern), does, strings.Join(takes, "<br>"), answers}
}

// body names a type, or shows it where it has no name for others.
func (p *typesPage) body(typ reflect.Type) string {
	if !isBody(typ) {
		return p.kind(typ)
	}
	return p.fields(typ)
}

// fields shows a type by its fields.
func (p *typesPage) fields(typ reflect.Type) string {
	var fields []string
	for f := range typ.Fields() {
		name, optional := jsonName(f)
		kind := p.kind(f.Type)
		if optional {
			kind += "?"
		}
		fields = append(fields, code(name)+": "+kind)
	}
	return "{" + strings.Join(fields, ", ") + "}"
}

// isPlain tells a type that needs no table: a few fields that say it all.
func (p *typesPage) isPlain(typ reflect.Type) bool {
	comments := p.commentsOf(typ)
	for f := range typ.Fields() {
		kind := f.Type.Kind()
		if f.Anonymous || comments.fields[f.Name] != "" || kind == reflect.Struct || kind == reflect.Slice || kind == reflect.Map {
			return false
		}
	}
	return typ.NumField() <= 4
}

// kind is what JSON has for a type.
func (p *typesPage) kind(typ reflect.Type) string {
	switch typ {
	case reflect.TypeFor[time.Time]():
		return "time"
	case reflect.TypeFor[time.Duration]():
		return "nanoseconds"
	case reflect.TypeFor[json.RawMessage]():
		return "any JSON"
	}
	switch typ.Kind() {
	case reflect.Pointer:
		return p.kind(typ.Elem())
	case reflect.String:
		return "text"
	case reflect.Bool:
		return "true or false"
	case reflect.Slice, reflect.Array:
		return "list of " + p.kind(typ.Elem())
	case reflect.Map:
		return "object of " + p.kind(typ.Elem())
	case reflect.Struct:
		if p.isPlain(typ) {
			return p.fields(typ)
		}
		if !p.told[typ] {
			p.told[typ] = true
			p.next = append(p.next, typ)
		}
		name := typ.Name()
		return "[" + name + "](" + anchor(name) + ")"
	}
	return "number"
}

// describeNext describes the types that were named, and those that they name.
func (p *typesPage) describeNext() {
	for len(p.next) > 0 {
		typ := p.next[0]
		p.next = p.next[1:]
		p.describe(typ)
	}
}

// describe writes the fields of a type. Those that need no words share a row.
func (p *typesPage) describe(typ reflect.Type) {
	comments := p.commentsOf(typ)
	p.add("### "+typ.Name(), p.marked(capital(withJSONNames(typ, inJSON(comments.doc, typ.Name())))))
	p.table([]string{"Field", "Value", "Meaning"}, p.rows(typ, nil))
}

func (p *typesPage) rows(typ reflect.Type, rows [][]string) [][]string {
	comments := p.commentsOf(typ)
	for f := range typ.Fields() {
		name, optional := jsonName(f)
		if name == "-" || !f.IsExported() {
			continue
		}
		if f.Anonymous && f.Tag.Get("json") == "" {
			if f.Type.NumField() <= 4 {
				rows = p.rows(f.Type, rows)
			} else {
				rows = append(rows, []string{"and the fields of", p.kind(f.Type), ""})
			}
			continue
		}
		kind := p.kind(f.Type)
		if optional {
			kind += "?"
		}
		meaning := p.meaning(typ, f.Name, comments.fields[f.Name])
		if last := len(rows) - 1; last >= 0 && meaning == "" && rows[last][1] == kind && rows[last][2] == "" {
			rows[last][0] += ", " + code(name)
			continue
		}
		rows = append(rows, []string{code(name), kind, strings.ReplaceAll(meaning, "|", `\|`)})
	}
	return rows
}

func jsonName(f reflect.StructField) (name string, optional bool) {
	name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
	if name == "" {
		name = f.Name
	}
	return name, strings.HasPrefix(options, "omit")
}

// meanings are those of fields whose comments speak of what only the source has.
func meanings() map[string]string {
	return map[string]string{
		"StatsPage.Next":       "`last` value for the next page, if there is one",
		"KeptEventsPage.Next":  "`after` value for the next page, if there is one",
		"PolicyWitness.Answer": "`" + api.AnswerCosigned + "`, `" + api.AnswerRefused + "` or `" + api.AnswerNone + "`; omitted if the witness was not contacted",
		"KeyChange.Holders":    "the other holders' public keys, from the NAME.pub files of dockchain author key",
		"LedgerProof.Proof":    "the proof, as input for dockchain ledger verify",
	}
}

// meaning is the comment of a field, with the names that JSON has.
func (p *typesPage) meaning(typ reflect.Type, field, comment string) string {
	if better := meanings()[typ.Name()+"."+field]; better != "" {
		return p.marked(better)
	}
	comment = inJSON(comment, field)
	if strings.Count(comment, ". ") == 0 {
		comment = strings.TrimRight(comment, ".,")
	}
	return p.marked(withJSONNames(typ, comment))
}

func withJSONNames(typ reflect.Type, comment string) string {
	for f := range typ.Fields() {
		if json, _ := jsonName(f); json != "-" && f.IsExported() && !f.Anonymous {
			comment = regexp.MustCompile(`(^|[^\w."`+"`"+`-])`+f.Name+`\b`).ReplaceAllString(comment, "${1}`"+json+"`")
		}
	}
	return comment
}

func capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// inJSON is a comment of the source on one line, without the name before it and without
// the nil that Go has where JSON has nothing.
func inJSON(comment, name string) string {
	comment = strings.Join(strings.Fields(comment), " ")
	comment = regexp.MustCompile(`^(A )?`+name+` ((is|are) )?`).ReplaceAllString(comment, "")
	comment = regexp.MustCompile(`\bnil\b`).ReplaceAllString(comment, "left out")
	comment = regexp.MustCompile(`\bNil\b`).ReplaceAllString(comment, "Left out")
	return regexp.MustCompile(`\[([A-Z]\w+)\]`).ReplaceAllStringFunc(comment, func(s string) string { return s + "(" + anchor(s) + ")" })
}

// commentsOf reads those of a type in the source of this module.
func (p *typesPage) commentsOf(typ reflect.Type) typeComments {
	pkg := typ.PkgPath()
	if p.source[pkg] == nil {
		_, dir, _ := strings.Cut(pkg, "github.com/dockchains/dockchain/")
		p.source[pkg] = map[string]typeComments{}
		p.eachType(filepath.Join("..", "..", filepath.FromSlash(dir)), func(s *ast.TypeSpec, doc string) {
			st, ok := s.Type.(*ast.StructType)
			if !ok {
				return
			}
			c := typeComments{doc: doc, fields: map[string]string{}}
			for _, f := range st.Fields.List {
				for _, name := range f.Names {
					c.fields[name.Name] = f.Doc.Text() + f.Comment.Text()
				}
			}
			p.source[pkg][s.Name.Name] = c
		})
	}
	c, ok := p.source[pkg][typ.Name()]
	if !ok || c.doc == "" {
		p.t.Errorf("%s.%s has no comment", pkg, typ.Name())
	}
	return c
}

func (p *typesPage) eachType(dir string, do func(s *ast.TypeSpec, doc string)) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(files) == 0 {
		p.t.Fatalf("no source in %s: %v", dir, err)
	}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			p.t.Fatal(err)
		}
		for _, d := range f.Decls {
			g, ok := d.(*ast.GenDecl)
			if !ok || g.Tok != token.TYPE {
				continue
			}
			for _, s := range g.Specs {
				s := s.(*ast.TypeSpec)
				doc, _, _ := strings.Cut(g.Doc.Text()+s.Doc.Text(), "\nSee [Client.") // the rest is only for Go programs
				do(s, doc)
			}
		}
	}
}

// isBody reports whether typ only wraps the body of one request or response, and so needs no name in the manual.
func isBody(typ reflect.Type) bool { return typ.Name() == "" || strings.HasSuffix(typ.Name(), "Body") }
