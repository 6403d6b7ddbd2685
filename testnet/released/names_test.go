package released

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"
	"testing"
)

// Every exported name of a release still exists, and programs that use it still compile.
func TestReleasedNames(t *testing.T) {
	t.Parallel()
	promised, err := os.ReadFile("testdata/names.txt")
	if err != nil {
		t.Fatal(err)
	}
	now, err := LoadNames("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, why := range now.Broken(promised) {
		t.Error(why)
	}
}

// Every public package becomes a promise with the next release, so their list is closed.
func TestReleasedPackages(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile("testdata/packages.txt")
	if err != nil {
		t.Fatal(err)
	}
	allowed := strings.Fields(string(b))
	public, err := publicPackages("../..", "-tags=e2e,kubernetes")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range public {
		if name := strings.TrimPrefix(path, module+"/"); !slices.Contains(allowed, name) {
			t.Errorf("%s is a new public package; move it below an internal directory", name)
		}
	}
	for _, name := range allowed {
		if !slices.Contains(public, module+"/"+name) {
			t.Errorf("the released package %s is gone", name)
		}
	}
}

// example is what the packages a and b of a release exported.
var example = map[string]string{
	"a": `package a
		import "` + module + `/b"
		const Max = 3
		var Err error
		type Kind string
		type Store interface{ Get(key string) ([]byte, error) }
		type sealed interface{ hidden() }
		type Sealed interface{ sealed; Shown() int }
		type Base struct{ ID int }
		type base struct{ Name string }
		type Config struct {
			Base
			base
			Store Store ` + "`json:\"store,omitempty\"`" + `
			Kinds map[Kind]b.Size
			log   string
		}
		func (Config) Check() error { return nil }
		func (*Config) Close(why ...string) {}
		type List[T any] struct{ Items []T }
		func (l *List[T]) Add(item T) {}
		func New(c Config) (*Config, error) { return &c, nil }
		func Hidden() *base { return nil }
		func Map[K comparable, V any](m map[K]V) []V { return nil }
		type Size = b.Size`,
	"b": `package b
		type Size int64`,
}

// A program keeps the promises of a release exactly as long as others can use it as before.
func TestBroken(t *testing.T) {
	t.Parallel()
	promised := namesOf(t, example).Text()
	for name, tt := range map[string]struct {
		pkg, old, new string // what changes in a package
		moved         string // the package internal/inner
		breaks        string // what is said to be broken; "" where all is kept
	}{
		"nothing":               {pkg: "a"},
		"a field more":          {pkg: "a", old: "log   string", new: "log string; More int"},
		"a method more":         {pkg: "a", old: "func (Config) Check()", new: "func (Config) More() {}\nfunc (Config) Check()"},
		"another order":         {pkg: "a", old: "const Max = 3\n\t\tvar Err error", new: "var Err error\nconst Max = 3"},
		"a parameter renamed":   {pkg: "a", old: "Add(item T)", new: "Add(T)"},
		"a method for values":   {pkg: "a", old: "(*Config) Close", new: "(Config) Close"},
		"an own field":          {pkg: "a", old: "log   string", new: "Name string"},
		"a hidden type differs": {pkg: "a", old: "Hidden() *base", new: "Hidden() *Base", breaks: "a.Hidden#1.Name field is gone"},
		"a type moved":          {pkg: "a", old: "type Base struct{ ID int }", new: "type Base = inner.Base", moved: "type Base struct{ ID int }"},
		"a type moved, renamed": {pkg: "a", old: "type Base struct{ ID int }", new: "type Another = inner.Thing; type Base = inner.Thing", moved: "type Thing struct{ ID int }"},
		"an interface moved":    {pkg: "a", old: "type Store interface{ Get(key string) ([]byte, error) }", new: "type Store = inner.Store", moved: "type Store interface{ Get(key string) ([]byte, error) }"},
		"a moved type has less": {pkg: "a", old: "type Base struct{ ID int }", new: "type Base = inner.Base", moved: "type Base struct{ Name int }", breaks: "a.Base.ID field is gone"},
		"a moved type differs":  {pkg: "a", old: "type Store interface{ Get(key string) ([]byte, error) }", new: "type Store = inner.Store", moved: "type Store interface{ Get(key string) (string, error) }", breaks: "a.Store type is now"},
		"a function gone":       {pkg: "a", old: "func New(", new: "func renew(", breaks: "a.New func is gone"},
		"a parameter more":      {pkg: "a", old: "func New(c Config)", new: "func New(c Config, n int)", breaks: "a.New func is now func(c a.Config, n int) (*a.Config, error), and was released as func(c a.Config) (*a.Config, error)"},
		"a variable differs":    {pkg: "a", old: "var Err error", new: "var Err string", breaks: "a.Err"},
		"another value":         {pkg: "a", old: "Max = 3", new: "Max = 4", breaks: "a.Max const is now int = 4, and was released as int = 3"},
		"a constant of a type":  {pkg: "a", old: "Max = 3", new: "Max int8 = 3", breaks: "a.Max"},
		"a field gone":          {pkg: "a", old: "Store Store", new: "store Store", breaks: "a.Config.Store field is gone"},
		"a field differs":       {pkg: "a", old: "map[Kind]b.Size", new: "map[string]b.Size", breaks: "a.Config.Kinds"},
		"another name in JSON":  {pkg: "a", old: "store,omitempty", new: "store", breaks: "a.Config.Store"},
		"no base any more":      {pkg: "a", old: "Base\n", new: "Base Base\n", breaks: "a.Config.ID promoted is gone"},
		"not in literals":       {pkg: "a", old: "Kinds map[Kind]b.Size", new: "Kind", breaks: "a.Config.Kinds"},
		"a method gone":         {pkg: "a", old: "Check()", new: "check()", breaks: "a.Config.Check valuemethod is gone"},
		"a method of pointers":  {pkg: "a", old: "func (Config) Check()", new: "func (*Config) Check()", breaks: "a.Config.Check valuemethod is gone"},
		"a method differs":      {pkg: "a", old: "why ...string", new: "why []string", breaks: "a.Config.Close"},
		"more to implement":     {pkg: "a", old: "interface{ Get", new: "interface{ Put(); Get", breaks: "a.Store"},
		"less to ask":           {pkg: "a", old: "Shown() int", new: "Shown() string", breaks: "a.Sealed.Shown"},
		"not comparable":        {pkg: "a", old: "type Base struct{ ID int }", new: "type Base struct{ ID int; all []int }", breaks: "a.Base comparablestruct is gone"},
		"another kind":          {pkg: "a", old: "type Kind string", new: "type Kind int", breaks: "a.Kind"},
		"a generic type":        {pkg: "a", old: "Items []T", new: "Items map[int]T", breaks: "a.List.Items"},
		"a generic function":    {pkg: "a", old: "[K comparable, V any]", new: "[V any, K comparable]", breaks: "a.Map"},
		"an alias differs":      {pkg: "a", old: "type Size = b.Size", new: "type Size int64", breaks: "a.Size alias"},
		"elsewhere":             {pkg: "b", old: "int64", new: "int32", breaks: "b.Size"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			now := map[string]string{"a": example["a"], "b": example["b"], "internal/inner": "package inner\n" + tt.moved}
			if !strings.Contains(now[tt.pkg], tt.old) {
				t.Fatalf("there is no %q", tt.old)
			}
			now[tt.pkg] = strings.Replace(now[tt.pkg], tt.old, tt.new, 1)
			if tt.moved != "" {
				now[tt.pkg] = strings.Replace(now[tt.pkg], "import ", `import "`+module+`/internal/inner"; import `, 1)
			}
			broken := strings.Join(namesOf(t, now).Broken(promised), "\n")
			if tt.breaks == "" && broken != "" {
				t.Errorf("all is kept, and said to be broken is:\n%s", broken)
			}
			if !strings.Contains(broken, tt.breaks) {
				t.Errorf("said to be broken is:\n%s\nwant %s", broken, tt.breaks)
			}
		})
	}
}

// A release after a type has moved knows it by its public name, and it may move once more.
func TestBrokenAfterAMove(t *testing.T) {
	t.Parallel()
	promised := namesOf(t, map[string]string{
		"a":              `package a; import "` + module + `/internal/inner"; type Item = inner.Thing; func New() []*inner.Thing { return nil }`,
		"internal/inner": "package inner; type Thing struct { Next *Thing; Name string }",
	}).Text()
	now := map[string]string{
		"a":              `package a; import "` + module + `/internal/other"; type Item = other.One; func New() []*Item { return nil }`,
		"internal/other": "package other; type One struct { Next *One; Name string }",
	}
	if broken := namesOf(t, now).Broken(promised); broken != nil {
		t.Errorf("%q in\n%s", broken, promised)
	}
	now["internal/other"] = "package other; type One struct { Next *One }"
	if broken := namesOf(t, now).Broken(promised); len(broken) != 1 || broken[0] != "a.Item.Name field is gone" {
		t.Errorf("a field is gone, and said to be broken is %q", broken)
	}
}

// sources are packages of this module that import each other.
type sources struct {
	texts map[string]string
	done  map[string]*types.Package
}

func (s sources) Import(path string) (*types.Package, error) {
	if p := s.done[path]; p != nil {
		return p, nil
	}
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, path, s.texts[strings.TrimPrefix(path, module+"/")], 0)
	if err != nil {
		return nil, err
	}
	p, err := (&types.Config{Importer: s}).Check(path, fset, []*ast.File{f}, nil)
	s.done[path] = p
	return p, err
}

func namesOf(t *testing.T, texts map[string]string) *Names {
	t.Helper()
	var paths []string
	for name := range texts {
		if !isInternal(name) {
			paths = append(paths, module+"/"+name)
		}
	}
	n, err := newNames(paths, sources{texts, map[string]*types.Package{}})
	if err != nil {
		t.Fatal(err)
	}
	return n
}
