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
)

// apiPage is docs/http-api.md: every route, and the fields of what it reads and answers.
// Their meaning is that of the comments in the source.
func apiPage(t *testing.T) string {
	p := &typesPage{page: newPage(t, "http-api.md"), t: t, source: map[string]map[string]typeComments{}, told: map[reflect.Type]bool{}}
	text, err := os.ReadFile("testdata/http-api.md")
	if err != nil {
		t.Fatal(err)
	}
	p.add(string(text))
	p.table([]string{"Code", "HTTP status", "Meaning"}, p.errorRows())
	p.kind(reflect.TypeFor[api.Progress]())
	p.describeNext()
	p.routeSections()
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

// errorRows returns the table of error codes.
func (p *typesPage) errorRows() [][]string {
	row := func(name string, status int, means string) []string {
		return []string{code(name), fmt.Sprintf("%d %s", status, http.StatusText(status)), p.marked(means)}
	}
	rows := [][]string{row(api.CodeInternal, http.StatusInternalServerError, "any other error; see the message")}
	seen := map[string]bool{"": true, api.CodeInternal: true}
	for _, problem := range api.Problems() {
		if !seen[problem.Code] {
			rows = append(rows, row(problem.Code, problem.Status, problem.Err.Error()))
		}
		seen[problem.Code] = true
	}
	return rows
}

// routeSections writes a section for each block of node/api/routes.go. The first line of a block's comment is the
// heading.
func (p *typesPage) routeSections() {
	f, err := parser.ParseFile(token.NewFileSet(), "../../node/api/routes.go", nil, parser.ParseComments)
	if err != nil {
		p.t.Fatal(err)
	}
	count := 0
	for _, d := range f.Decls {
		block, ok := d.(*ast.GenDecl)
		if !ok || block.Tok != token.VAR {
			continue
		}
		p.add("## " + block.Doc.Text())
		var rows [][]string
		for _, s := range block.Specs {
			rows = append(rows, p.route(s.(*ast.ValueSpec)))
		}
		count += len(rows)
		p.table([]string{"Route", "Description", "Request", "Response"}, rows)
		p.describeNext()
	}
	if count != len(api.Endpoints) {
		p.t.Errorf("routes.go declares %d routes, but there are %d different patterns", count, len(api.Endpoints))
	}
}

// route returns the row for the declaration of a route.
func (p *typesPage) route(s *ast.ValueSpec) []string {
	name := s.Names[0].Name
	if s.Doc == nil {
		p.t.Fatalf("api.%s has no comment", name)
	}
	pattern := s.Values[0].(*ast.CallExpr).Args[0].(*ast.BasicLit).Value
	r := api.Endpoints[strings.Trim(pattern, `"`)]
	takes := p.request(r)
	answers := r.Answer
	if r.Result == reflect.TypeFor[api.None]() {
		answers = "204"
	} else if r.Result != nil {
		answers = p.body(r.Result)
	}
	if r.Pattern == api.RouteRepositoryStats.Pattern { // the only route whose whole answer has a second type
		answers += " or " + p.body(reflect.TypeFor[api.DRECStats]())
	}
	if r.IsStream {
		answers = "stream of " + answers
	}
	return []string{code(r.Pattern), capital(inJSON(s.Doc.Text(), name)), strings.Join(takes, "<br>"), answers}
}

// request lists the examples of a route's query parameters, and its body.
func (p *typesPage) request(r api.Endpoint) (takes []string) {
	hasParams := false
	for _, f := range reflect.VisibleFields(r.Request) {
		hasParams = hasParams || f.Tag.Get("path") != "" || f.Tag.Get("query") != ""
		if example, _, _ := strings.Cut(f.Tag.Get("query"), ","); strings.Contains(example, "=") {
			takes = append(takes, code(example))
		}
	}
	if body, ok := r.Request.FieldByName("Body"); ok && hasParams {
		takes = append(takes, p.body(body.Type))
	} else if !hasParams && r.Request != reflect.TypeFor[api.None]() {
		takes = append(takes, p.body(r.Request))
	}
	return takes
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
