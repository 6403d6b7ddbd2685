package rules_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Code that serves others opens blobs only through an access.Gate. Otherwise a digest would be a permission.
func TestBlobsComeThroughTheGate(t *testing.T) {
	t.Parallel()
	source := newSourceImporter(t)
	for _, files := range parseNodePackages(t, source.fset) {
		if dir := path.Dir(source.fileOf(files[0])); within(dir, "node") {
			source.files[module+"/"+dir] = files
		}
	}
	var found []bypass
	for name := range source.files {
		found = append(found, source.findRawAccess(name)...)
	}
	for _, problem := range checkBypasses(found, rawBlobExceptions, "access.Gate") {
		t.Error(problem)
	}
}

func TestRawBlobAccessIsFound(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		`s.Open(d)`:                                   "f: Open",
		`renamed := s; _ = renamed.Path`:              "f: Path",
		`var e struct{ *Store }; e.Open(d)`:           "f: Open",
		`var i Files; i.Open(d)`:                      "f: Open",
		`_ = func() { s.ReadDocument() }`:             "f: ReadDocument",
		`unknown(s).Blobs.Open(d)`:                    "f: Open",
		`export(s)`:                                   "f: the store, passed to export",
		`NewGate(s); s.Stat(d)`:                       "",
		`var i interface{ Open(string) }; i.Open("")`: "",
	} {
		source := newSourceImporter(t)
		source.add(t, "blobs", `package blobs; import "`+digestPackage+`"
			type Files interface{ Open(digest.Digest) }
			type Store struct{}
			func (*Store) Open(digest.Digest) {}
			func (*Store) Path(digest.Digest) {}
			func (*Store) Stat(digest.Digest) {}
			func (*Store) ReadDocument() {}
			func export(Files) {}
			func NewGate(Files) {}
			func f(s *Store, d digest.Digest) {`+code+`}`)
		var got string
		for _, b := range source.findRawAccess("blobs") {
			got += b.what
		}
		if got != want {
			t.Errorf("%s: found %q, want %q", code, got, want)
		}
	}
}

const digestPackage = "github.com/opencontainers/go-digest"

var (
	// rawByDigest matches the methods that are raw if they take only a digest, whatever their receiver. That includes
	// interfaces and wrappers.
	rawByDigest = regexp.MustCompile(`^(Open|Path|SyncedPath|Partial|OpenUnknown|OpenIngest|OpenLayer|TarFile|Borrow|opener)$`)
	// rawByName matches the other functions that hand on a blob's content without a check.
	rawByName = regexp.MustCompile(
		`^(ReadBlob|ReadDocument|ImageSources|LayoutSources|IndexOf|TarOf|SavedTar|ExportLocal)$`)
	rawOwners = regexp.MustCompile(`(?i)(blobs|layers|store|content|tars|indexer|transfers)$`)
	rawStores = regexp.MustCompile(`\b(blobs\.Store|contentstore\.Overlay)$`)
)

// findRawAccess returns the uses of raw blobs in a package, each as "FUNCTION: WHAT".
func (s *sourceImporter) findRawAccess(name string) (found []bypass) {
	_, _ = s.Import(name) // fills s.info
	for _, file := range s.files[name] {
		for _, decl := range file.Decls {
			function := ""
			if f, ok := decl.(*ast.FuncDecl); ok {
				function = f.Name.Name
			}
			for n := range ast.Preorder(decl) {
				if what := s.rawAccess(n); what != "" {
					found = append(found, bypass{s.fileOf(n), s.fset.Position(n.Pos()).Line, function + ": " + what})
				}
			}
		}
	}
	return found
}

// rawAccess describes n if it names a raw method, or passes the store as an interface that has one.
func (s *sourceImporter) rawAccess(n ast.Node) string {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if f, ok := s.info.Uses[n.Sel].(*types.Func); ok && isRaw(f) {
			return f.Name()
		}
		// The receiver's type is unknown if it has passed through a missing import.
		if s.info.Uses[n.Sel] == nil && (rawByName.MatchString(n.Sel.Name) ||
			rawByDigest.MatchString(n.Sel.Name) && rawOwners.MatchString(types.ExprString(n.X))) {
			return n.Sel.Name
		}
	case *ast.CallExpr:
		callee, ok := s.info.TypeOf(n.Fun).(*types.Signature)
		for i := 0; ok && i < min(len(n.Args), callee.Params().Len()); i++ {
			param, isInterface := callee.Params().At(i).Type().Underlying().(*types.Interface)
			if !isInterface || !rawStores.MatchString(fmt.Sprint(s.info.TypeOf(n.Args[i]))) {
				continue
			}
			for method := range param.Methods() {
				if name := types.ExprString(n.Fun); isRaw(method) && !strings.HasSuffix(name, "NewGate") {
					return "the store, passed to " + name
				}
			}
		}
	}
	return ""
}

func isRaw(f *types.Func) bool {
	params := f.Signature().Params()
	return rawByName.MatchString(f.Name()) ||
		rawByDigest.MatchString(f.Name()) && params.Len() == 1 && params.At(0).Type().String() == digestPackage+".Digest"
}

// sourceImporter is a types.Importer that has only the given files. Real imports would have to be compiled first.
type sourceImporter struct {
	fset    *token.FileSet
	files   map[string][]*ast.File
	checked map[string]*types.Package
	info    *types.Info
}

func newSourceImporter(t *testing.T) *sourceImporter {
	s := &sourceImporter{token.NewFileSet(), map[string][]*ast.File{}, map[string]*types.Package{}, &types.Info{
		Uses:  map[*ast.Ident]types.Object{},
		Types: map[ast.Expr]types.TypeAndValue{},
	}}
	s.add(t, digestPackage, `package digest; type Digest string`)
	return s
}

func (s *sourceImporter) add(t *testing.T, name, code string) {
	t.Helper()
	file, err := parser.ParseFile(s.fset, "", code, 0)
	if err != nil {
		t.Fatal(err)
	}
	s.files[name] = []*ast.File{file}
}

func (s *sourceImporter) Import(name string) (*types.Package, error) {
	if s.files[name] == nil {
		return nil, fmt.Errorf("no source for %s", name)
	}
	if s.checked[name] == nil {
		config := types.Config{Importer: s, Error: func(error) {}}
		s.checked[name], _ = config.Check(name, s.fset, s.files[name], s.info) // fails, because imports are missing
	}
	return s.checked[name], nil
}

func (s *sourceImporter) fileOf(n ast.Node) string {
	return strings.TrimPrefix(filepath.ToSlash(s.fset.Position(n.Pos()).Filename), root+"/")
}
