//go:build e2e

package main

import (
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"github.com/dockchains/dockchain/internal/testenv"
)

// TestGoInstall runs go install MODULE@latest against a file-based module proxy. The proxy has this tree as a
// release, and a stand-in for go-utp, whose archive cannot be downloaded through the proxy. A private module cache
// keeps the stand-in from leaking.
//
// By default go install only prints its plan (-n), which lists the packages and modules; other tests compile them.
// With DOCKCHAIN_NIGHTLY=1 it builds the program.
func TestGoInstall(t *testing.T) {
	if testing.Short() {
		return // it is the same program whoever starts the compiler
	}
	t.Parallel()
	dir := t.TempDir()
	release := module.Version{Path: "github.com/dockchains/dockchain", Version: "v0.9.0"}
	goMod, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	mod, err := modfile.Parse("go.mod", goMod, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(mod.Replace) > 0 {
		t.Fatal("go.mod replaces modules, which go install refuses; go.work is the place")
	}
	proxy := proxy(filepath.Join(dir, "proxy"))
	proxy.add(t, release, "../..")
	for _, r := range mod.Require {
		if r.Mod.Path == "github.com/anacrolix/go-utp" {
			proxy.add(t, r.Mod, "../../p2p/swarm/utp")
		}
	}

	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	cached := filepath.Join(strings.TrimSpace(string(out)), "cache", "download")
	modules := filepath.Join(dir, "modules")
	if !testenv.Nightly() {
		borrow(t, mod, strings.TrimSpace(string(out)), modules)
	}
	install := exec.CommandContext(t.Context(), "go", "install", "-n="+strconv.FormatBool(!testenv.Nightly()), release.Path+"/cmd/dockchain@latest")
	install.Dir = dir
	install.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=", "GOSUMDB=off",
		"GOPROXY=file://"+string(proxy)+",file://"+cached, "GOPATH="+filepath.Join(dir, "go"), "GOBIN="+filepath.Join(dir, "bin"),
		"GOMODCACHE="+modules,
		// Without -trimpath the build cache would know nothing of modules in this folder.
		"GOFLAGS=-modcacherw -trimpath")
	out, err = install.CombinedOutput()
	if err != nil {
		t.Fatalf("go install: %v\n%s", err, out)
	}
	var info *buildinfo.BuildInfo
	if testenv.Nightly() {
		info = installed(t, filepath.Join(dir, "bin", "dockchain"), release.Version)
	} else {
		info = planned(t, out)
	}
	if info.Main.Path != release.Path || info.Main.Version != release.Version {
		t.Errorf("installed is %s %s", info.Main.Path, info.Main.Version)
	}
	sameModules(t, info)
}

// borrow links the modules that the user's module cache has already into another one, which
// spares unpacking them, but for those that the test brings.
func borrow(t *testing.T, mod *modfile.File, from, to string) {
	t.Helper()
	for _, r := range mod.Require {
		path, err := module.EscapePath(r.Mod.Path)
		if err != nil {
			t.Fatal(err)
		}
		unpacked, download := filepath.FromSlash(path+"@"+r.Mod.Version), filepath.Join("cache", "download", filepath.FromSlash(path), "@v")
		if _, err := os.Stat(filepath.Join(from, unpacked)); err != nil || r.Mod.Path == "github.com/anacrolix/go-utp" {
			continue
		}
		for _, name := range []string{unpacked, download} {
			own := filepath.Join(to, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(own), 0o755), os.Symlink(filepath.Join(from, name), own)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// planned reads what go install -n would write into the program about its modules.
func planned(t *testing.T, commands []byte) *buildinfo.BuildInfo {
	t.Helper()
	for line := range strings.Lines(string(commands)) {
		if quoted, ok := strings.CutPrefix(strings.TrimSpace(line), "modinfo "); ok {
			text, err := strconv.Unquote(quoted)
			if err != nil || len(text) < 32 {
				t.Fatalf("modinfo %s: %v", quoted, err)
			}
			info, err := debug.ParseBuildInfo(text[16 : len(text)-16]) // between two marks
			if err != nil {
				t.Fatal(err)
			}
			return info
		}
	}
	t.Fatalf("go install would link nothing:\n%s", commands)
	return nil
}

// installed starts the program, and reads its modules from it.
func installed(t *testing.T, program, version string) *buildinfo.BuildInfo {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, "version").CombinedOutput()
	if err != nil || !strings.HasPrefix(string(out), "dockchain "+version+" ") {
		t.Errorf("version: %v\n%s", err, out)
	}
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	return info
}

// sameModules fails where the program has other versions of its libraries than the
// workspace, in which everything is tested.
func sameModules(t *testing.T, info *buildinfo.BuildInfo) {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{.Path}} {{.Version}}{{end}}", "../dockchain")
	out, err := output(list)
	if err != nil {
		t.Fatal(err)
	}
	tested := map[string]string{}
	for line := range strings.Lines(out) {
		if path, version, found := strings.Cut(strings.TrimSpace(line), " "); found {
			tested[path] = version
		}
	}
	if len(info.Deps) == 0 {
		t.Error("the program would have no libraries")
	}
	for _, dep := range info.Deps {
		if tested[dep.Path] != dep.Version {
			t.Errorf("%s is %s for those who install, and %q here: go get %[1]s@%[3]s", dep.Path, dep.Version, tested[dep.Path])
		}
	}
}

// proxy is a folder that GOPROXY takes for a module proxy.
type proxy string

// add puts the module in source there as version m.
func (p proxy) add(t *testing.T, m module.Version, source string) {
	t.Helper()
	path, err := module.EscapePath(m.Path)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(string(p), filepath.FromSlash(path), "@v")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	info, err := json.Marshal(map[string]string{"Version": m.Version})
	if err != nil {
		t.Fatal(err)
	}
	goMod, err := os.ReadFile(filepath.Join(source, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"list": []byte(m.Version + "\n"), m.Version + ".info": info, m.Version + ".mod": goMod} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	archive, err := os.Create(filepath.Join(dir, m.Version+".zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	if err := zip.Create(archive, m, sources(t, source)); err != nil {
		t.Fatal(err)
	}
}

// sources are the files below dir that git has or would take: no programs built there.
func sources(t *testing.T, dir string) []zip.File {
	t.Helper()
	list := exec.CommandContext(t.Context(), "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	list.Dir = dir
	out, err := list.Output()
	if err != nil {
		t.Fatalf("git ls-files: %v", err)
	}
	var files []zip.File
	for name := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00"), "\x00") {
		if f := (source{dir, name}); f.exists() {
			files = append(files, f)
		}
	}
	return files
}

// source is a file for the archive of a module.
type source struct{ dir, name string }

func (s source) file() string                 { return filepath.Join(s.dir, filepath.FromSlash(s.name)) }
func (s source) exists() bool                 { _, err := s.Lstat(); return err == nil }
func (s source) Path() string                 { return s.name }
func (s source) Lstat() (fs.FileInfo, error)  { return os.Lstat(s.file()) }
func (s source) Open() (io.ReadCloser, error) { return os.Open(s.file()) }
