package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// openTerminal gives both ends of a pseudoterminal: what a person sees and types, and what a program has.
func openTerminal(t *testing.T, width uint16) (person, program *os.File) {
	t.Helper()
	person, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal("a pseudoterminal: ", err)
	}
	t.Cleanup(func() { person.Close() })
	fd := int(person.Fd())
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		err = unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: width})
	}
	if err == nil {
		program, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return person, program
}

// seat is a user with a data directory, whose nodes meet nobody but those of the test.
type seat struct {
	home string
	env  []string
}

func newSeat(t *testing.T, network string, env ...string) seat {
	t.Helper()
	dir := t.TempDir()
	s := seat{home: filepath.Join(dir, "data"), env: append([]string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TERM=xterm", "DOCKCHAIN_HOME=" + filepath.Join(dir, "data"), "DOCKCHAIN_NETWORK=" + network,
		"DOCKCHAIN_REGISTRY=127.0.0.1:0", "DOCKCHAIN_API=127.0.0.1:0", "DOCKCHAIN_BITTORRENT=127.0.0.1:0", "DOCKCHAIN_PEER=/ip4/127.0.0.1/tcp/0",
		"DOCKCHAIN_MDNS=false", "DOCKCHAIN_PORT_MAPPING=false", "DOCKCHAIN_FIND_PEERS=false", "DOCKCHAIN_MAINLINE_DHT=false",
		"DOCKER_HOST=tcp://127.0.0.1:9",
	}, env...)}
	return s
}

// command is this program: TestMain makes the test one, if it is called so.
func (s seat) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), exe, args...)
	c.Args[0], c.Env = "dockchain", s.env
	return c
}

// sees runs a command at a terminal, and gives all that it shows.
func (s seat) sees(t *testing.T, width uint16, args ...string) string {
	t.Helper()
	return s.answers(t, width, "", args...)
}

// answers is sees for a command that asks something.
func (s seat) answers(t *testing.T, width uint16, answer string, args ...string) string {
	t.Helper()
	person, program := openTerminal(t, width)
	c := s.command(t, args...)
	c.Stdin, c.Stdout, c.Stderr = program, program, program
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	program.Close()
	var shown strings.Builder
	buf := make([]byte, 4096)
	for {
		n, err := person.Read(buf)
		shown.Write(buf[:n])
		if answer != "" && strings.HasSuffix(shown.String(), "[y/N] ") {
			fmt.Fprintln(person, answer)
			answer = ""
		}
		if err != nil && !errors.Is(err, syscall.EIO) { // which is how it ends
			t.Error(err)
		}
		if err != nil {
			break
		}
	}
	_ = c.Wait() // a command that fails tells why
	return strings.ReplaceAll(shown.String(), "\r\n", "\n")
}

// serve runs a node until the test ends, and gives what a terminal shows until it is ready.
func (s seat) serve(t *testing.T, args ...string) string {
	t.Helper()
	person, program := openTerminal(t, 80)
	c := s.command(t, append([]string{"run"}, args...)...)
	c.Stdin, c.Stdout, c.Stderr = program, program, program
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	program.Close()
	t.Cleanup(func() {
		_ = c.Process.Signal(os.Interrupt)
		_ = c.Wait()
	})
	var shown strings.Builder
	buf := make([]byte, 4096)
	for !strings.Contains(shown.String(), "dockchain web opens its page\r\n") {
		n, err := person.Read(buf)
		shown.Write(buf[:n])
		if err != nil {
			t.Fatalf("%v after %s", err, shown.String())
		}
	}
	go func() { _, _ = io.Copy(io.Discard, person) }()
	text := strings.ReplaceAll(shown.String(), "\r\n", "\n")
	return text[strings.LastIndexByte(text, '\r')+1:] // what was said before is not there any more
}

func (s seat) output(t *testing.T, args ...string) string {
	t.Helper()
	out, err := s.command(t, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Fatalf("dockchain %s: %v: %s", strings.Join(args, " "), err, exit.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

// control is what a terminal does not show.
var control = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]`)

func TestTextFitsTerminals(t *testing.T) {
	t.Parallel()
	s := newSeat(t, "nobody")
	for _, width := range []uint16{60, 80, 200} {
		for _, args := range [][]string{{"--help"}, {"run", "--help"}, {"status"}, {"fetch", "alice/app:1", "--laod"}} {
			shown := control.ReplaceAllString(s.sees(t, width, args...), "")
			for line := range strings.Lines(shown) {
				isWord := len(strings.Fields(line)) < 2 // as a path, which has to be copied whole
				if n := displayWidth(strings.TrimRight(line, "\n")); n > int(width) && !isWord {
					t.Errorf("%v at %d columns: %d: %s", args, width, n, line)
				}
			}
			if len(shown) == 0 {
				t.Errorf("%v at %d columns: nothing", args, width)
			}
		}
	}
}

func TestShowNamesNetworkInPullCommand(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "program"), "hello")
	if _, err := buildLayout(t.Context(), filepath.Join(dir, "oci"), filepath.Join(dir, "program"), "test"); err != nil {
		t.Fatal(err)
	}
	s := newSeat(t, "show-"+randomName())
	s.serve(t)
	s.output(t, "network", "create", "acme")
	s.output(t, "publish", "oci:"+filepath.Join(dir, "oci"), "--as", "acme/me/app:1")
	shown := control.ReplaceAllString(s.sees(t, 100, "show", "acme/me/app:1"), "")
	if !regexp.MustCompile(`docker pull localhost:\d+/acme/me/app:1`).MatchString(shown) {
		t.Errorf("show prints\n%s\nwant a pull of acme/me/app:1", shown)
	}
}

func TestColour(t *testing.T) {
	t.Parallel()
	const red = "\x1b[31mdockchain:\x1b[0m"
	for _, tt := range []struct {
		name string
		env  []string
		args []string
		want bool
	}{
		{"a terminal", nil, nil, true},
		{"NO_COLOR", []string{"NO_COLOR=1"}, nil, false},
		{"an empty NO_COLOR", []string{"NO_COLOR="}, nil, true},
		{"the flag is stronger", []string{"NO_COLOR=1"}, []string{"--color", "always"}, true},
		{"never", nil, []string{"--color", "never"}, false},
		{"a terminal without", []string{"TERM=dumb"}, nil, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newSeat(t, "nobody", tt.env...)
			if shown := s.sees(t, 80, append([]string{"status"}, tt.args...)...); strings.Contains(shown, red) != tt.want {
				t.Errorf("%q", shown)
			}
		})
	}
	s := newSeat(t, "nobody")
	if out, _ := s.command(t, "status").CombinedOutput(); strings.Contains(string(out), "\x1b") {
		t.Errorf("in a pipe: %q", out)
	}
}

// slowEngine is a Docker Engine with one image, which it packs for a while before a byte comes.
func slowEngine(t *testing.T, archive string, packing time.Duration) (host string) {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		switch path := r.URL.Path; {
		case strings.HasSuffix(path, "/_ping"):
		case strings.HasSuffix(path, "/images/get"):
			time.Sleep(packing) // what is tested is what a person sees meanwhile
			http.ServeFile(w, r, archive)
		case strings.Contains(path, "/images/") && strings.HasSuffix(path, "/json"):
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"Id":"sha256:`+strings.Repeat("ab", 32)+`","RepoTags":["hello:1"],"Size":140000000}`)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return "tcp://" + s.Listener.Addr().String()
}

// Checks the terminal output of a new user's first commands, with two nodes.
func TestFirstMinutes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program, archive := filepath.Join(dir, "program"), filepath.Join(dir, "hello.tar")
	if err := os.WriteFile(program, []byte("hello"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := buildLayout(t.Context(), filepath.Join(dir, "oci"), program, "test"); err != nil {
		t.Fatal(err)
	}
	network := "minutes-" + randomName()
	a, b := newSeat(t, network, "DOCKER_HOST="+slowEngine(t, archive, 2*time.Second)), newSeat(t, network)
	want := func(what, shown, pattern string) {
		t.Helper()
		if !regexp.MustCompile(pattern).MatchString(control.ReplaceAllString(shown, "")) {
			t.Errorf("%s shows\n%s\nwant %s", what, shown, pattern)
		}
	}
	want("run", a.serve(t), `(?m)^ready · open network minutes-\w+ · no peers yet · registry localhost:\d+\n`+
		`  to cache an image   docker pull localhost:\d+/docker.io/library/redis\n  to keep an image    dockchain pin IMAGE\n`+
		`  to publish images   dockchain publish IMAGE\n  to find images      dockchain search WORD\nThe network \S+ is open: anybody who knows its name can\sjoin.\ndockchain web opens its page\n$`)
	address := regexp.MustCompile(`(?m)^address +(/ip4/127\S+)`).FindStringSubmatch(a.output(t, "status"))
	if address == nil {
		t.Fatal("no address of the first node")
	}
	want("run", b.serve(t, "--bootstrap", address[1]), `^ready · open network minutes-\w+ · 1 peer · `)

	a.output(t, "publish", "oci:"+filepath.Join(dir, "oci"), "--as", "me/first:1")
	a.output(t, "fetch", "me/first:1", "--export", "docker-archive:"+archive)
	shown := a.sees(t, 80, "publish", "hello:1")
	want("publish", shown, `Docker is exporting hello:1`)
	want("publish", shown, `(?m)^published  me/hello:1  sha256:[0-9a-f]{12}\nelsewhere  dockchain fetch 'magnet:\?xt=urn:btih:[0-9a-f]{40}&\S+' --load\n$`)
	withAddress := `magnet:\S+&x\.dc=` + regexp.QuoteMeta(address[1]) + `\S*&x\.author=bafkrei[a-z2-7]{52}\b`
	want("publish", shown, withAddress)
	want("show", a.sees(t, 80, "show", "me/hello:1"), withAddress)

	for deadline := time.Now().Add(patience); !strings.Contains(b.output(t, "search", "hello", "-o", "name"), "hello:1"); {
		if time.Now().After(deadline) {
			t.Fatal("the other node does not hear of it")
		}
		time.Sleep(50 * time.Millisecond)
	}
	want("search", b.sees(t, 80, "search", "hello"), `(?m)^bafkrei.…\w{4}/hello:1\n  signed by a stranger  [\d.]+ kB\n  \| dockchain\n`)
	ref := strings.TrimSpace(b.output(t, "search", "hello", "-o", "name"))
	want("fetch --load without Docker", b.sees(t, 80, "fetch", ref, "--load"), `cannot\s+reach the Docker Engine`)
	want("images", b.output(t, "images"), `(?m)^0 images, `) // it was said before the download
	want("fetch", b.sees(t, 80, "fetch", ref), `(?m)^accepted  signed by a stranger\nfetched   bafkrei.…\w{4}/hello:1  [\d.]+ kB\n$`)
	for line := range strings.Lines(control.ReplaceAllString(b.sees(t, 80, "verify", ref), "")) {
		if line = line[strings.LastIndexByte(line, '\r')+1:]; displayWidth(line) > 81 && !strings.Contains(line, "sha256:") {
			t.Errorf("verify has a wide line: %s", line)
		}
	}
	want("images", b.sees(t, 80, "images"), `(?m)^bafkrei.…\w{4}/hello:1 `)
	want("images in a pipe", b.output(t, "images"), `(?m)^bafkrei[a-z2-7]{52}/hello:1 `)

	unknown := "magnet:?xt=urn:btih:" + strings.Repeat("0123456789", 4)
	want("a link that nobody has", b.sees(t, 80, "fetch", unknown, "--timeout", "3s"), `nobody has it yet; asking 1 peer for \d s more`)
}

// The first publish prompts in one line, with the size if known, and can be declined. The test node only uses the
// public network's name: it listens on loopback, with peer discovery off.
func TestFirstPublishAsks(t *testing.T) {
	t.Parallel()
	s := newSeat(t, publicNetwork, "DOCKER_HOST="+slowEngine(t, "/nowhere", 0))
	s.serve(t)
	const question = "hello:1, 140 MB, becomes public under your name, for good. Publish? [y/N] "
	if shown := s.answers(t, 80, "n", "publish", "hello:1"); !strings.Contains(shown, question+"n\n") || !strings.Contains(shown, "nothing was published") {
		t.Errorf("a no: %s", shown)
	}
	if out := s.output(t, "ledger", "log", "me", "-o", "json"); strings.Contains(out, `"release"`) {
		t.Errorf("it is published all the same: %s", out)
	}
	if shown := s.answers(t, 80, "y", "publish", "hello:1"); strings.Contains(shown, "nothing was published") {
		t.Errorf("a yes: %s", shown)
	}
	if shown := s.sees(t, 80, "publish", "hello:1", "--yes"); strings.Contains(shown, "[y/N]") {
		t.Errorf("with --yes: %s", shown)
	}
}
