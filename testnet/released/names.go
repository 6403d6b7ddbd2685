package released

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/testenv"
)

const module = "github.com/dockchains/dockchain"

// Names are the exported names of a program, with their types. A type is known by the name
// that other modules use, so it may move to an internal package and stay as an alias. A type
// without such a name is known by its place in the type of a public name: Open#2 is the second
// defined type in the signature of Open.
type Names struct {
	imports types.Importer
	public  map[*types.TypeName]string // the name under which the API listing shows each type
	routes  map[string]*types.TypeName // types without a public name, by reference such as Open#2
	of      map[string]promise         // the API, keyed by name and kind: "node/api.Status.Peers field"
	reader  *types.Package             // scope in which recorded type expressions are evaluated
}

// A promise holds what must not change about an exported name after a release: its type, and details such as a
// constant's value. In the API listing names.txt, it follows the name and its kind.
type promise struct {
	typ     types.Type // type of the exported name; nil if none is recorded
	more    string     // other details, such as a constant's value or a field's tag
	implied bool       // left out of the API listing, because other lines imply it
}

// LoadNames reads the exported names of the module in dir from the compiler's export data.
func LoadNames(dir string) (*Names, error) {
	ours, err := publicPackages(dir)
	if err != nil {
		return nil, err
	}
	flags := append(testenv.BuildFlags(), "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}")
	compiled, err := list(dir, append(flags, ours...)...)
	if err != nil {
		return nil, err
	}
	exports := map[string]string{}
	for _, line := range compiled {
		path, file, _ := strings.Cut(line, " ")
		exports[path] = file
	}
	return newNames(ours, importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }))
}

// publicPackages returns the paths of the packages in dir that other modules can import, except this one. The flags
// are for go list.
func publicPackages(dir string, flags ...string) ([]string, error) {
	const format = `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`
	libraries, err := list(dir, append(flags, "-find", "-f", format, "./...")...)
	return slices.DeleteFunc(libraries, func(path string) bool {
		return isInternal(path) || path == module+"/testnet/released"
	}), err
}

// list runs go list in dir and returns the lines of its output.
func list(dir string, args ...string) ([]string, error) {
	cmd := exec.Command("go", append([]string{"list"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("listing packages: %w", err)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n"), nil
}

func newNames(paths []string, imports types.Importer) (*Names, error) {
	n := &Names{
		imports: imports,
		public:  map[*types.TypeName]string{},
		routes:  map[string]*types.TypeName{},
		of:      map[string]promise{},
		reader:  types.NewPackage("", ""),
	}
	var exported []types.Object
	for _, path := range paths {
		p, err := imports.Import(path)
		if err != nil {
			return nil, fmt.Errorf("reading the types of %s: %w", path, err)
		}
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				exported = append(exported, o)
			}
		}
	}
	for _, o := range exported {
		if t := named(o); t != nil && (t == o || isInternal(t.Pkg().Path()) && n.public[t] == "") {
			n.public[t] = nameOf(o)
		}
	}
	for _, o := range exported {
		n.add(nameOf(o), o)
	}
	n.addIndirect()
	return n, nil
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

func nameOf(o types.Object) string { return shortPath(o.Pkg()) + "." + o.Name() }

func shortPath(p *types.Package) string { return strings.TrimPrefix(p.Path(), module+"/") }

// named returns the defined type that the type name o refers to, following aliases. It returns nil if there is none.
func named(o types.Object) *types.TypeName {
	if _, ok := o.(*types.TypeName); !ok {
		return nil
	}
	t, ok := types.Unalias(o.Type()).(*types.Named)
	if !ok || t.Obj().Pkg() == nil {
		return nil
	}
	return t.Obj()
}

// Broken compares the current API with promised, an earlier output of Text, and returns a message for each
// incompatible change.
func (n *Names) Broken(promised []byte) []string {
	var broken []string
	for line := range strings.Lines(string(promised)) {
		was := promisedLine.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if was == nil {
			broken = append(broken, fmt.Sprintf("%q promises nothing", line))
			continue
		}
		key, typ, more := was[1], strings.TrimSpace(was[2]), was[3]
		if strings.HasPrefix(typ, "(") {
			typ = "func" + typ
		}
		now, ok := n.lookup(key)
		if !ok {
			now, ok = n.lookup(stronger.Replace(key))
		}
		if !ok {
			broken = append(broken, key+" is gone")
		} else if typ != "" && typ != unnamed && !n.is(now.typ, typ) || more != "" && more != now.more {
			broken = append(broken, fmt.Sprintf("%s is now %s%s, and was released as %s%s", key, n.text(now.typ), now.more, typ, more))
		}
	}
	return broken
}

var (
	promisedLine = regexp.MustCompile(`^(\S+ \w+)(.*?)( (?:=|json:).*)?$`)
	// stronger maps a kind to one that is backward compatible with it, such as a pointer method to a value method.
	stronger = strings.NewReplacer(" promoted", " field", " method", " valuemethod", " struct", " comparablestruct")
)

// Text returns the API listing, with one line for each exported name that gives its kind and type:
//
//	ledger.TypeRotate const string = "rotate"
//	node/api.Status struct
//	node/api.Status.Peers field int json:"peers"
//	node/api.Client.Close method() error
//	node/api.Contents.Layers field []node/api.Contents.Layers#1 json:"layers"
//	node/api.Contents.Layers#1.Size field int64 json:"size"
func (n *Names) Text() []byte {
	var b []byte
	for _, key := range slices.Sorted(maps.Keys(n.of)) {
		p := n.of[key]
		if p.implied {
			continue
		}
		line := key
		if p.typ != nil {
			text := n.text(p.typ)
			if name, _, _ := strings.Cut(key, " "); slices.Contains(existenceOnly, name) || !n.is(p.typ, text) {
				text = unnamed
			}
			line += " " + text
		}
		b = append(b, twice.ReplaceAllString(line, "$1(")+p.more+"\n"...)
	}
	return b
}

// unnamed is the placeholder in names.txt for a type that is not covered by the compatibility promise.
const unnamed = "?"

var (
	twice        = regexp.MustCompile(`( func| method| valuemethod) func\(`)
	routePattern = regexp.MustCompile(`\w[\w./#-]*#\d+`)
	qualified    = regexp.MustCompile(routePattern.String() + `|\w[\w./-]*\.\w+`)
	resultVar    = regexp.MustCompile(`#rv\d+ `) // what the compiler calls a result without a name
	notName      = regexp.MustCompile(`\W`)
)

// text returns t as it is written in names.txt, the list of this module's exported API, or "" if t is nil. The
// notation is Go syntax, but avoids the names of internal types, because those may be renamed.
//
// An internal type is written as its exported alias, if it has one. Otherwise it is identified by where it appears.
// For example, given func Open(context.Context) *inner.File, the type inner.File is written Open#2, because it is the
// second named type in the signature of Open. A type that cannot be written in either way becomes "?".
func (n *Names) text(t types.Type) string {
	if t == nil {
		return ""
	}
	s := resultVar.ReplaceAllString(types.TypeString(t, shortPath), "")
	defined := definedTypes(t)
	return qualified.ReplaceAllStringFunc(s, func(name string) string {
		var o types.Object
		if i := slices.IndexFunc(defined, func(o *types.TypeName) bool { return o.Pkg() != nil && nameOf(o) == name }); i >= 0 {
			o = defined[i]
		} else if path, base := cutLast(name, "."); n.load(path) != nil {
			o = n.load(path).Scope().Lookup(base) // an alias
		}
		switch {
		case o == nil || nameable(o):
			return name
		case n.public[named(o)] != "":
			return n.public[named(o)]
		case named(o) != o:
			return n.text(types.Unalias(o.Type()))
		}
		return unnamed
	})
}

// is reports whether t is the type that text describes.
func (n *Names) is(t types.Type, text string) bool {
	expr := qualified.ReplaceAllStringFunc(text, n.declare)
	v, err := types.Eval(token.NewFileSet(), n.reader, token.NoPos, expr)
	return err == nil && v.IsType() && types.Identical(v.Type, t)
}

// declare turns a type name from the API listing into a Go expression that can be evaluated in the package n.reader,
// and adds the needed import or type there. The name is either package-qualified or a reference such as Open#2, which
// means the second named type in the signature of Open.
func (n *Names) declare(name string) string {
	scope := n.reader.Scope()
	if routePattern.MatchString(name) {
		id := fmt.Sprintf("_%x", name)
		if t := n.follow(name); t != nil {
			scope.Insert(types.NewTypeName(token.NoPos, n.reader, id, t.Type()))
		}
		return id
	}
	path, base := cutLast(name, ".")
	pkg := "_" + notName.ReplaceAllString(path, "_")
	if scope.Lookup(pkg) == nil {
		if p := n.load(path); p != nil {
			scope.Insert(types.NewPkgName(token.NoPos, n.reader, pkg, p))
		}
	}
	return pkg + "." + base
}

// load imports a package by its path within this module or its full path. It returns nil on failure.
func (n *Names) load(path string) *types.Package {
	if p, err := n.imports.Import(module + "/" + path); err == nil {
		return p
	}
	p, err := n.imports.Import(path)
	if err != nil {
		return nil
	}
	return p
}
