package rules_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// An exception lets a file or directory bypass a guard, in the ways that match the pattern.
type exception struct{ path, pattern, reason string }

var socketExceptions = []exception{
	{"internal/sockets", `.`, "the operating system's stack"},
	{"node/serve/httpapi/serve.go", `ListenUnix`, "a socket file with permissions, on the operating system's stack"},
	{"node/api/client.go", `DialContext`, "the commands' client"},
	{"node/serve/ports/probe.go", `DialContext`, "commands ask who holds a port"},
	{"node/transport/engine", `moby`, "Docker's socket"},
	{"p2p/lan", `ListenUDP|net.Interface|unix.Socket`, "multicast and netlink, which need real interfaces"},
	{"p2p/meeting_socket.go", `ListenUDP`, "QUIC, which runs only on the operating system's stack"},
	{"p2p/natpmp.go", `NewClient`, "UDP to the router"},
	{"node/upstream/machine/dns.go", `Resolver|Dialer`, "UDP to the name servers of a mounted resolv.conf"},
	{"p2p/dns.go", `DefaultResolver`, "only on the operating system's stack"},
	{"p2p/routes.go", `netroute`, "only on the operating system's stack"},
	{"p2p/addr_hints.go", `net.Interfaces`, "only on the operating system's stack"},
	{"node/serve/listeners/ranges.go", `InterfaceByName`, "only on the operating system's stack"},
	{"node/serve/accounts", `unix.Socket|ListenTCP`, "netlink and a self-test, only on the operating system's stack"},
	{"p2p/tcp.go", `NewTCPTransport`, "replaces its dialler and listener"},
	{"p2p/swarm/config.go", `ResolveTCPAddr`, "validates a listen address"},
	{"node/serve/ports/socket.go", `ResolveIPAddr`, "compares listen addresses"},
	{"node/config/peers.go", `without Sockets`, "opens no swarm with this configuration"},
	{"ledger", `DefaultClient`, "a default for other programs; the node passes a client"},
	{"node/transport/registry.go", `without Sockets`, "a default for other programs; the node passes a client"},
}

// systemNames matches the names, with their import paths, that use the operating system's network.
var systemNames = regexp.MustCompile(`^(` + strings.Join([]string{
	`net\.((Dialer\.|ListenConfig\.)?(Dial|Listen)(Context|Timeout|Packet|IP|TCP|(Multicast)?UDP|Unix|Unixgram)?)`,
	`net\.(Lookup(Addr|CNAME|Host|IP|MX|NS|SRV|TXT)|Resolve\w+|DefaultResolver|Interface\w+|File\w+)`,
	`net/http\.(DefaultClient|DefaultTransport|Get|Head|Post|PostForm)`,
	`.*\.ListenAndServe(TLS)?`,
	`crypto/tls\.(Dial\w*|Listen)`,
	`(syscall|golang.org/x/sys/unix)\.Socket`,
	`.*/go-multiaddr/net\.(Dial|Dialer|Listen|ListenPacket|InterfaceMultiaddrs)`,
	`.*/go-multiaddr-dns\.(DefaultResolver|Resolve)`,
	`.*/(go-netroute|go-nat-pmp|transport/tcp|moby/client)\.New\w*`,
	`.*/go-containerregistry/pkg/v1/remote\.\w+`,
}, "|") + `)$`)

// socketFields lists the types that use the operating system's network unless a field is set.
var socketFields = map[string]string{
	"net/http.Client":                                         "Transport",
	"net/http.Transport":                                      "DialContext",
	"net/http/httputil.ReverseProxy":                          "Transport",
	"golang.org/x/crypto/acme.Client":                         "HTTPClient",
	"github.com/anacrolix/torrent/tracker.NewClientOpts":      "ListenPacket",
	"github.com/anacrolix/torrent/tracker/http.NewClientOpts": "DialContext",
	module + "/ledger/witness.HTTP":                           "Client",
	module + "/node/audit/webhook.Config":                     "Sockets",
	module + "/node/audit/forward.Config":                     "Sockets",
	module + "/node/upstream.Config":                          "Sockets",
	module + "/p2p.Config":                                    "Sockets",
	module + "/p2p/swarm.Config":                              "Sockets",
}

// A node dials, listens and resolves names only through sockets.Stack. Otherwise a simulated one would use the real
// network.
func TestSocketsComeFromTheStack(t *testing.T) {
	t.Parallel()
	for name := range socketFields {
		if own, ok := strings.CutPrefix(name, module+"/"); ok {
			dir, _, _ := strings.Cut(own, ".")
			if _, err := os.Stat(filepath.Join(root, dir)); err != nil {
				t.Errorf("socketFields names a package that does not exist: %v", err)
			}
		}
	}
	var found []bypass
	fset := token.NewFileSet()
	for _, files := range parseNodePackages(t, fset) {
		found = append(found, findBypasses(fset, files)...)
	}
	for _, problem := range checkBypasses(found, socketExceptions, "sockets.Stack") {
		t.Error(problem)
	}
}

func TestSocketBypassesAreFound(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		`net.Dial("tcp", a)`:                                   "net.Dial",
		`listen := net.ListenUDP`:                              "net.ListenUDP",
		`d := net.Dialer{Timeout: 1}; e := &d; e.Dial(n, a)`:   "net.Dialer.Dial",
		`var s struct{ net.Dialer }; s.DialContext(ctx, n, a)`: "net.Dialer.DialContext",
		`new(net.ListenConfig).Listen(ctx, n, a)`:              "net.ListenConfig.Listen",
		`net.LookupHost(a)`:                                    "net.LookupHost",
		`net.DefaultResolver.LookupIP(ctx, n, a)`:              "net.DefaultResolver",
		`net.InterfaceAddrs()`:                                 "net.InterfaceAddrs",
		`renamed.Dial(n, a, nil)`:                              "crypto/tls.Dial",
		`http.Get(a)`:                                          "net/http.Get",
		`http.DefaultClient.Do(r)`:                             "net/http.DefaultClient",
		`server.ListenAndServe()`:                              ".ListenAndServe",
		`_ = http.Client{Transport: http.DefaultTransport}`:    "net/http.DefaultTransport",
		`_ = &http.Client{Timeout: 1}`:                         "net/http.Client without Transport",
		`var c http.Client`:                                    "net/http.Client without Transport",
		`type s struct{ c http.Client }`:                       "net/http.Client without Transport",
		`_ = new(http.Transport)`:                              "net/http.Transport without DialContext",

		`_ = http.Transport{DialContext: (&net.Dialer{}).DialContext}`:       "net.Dialer.DialContext",
		`_ = http.Transport{DialContext: sockets.DialFunc(s, net.Dialer{})}`: "",
		`var c *http.Client; stack.Listen(net.ListenConfig{}, n, a)`:         "",
	} {
		fset := token.NewFileSet()
		source := `package p; import ("net"; "net/http"; renamed "crypto/tls"); func f() {` + code + `}`
		file, err := parser.ParseFile(fset, "p.go", source, 0)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		for _, b := range findBypasses(fset, []*ast.File{file}) {
			got += b.what
		}
		if got != want {
			t.Errorf("%s: found %q, want %q", code, got, want)
		}
	}
}

func TestSocketExceptionsAreExact(t *testing.T) {
	t.Parallel()
	got := checkBypasses(
		[]bypass{{"a/a.go", 1, "net.Dial"}, {"a/a.go", 2, "net.Listen"}, {"ab/a.go", 3, "net.Dial"}},
		[]exception{{"a", "Dial", "needed"}, {"b", "Dial", "stale"}},
		"sockets.Stack",
	)
	want := []string{
		"a/a.go:2: net.Listen bypasses sockets.Stack",
		"ab/a.go:3: net.Dial bypasses sockets.Stack",
		"remove the unused exception for b (stale)",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// A bypass is a direct use of the operating system's network, or of a blob.
type bypass struct {
	file string
	line int
	what string
}

// checkBypasses describes each bypass without an exception, and each exception without a bypass.
func checkBypasses(found []bypass, exceptions []exception, guard string) (problems []string) {
	used := map[int]bool{}
	for _, b := range found {
		i := slices.IndexFunc(exceptions, func(e exception) bool {
			return within(b.file, e.path) && regexp.MustCompile(e.pattern).MatchString(b.what)
		})
		if used[i] = true; i < 0 {
			problems = append(problems, fmt.Sprintf("%s:%d: %s bypasses %s", b.file, b.line, b.what, guard))
		}
	}
	for i, e := range exceptions {
		if !used[i] {
			problems = append(problems, fmt.Sprintf("remove the unused exception for %s (%s)", e.path, e.reason))
		}
	}
	return problems
}

// parseNodePackages returns the files of each package in this module that the node links, on any platform.
func parseNodePackages(t *testing.T, fset *token.FileSet) (packages [][]*ast.File) {
	t.Helper()
	for dirs := []string{"node"}; len(packages) < len(dirs); {
		var files []*ast.File
		names, _ := filepath.Glob(filepath.Join(root, dirs[len(packages)], "*.go")) // the pattern is valid
		for _, name := range slices.DeleteFunc(names, func(n string) bool { return strings.HasSuffix(n, "_test.go") }) {
			file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
			for _, imported := range slices.Sorted(maps.Values(importsByName(file))) {
				if dir, ok := strings.CutPrefix(imported, module+"/"); ok && !slices.Contains(dirs, dir) {
					dirs = append(dirs, dir)
				}
			}
		}
		packages = append(packages, files)
	}
	return packages
}

func importsByName(file *ast.File) map[string]string {
	imports := map[string]string{}
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := strings.TrimPrefix(path.Base(imported), "go-")
		if spec.Name != nil {
			name = spec.Name.Name
		}
		imports[name] = imported
	}
	return imports
}

// findBypasses returns the bypasses in the files of one package.
func findBypasses(fset *token.FileSet, files []*ast.File) (found []bypass) {
	methods := netMethods(fset, files)
	for _, file := range files {
		imports := importsByName(file)
		ast.PreorderStack(file, nil, func(n ast.Node, parents []ast.Node) bool {
			selector, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			owner := methods[selector.Sel]
			if id, ok := selector.X.(*ast.Ident); ok && owner == "" {
				owner = imports[id.Name]
			}
			what := owner + "." + selector.Sel.Name
			if field := socketFields[what]; field != "" && leavesUnset(parents[len(parents)-1], field) {
				what += " without " + field
			} else if !systemNames.MatchString(what) {
				return true
			}
			at := fset.Position(n.Pos())
			found = append(found, bypass{strings.TrimPrefix(filepath.ToSlash(at.Filename), root+"/"), at.Line, what})
			return true
		})
	}
	return found
}

// leavesUnset reports whether use, the syntax around a type's name, makes a value of that type without field.
func leavesUnset(use ast.Node, field string) bool {
	switch use := use.(type) {
	case *ast.CompositeLit:
		return !slices.ContainsFunc(use.Elts, func(e ast.Expr) bool {
			pair, ok := e.(*ast.KeyValueExpr)
			return ok && types.ExprString(pair.Key) == field
		})
	case *ast.CallExpr, *ast.ValueSpec:
		return true
	case *ast.Field:
		return field != "Sockets" // configurations are passed by value
	}
	return false
}

// netMethods returns the receiver's type for each use of a method in netStub.
func netMethods(fset *token.FileSet, files []*ast.File) map[*ast.Ident]string {
	if !slices.ContainsFunc(files, func(f *ast.File) bool {
		return slices.ContainsFunc(f.Imports, func(spec *ast.ImportSpec) bool { return spec.Path.Value == `"net"` })
	}) {
		return nil
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Importer: netStub{fset}, Error: func(error) {}}
	_, _ = config.Check("", fset, files, info) // fails, because all other imports are missing
	methods := map[*ast.Ident]string{}
	for id, object := range info.Uses {
		if f, ok := object.(*types.Func); ok && f.Pkg() != nil && f.Pkg().Path() == "net" {
			methods[id] = f.Signature().Recv().Type().String()
		}
	}
	return methods
}

// netStub is a types.Importer that has only a part of package net. Real imports would have to be compiled first.
type netStub struct{ fset *token.FileSet }

func (s netStub) Import(name string) (*types.Package, error) {
	if name != "net" {
		return nil, fmt.Errorf("no stub for %s", name)
	}
	file, err := parser.ParseFile(s.fset, "", `package net
		type Dialer struct{}
		func (Dialer) Dial() {}
		func (Dialer) DialContext() {}
		func (Dialer) DialIP() {}
		func (Dialer) DialTCP() {}
		func (Dialer) DialUDP() {}
		func (Dialer) DialUnix() {}
		type ListenConfig struct{}
		func (ListenConfig) Listen() {}
		func (ListenConfig) ListenPacket() {}`, 0)
	if err != nil {
		return nil, err
	}
	return new(types.Config).Check(name, s.fset, []*ast.File{file}, nil)
}
