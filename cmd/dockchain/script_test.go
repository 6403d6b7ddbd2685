package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
)

func TestMain(m *testing.M) {
	scryptWorkFactor = 10 // backups that nobody keeps need not take a second to open
	systemRoot = cmp.Or(os.Getenv("TEST_SYSTEM_ROOT"), "/nonexistent")
	inContainer = func() bool { return false }
	testenv.Parallel(6)
	testenv.TempInMemory()
	testenv.UseHugePages()
	testscript.Main(withoutDocker{m}, map[string]func(){
		"dockchain":        main,
		relayServer:        serveRelay,
		"without-terminal": runWithoutTerminal,
	})
}

// withoutDocker hides the machine's Docker and podman from the tests. The programs that the tests start from this
// binary keep the DOCKER_HOST that they are given.
type withoutDocker struct{ m *testing.M }

func (w withoutDocker) Run() int {
	testenv.HideDocker()
	return w.m.Run()
}

// runWithoutTerminal runs its arguments in a new session, so that the command cannot open the terminal of go test.
func runWithoutTerminal() {
	cmd := exec.Command(os.Args[1], os.Args[2:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Run(); cmd.ProcessState == nil {
		panic(err)
	}
	os.Exit(cmd.ProcessState.ExitCode())
}

func TestScripts(t *testing.T) { runScripts(t, "testdata/script") }

// runScripts runs the scripts in dir. Only dockchain and scriptPrograms are in PATH, so the result does not depend on
// what is installed. Most commands of a script share one process, unless DOCKCHAIN_NIGHTLY=1: see internal/relay.
func runScripts(t *testing.T, dir string) {
	t.Parallel()
	relay, path := buildRelay(t), scriptPath(t)
	params := scriptParams(t, func(e *testscript.Env) error {
		e.Setenv("PATH", path)
		if testenv.Nightly() {
			return nil
		}
		return relayCommands(e, relay)
	})
	params.Dir = dir
	testscript.Run(t, params)
}

// scriptPrograms are the standard programs that testdata/script may run.
var scriptPrograms = []string{
	"cat", "chmod", "cmp", "cp", "cut", "dd", "env", "grep", "gzip", "head", "ls", "mkdir", "rm", "sed", "seq", "sh",
	"sleep", "stat", "tar", "test", "tr", "wc",
}

// scriptPath returns a PATH with only the programs of this binary and scriptPrograms.
func scriptPath(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range scriptPrograms {
		program, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(program, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	own, err := exec.LookPath("dockchain")
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(own) + string(os.PathListSeparator) + dir
}

// scriptParams returns the settings of all scripts. Their nodes listen on free loopback ports, and do not look for
// neighbours. setup runs last before each script. Besides testscript's own commands there are:
//
//	exits CODE COMMAND...    runs a command and demands its exit code
//	becomes CODE COMMAND...  runs a command until it has the exit code
//	await FILE               waits for a ready file
//	jsonenv VAR FILE KEY...  sets a variable from a JSON document
//	layout DIR [TEXT]        writes an OCI image layout with a small image
//	push DIR REF             pushes the image of a layout to a registry; with !, stderr has the error
//	listen VAR               listens on a port of loopback for as long as the script runs
//	get URL [SOCKET]         prints a node's answer; -host NAME and -token FILE set headers
//	resolve URL              waits until a registry has a manifest, and prints its digest
func scriptParams(t *testing.T, setup func(*testscript.Env) error) testscript.Params {
	return testscript.Params{
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Condition: func(name string) (bool, error) {
			if name != "root" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return os.Geteuid() == 0, nil
		},
		Setup: func(e *testscript.Env) error {
			e.Setenv("DOCKCHAIN_HOME", filepath.Join(e.WorkDir, "home"))
			e.Setenv("DOCKCHAIN_REGISTRY", "127.0.0.1:0")
			e.Setenv("DOCKCHAIN_API", "127.0.0.1:0")
			e.Setenv("DOCKCHAIN_BITTORRENT", "127.0.0.1:0")
			e.Setenv("DOCKCHAIN_PEER", "/ip4/127.0.0.1/tcp/0")
			e.Setenv("DOCKCHAIN_MDNS", "false")
			e.Setenv("DOCKCHAIN_PORT_MAPPING", "false")                   // it asks the router, whatever the listeners are
			e.Setenv("DOCKCHAIN_LOCAL_USERS", strconv.Itoa(os.Geteuid())) // a node of the user nobody admits only itself
			e.Setenv("DOCKER_HOST", os.Getenv("DOCKER_HOST"))
			e.Setenv("RUN", strings.ToLower(rand.Text())) // for names that others see
			e.Defer(func() { stopAll(t, e.WorkDir) })
			return setup(e)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits":   scriptExits,
			"becomes": scriptBecomes,
			"await":   scriptAwait,
			"jsonenv": scriptJSONEnv,
			"layout":  scriptLayout,
			"push":    scriptPush,
			"listen":  scriptListen,
			"get":     scriptGet,
			"resolve": scriptResolve,
		},
	}
}

// stopAll ends the nodes that a script left in the background.
func stopAll(t *testing.T, dir string) {
	sockets, _ := filepath.Glob(filepath.Join(dir, "*", "api.sock"))
	for _, path := range sockets {
		c := api.NewSocketClient(path)
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		if err := c.Stop(ctx); err != nil && !errors.Is(err, api.ErrNotRunning) {
			t.Errorf("stopping the node at %s: %v", path, err)
		}
		cancel()
		_ = c.Close()
	}
}

func scriptExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND...")
	}
	if code, want := scriptRun(ts, args); code != want {
		ts.Fatalf("exit code %d, want %d", code, want)
	}
}

func scriptBecomes(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: becomes CODE COMMAND...")
	}
	began := time.Now()
	for {
		code, want := scriptRun(ts, args)
		if code == want {
			return
		}
		if time.Since(began) > patience {
			ts.Fatalf("exit code is still %d, want %d", code, want)
		}
		time.Sleep(min(100*time.Millisecond+time.Since(began)/4, time.Second))
	}
}

// scriptRun runs a command and gives the exit code it has and the one wanted.
func scriptRun(ts *testscript.TestScript, args []string) (code, want int) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), want
	}
	ts.Check(err)
	return 0, want
}

// patience is how long a script waits for what must come, on however busy a
// machine.
const patience = 3 * time.Minute

func scriptAwait(ts *testscript.TestScript, _ bool, args []string) {
	deadline := time.Now().Add(patience)
	for {
		_, err := os.Stat(ts.MkAbs(args[0]))
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("waiting for %s: %v", args[0], err)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func scriptJSONEnv(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 3 {
		ts.Fatalf("usage: jsonenv VAR FILE KEY...")
	}
	var v any
	ts.Check(json.Unmarshal([]byte(ts.ReadFile(args[1])), &v))
	for _, key := range args[2:] {
		switch in := v.(type) {
		case map[string]any:
			v = in[key]
		case []any:
			i, err := strconv.Atoi(key)
			ts.Check(err)
			if i >= len(in) {
				ts.Fatalf("%s has no element %s", args[1], key)
			}
			v = in[i]
		}
	}
	if v == nil {
		ts.Fatalf("%s has no %s", args[1], strings.Join(args[2:], "."))
	}
	ts.Setenv(args[0], fmt.Sprint(v))
}

func scriptLayout(ts *testscript.TestScript, _ bool, args []string) {
	dir, text := ts.MkAbs(args[0]), strings.Join(args[1:], " ")
	program := dir + ".program"
	ts.Check(os.WriteFile(program, []byte(text), 0o700))
	_, err := buildLayout(context.Background(), dir, program, "test")
	ts.Check(err)
}

func scriptPush(ts *testscript.TestScript, neg bool, args []string) {
	images, err := layout.ImageIndexFromPath(ts.MkAbs(args[0]))
	ts.Check(err)
	m, err := images.IndexManifest()
	ts.Check(err)
	img, err := images.Image(m.Manifests[0].Digest)
	ts.Check(err)
	ref, err := name.ParseReference(args[1], name.Insecure)
	ts.Check(err)
	switch err := remote.Write(ref, img); {
	case !neg:
		ts.Check(err)
	case err == nil:
		ts.Fatalf("the push succeeded")
	default:
		fmt.Fprintln(ts.Stderr(), err)
	}
}

func scriptListen(ts *testscript.TestScript, _ bool, args []string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	ts.Check(err)
	ts.Defer(func() { _ = ln.Close() })
	ts.Setenv(args[0], ln.Addr().String())
	_, port, err := net.SplitHostPort(ln.Addr().String())
	ts.Check(err)
	ts.Setenv(args[0]+"_PORT", port)
}

func scriptGet(ts *testscript.TestScript, neg bool, args []string) {
	flags := flag.NewFlagSet("get", flag.ContinueOnError)
	host := flags.String("host", "", "the Host header")
	token := flags.String("token", "", "a file with a bearer token")
	if flags.Parse(args) != nil || neg || flags.NArg() < 1 || flags.NArg() > 2 {
		ts.Fatalf("usage: get [-host NAME] [-token FILE] URL [SOCKET]")
	}
	req, err := http.NewRequest(http.MethodGet, flags.Arg(0), nil)
	ts.Check(err)
	req.Host = cmp.Or(*host, req.Host)
	if *token != "" {
		req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(ts.ReadFile(*token)))
	}
	own := &http.Transport{DisableKeepAlives: true}
	if flags.NArg() == 2 {
		socket := ts.MkAbs(flags.Arg(1))
		own.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}
	}
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	res, err := (&http.Client{Transport: own, CheckRedirect: noRedirects, Timeout: patience}).Do(req)
	ts.Check(err)
	defer res.Body.Close()
	_, err = io.Copy(ts.Stdout(), res.Body)
	ts.Check(err)
}

func scriptResolve(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: resolve URL")
	}
	req, err := http.NewRequest(http.MethodHead, args[0], nil)
	ts.Check(err)
	req.Header.Set("Accept", "application/vnd.oci.image.manifest.v1+json")
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: patience}
	for deadline := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		res, err := client.Do(req)
		ts.Check(err)
		ts.Check(res.Body.Close())
		if res.StatusCode == http.StatusOK {
			fmt.Fprintln(ts.Stdout(), res.Header.Get("Docker-Content-Digest"))
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("the registry still answers %s", res.Status)
		}
	}
}
