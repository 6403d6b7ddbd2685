//go:build e2e

package watch

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/reputation/runs"
)

// docker drives the sandbox's Engine, for which the watcher only listens.
type docker struct {
	t    testing.TB
	dial func(context.Context) (net.Conn, error)
	http *http.Client
	name string // begins the names of all containers that this test makes
	repo string // of its images
}

func openDocker(t testing.TB) *docker {
	t.Helper()
	sandbox.StartDocker(t)
	e, err := engine.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return overDial(t, e.Dial)
}

func overDial(t testing.TB, dial func(context.Context) (net.Conn, error)) *docker {
	d := &docker{t: t, dial: dial, name: "dockchain-watch-" + strings.ToLower(rand.Text()[:12])}
	d.repo = d.name
	d.http = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }}}
	t.Cleanup(d.http.CloseIdleConnections)
	return d
}

func (d *docker) config() Config {
	return Config{Pause: 10 * time.Millisecond, Dial: func() (func(context.Context) (net.Conn, error), error) { return d.dial, nil }}
}

// try makes a request, and tells its status and answer.
func (d *docker) try(method, path string, query url.Values, body any) (int, []byte) {
	d.t.Helper()
	var in io.Reader
	kind := "application/json"
	switch body := body.(type) {
	case nil:
	case []byte:
		in, kind = bytes.NewReader(body), "application/x-tar"
	default:
		b, err := json.Marshal(body)
		if err != nil {
			d.t.Fatal(err)
		}
		in = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(context.WithoutCancel(d.t.Context()), method, "http://docker.example.com"+path+"?"+query.Encode(), in)
	if err != nil {
		d.t.Fatal(err)
	}
	req.Header.Set("Content-Type", kind)
	resp, err := d.http.Do(req)
	if err != nil {
		d.t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		d.t.Fatal(err)
	}
	return resp.StatusCode, b
}

func (d *docker) do(method, path string, query url.Values, body any) []byte {
	d.t.Helper()
	status, b := d.try(method, path, query, body)
	if status >= 300 && status != http.StatusNotModified {
		d.t.Fatalf("%s %s: %d %s", method, path, status, b)
	}
	return b
}

// program does what its first argument says.
const programSource = `package main

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

func main() {
	signals := make(chan os.Signal, 9)
	switch os.Args[1] {
	case "deaf":
		signal.Ignore(syscall.SIGTERM)
		time.Sleep(time.Hour)
	case "wait": // for a signal, and fails
		signal.Notify(signals, syscall.SIGTERM, syscall.SIGHUP)
		<-signals
		time.Sleep(time.Second / 5)
		os.Exit(1)
	case "eat":
		for all := [][]byte{}; ; {
			b := make([]byte, 1<<20)
			for i := range b {
				b[i] = 1
			}
			all = append(all, b)
		}
	}
	code, _ := strconv.Atoi(os.Args[1])
	os.Exit(code)
}
`

var program = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "dockchain-watch-test")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	src, bin := filepath.Join(dir, "main.go"), filepath.Join(dir, "main")
	if err := os.WriteFile(src, []byte(programSource), 0o600); err != nil {
		return nil, err
	}
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", bin, src)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+runtime.GOARCH)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, errors.Join(err, errors.New(string(out)))
	}
	return os.ReadFile(bin)
})

// image makes an image of the program, until the test ends.
func (d *docker) image(tag string, changes ...string) string {
	d.t.Helper()
	bin, err := program()
	if err != nil {
		d.t.Fatal(err)
	}
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	err = w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: "main", Mode: 0o755, Size: int64(len(bin))})
	if _, err2 := w.Write(bin); err != nil || err2 != nil || w.Close() != nil {
		d.t.Fatal(err, err2)
	}
	answer := d.do("POST", "/images/create", url.Values{"fromSrc": {"-"}, "changes": append(changes, `ENTRYPOINT ["/main"]`, "LABEL test="+d.name)}, b.Bytes())
	var made struct{ Status string }
	if err := json.Unmarshal(answer, &made); err != nil {
		d.t.Fatalf("%s: %v", answer, err)
	}
	d.do("POST", "/images/"+made.Status+"/tag", url.Values{"repo": {d.repo}, "tag": {tag}}, nil)
	name := d.repo + ":" + tag
	d.t.Cleanup(func() { d.do("DELETE", "/images/"+name, nil, nil) })
	return name
}

type object = map[string]any

// create makes a container, until the test ends.
func (d *docker) create(name string, config object) (id string) {
	d.t.Helper()
	host, _ := config["HostConfig"].(object)
	if host == nil {
		host = object{}
	}
	if host["NetworkMode"] == nil {
		host["NetworkMode"] = "none"
	}
	config["HostConfig"] = host
	b := d.do("POST", "/containers/create", url.Values{"name": {d.name + "-" + name}}, config)
	var made struct{ ID string }
	if err := json.Unmarshal(b, &made); err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() {
		if status, b := d.try("DELETE", "/containers/"+made.ID, url.Values{"force": {"1"}}, nil); status >= 300 && status != 404 && status != 409 {
			d.t.Errorf("removing a container: %d %s", status, b)
		}
	})
	return made.ID
}

func (d *docker) start(id string) { d.do("POST", "/containers/"+id+"/start", nil, nil) }

// identifies reports whether e has the id of an image. That is the digest of its configuration, or with containerd's
// image store that of its manifest.
func (d *docker) identifies(e runs.Event, image string) bool {
	d.t.Helper()
	var want struct{ ID string }
	if err := json.Unmarshal(d.do("GET", "/images/"+image+"/json", nil, nil), &want); err != nil {
		d.t.Fatal(err)
	}
	if sandbox.Current() == sandbox.Sid {
		return e.Digest == want.ID
	}
	return e.Config == want.ID
}

// TestDocker: the same cases as the recorded ones, on a real Engine.
func TestDocker(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	d, j := openDocker(t), newFile(t)
	w, _ := startWith(t, d.config(), j)
	await(t, "a connection", w.listening.Load)
	plain, liar := d.image("1"), d.image("liar", "LABEL exitCode=0", "LABEL signal=9")
	post := func(what string, query url.Values) func(string) {
		return func(id string) { d.do("POST", "/containers/"+id+"/"+what, query, nil) }
	}
	// What comes before the program listens is ignored, as it is process 1.
	reload := func(id string) {
		await(t, "the program to hear a signal", func() bool {
			status, _ := d.try("POST", "/containers/"+id+"/kill", url.Values{"signal": {"HUP"}}, nil)
			return status >= 300 // it runs no more
		})
	}
	for name, c := range map[string]struct {
		image string
		args  []string
		more  object
		then  func(id string)
		want  []runs.Class
	}{
		"exit-0":        {plain, []string{"0"}, nil, nil, []runs.Class{runs.Clean}},
		"exit-1":        {plain, []string{"1"}, nil, nil, []runs.Class{runs.Failed}},
		"exit-137":      {plain, []string{"137"}, nil, nil, []runs.Class{runs.Abnormal}},
		"exit-139":      {plain, []string{"139"}, nil, nil, []runs.Class{runs.Crash}},
		"liar":          {liar, []string{"3"}, nil, nil, []runs.Class{runs.Failed}},
		"liar-removed":  {liar, []string{"3"}, object{"AutoRemove": true}, nil, []runs.Class{runs.Failed, runs.Unknown}}, // an inspection may come too late
		"removed":       {plain, []string{"3"}, object{"AutoRemove": true}, nil, []runs.Class{runs.Failed}},
		"stop":          {plain, []string{"wait"}, nil, post("stop", url.Values{"t": {"2"}}), []runs.Class{runs.Stopped}},
		"stop-deaf":     {plain, []string{"deaf"}, nil, post("stop", url.Values{"t": {"1"}}), []runs.Class{runs.Stopped}},
		"kill":          {plain, []string{"wait"}, nil, post("kill", nil), []runs.Class{runs.Stopped}},
		"reload":        {plain, []string{"wait"}, nil, reload, []runs.Class{runs.Failed}},
		"own-signal":    {plain, []string{"wait"}, nil, post("stop", nil), []runs.Class{runs.Stopped}},
		"out-of-memory": {plain, []string{"eat"}, object{"Memory": 32 << 20, "MemorySwap": 32 << 20}, nil, []runs.Class{runs.OutOfMemory}},
	} {
		t.Run(name, func(t *testing.T) {
			stop := ""
			if name == "own-signal" {
				stop = "SIGHUP"
			}
			id := d.create(name, object{"StopSignal": stop, "Image": c.image, "Cmd": c.args, "HostConfig": c.more, "Env": []string{"PASS=hunter2"}, "Labels": object{"secret": "hunter2"}})
			d.start(id)
			if c.then != nil {
				c.then(id)
			}
			got := j.await(t, 1, func(e runs.Event) bool { return e.ID == id && e.Action == runs.Die })[0]
			if !slices.Contains(c.want, got.Class) || !d.identifies(got, c.image) || got.Image != c.image || got.Name != d.name+"-"+name {
				t.Errorf("want %q: %+v", c.want, got)
			}
		})
	}
	t.Run("no-program", func(t *testing.T) {
		id := d.create("no-program", object{"Image": plain, "Entrypoint": []string{"/nothing"}})
		if status, b := d.try("POST", "/containers/"+id+"/start", nil, nil); status < 400 {
			t.Fatalf("it was started: %s", b)
		}
		// The journal keeps the Engine's order, so the failure must be there before a later event.
		later := d.create("later", object{"Image": plain})
		j.await(t, 1, func(e runs.Event) bool { return e.ID == later })
		ends := j.all(t, func(e runs.Event) bool { return e.ID == id && e.Class != "" })
		if len(ends) == 0 {
			t.Fatal("the journal has no start failure")
		}
		if got := ends[0]; got.Action != runs.StartFailed || got.Class != runs.NotStarted || !d.identifies(got, plain) {
			t.Errorf("%+v", got)
		}
	})
	b, err := os.ReadFile(j.path)
	if err != nil || bytes.Contains(b, []byte("hunter2")) {
		t.Errorf("a secret is in the journal, or %v", err)
	}
}

// The journal has the failed start of a container that uses another one's network.
func TestDockerSharedNet(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	d, j := openDocker(t), newFile(t)
	w, _ := startWith(t, d.config(), j)
	await(t, "a connection", w.listening.Load)
	image := d.image("1")
	owner := d.create("owner", object{"Image": image, "Cmd": []string{"deaf"}})
	d.start(owner)
	id := d.create("guest", object{
		"Image":      image,
		"Entrypoint": []string{"/nothing"},
		"HostConfig": object{"NetworkMode": "container:" + owner},
	})
	d.try("POST", "/containers/"+id+"/start", nil, nil)
	got := j.await(t, 1, action(runs.StartFailed))[0]
	if got.ID != id || got.Class != runs.NotStarted || !d.identifies(got, image) {
		t.Errorf("%+v", got)
	}
}

// The journal records an exec's program, and only the changes of health status.
func TestDockerExecs(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	d, j := openDocker(t), newFile(t)
	w, _ := startWith(t, d.config(), j)
	await(t, "a connection", w.listening.Load)
	id := d.create("execs", object{
		"Image": d.image("1"), "Cmd": []string{"deaf"},
		"Healthcheck": object{"Test": []string{"CMD", "/main", "0"}, "Interval": time.Second / 2, "Timeout": time.Minute, "Retries": 1},
	})
	d.start(id)
	mine := func(names ...string) func(e runs.Event) bool {
		return func(e runs.Event) bool { return e.ID == id && action(names...)(e) }
	}
	j.await(t, 1, mine(runs.Health))
	var made struct{ ID string }
	if err := json.Unmarshal(d.do("POST", "/containers/"+id+"/exec", nil, object{"Cmd": []string{"/main", "7", "hunter2"}}), &made); err != nil {
		t.Fatal(err)
	}
	d.do("POST", "/exec/"+made.ID+"/start", nil, object{"Detach": true})
	ended := j.await(t, 1, mine(runs.ExecDie))
	// A rename marks the end of the events. A kill could interrupt a health check, and so change the status.
	d.do("POST", "/containers/"+id+"/rename", url.Values{"name": {d.name + "-renamed"}}, nil)
	j.await(t, 1, mine(runs.Rename))
	if got := j.all(t, mine(runs.Exec, runs.ExecDie, runs.Health)); len(got) != 3 || got[0].Health != "healthy" || got[1].Program != "main" || *ended[0].Exit != 7 {
		t.Errorf("%s", fmt.Sprint(got))
	}
}
