//go:build e2e

package network

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/testenv"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
	"github.com/dockchains/dockchain/testnet/netns"
)

// containerUser types the commands of docs/container.md at a machine with a Docker Engine and
// its own network, beside the desk of somebody who runs a node.
type containerUser struct {
	t      *testing.T
	place  *netns.Place
	docker tool.Client
	env    []string
	words  *strings.Replacer // what the page cannot know
}

func newContainerUser(l *siteLab) *containerUser {
	l.t.Helper()
	place, err := l.desks[0].place.Neighbour()
	if err != nil {
		l.t.Fatal(err)
	}
	for _, line := range []string{"link add docker0 type bridge", "addr add 172.17.0.1/16 dev docker0", "link set docker0 up"} {
		if out, err := place.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			l.t.Fatalf("ip %s: %v: %s", line, err, out)
		}
	}
	dir := l.t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sudo"), []byte("#!/bin/sh\nexec \"$@\"\n"), 0o755); err != nil {
		l.t.Fatal(err)
	}
	u := &containerUser{t: l.t, place: place, docker: tool.StartEngine(l.t, place.WithinNet(), "docker0", "{}")}
	u.env = []string{"DOCKER_HOST=" + u.docker.Args[1], "DOCKCHAIN_HOME=" + l.desks[0].home, "PATH=" + dir + ":" + filepath.Dir(l.bin) + ":" + os.Getenv("PATH")}
	image := filepath.Join(dir, "image")
	u.words = strings.NewReplacer("-out image", "-out "+image+" -program linux/amd64="+l.bin, "-C image", "-C "+image, "oci:image", "oci:"+image, "/srv/dockchain", filepath.Join(dir, "data"))
	l.t.Cleanup(func() {
		if out, err := exec.Command("docker", "-H", u.docker.Args[1], "rm", "-f", "dockchain").CombinedOutput(); err != nil {
			l.t.Errorf("removing the container: %v: %s", err, out)
		}
	})
	return u
}

// typed runs commands of the page, each once the node answers that one before started.
func (u *containerUser) typed(commands ...string) string {
	u.t.Helper()
	if len(commands) == 0 {
		u.t.Error("the page has no commands there")
	}
	var said []byte
	for _, c := range commands {
		cmd := u.place.Command("bash", "-o", "pipefail", "-c", u.words.Replace(c))
		cmd.Dir, cmd.Env = testenv.ModulePath(), append(os.Environ(), u.env...)
		out, err := cmd.CombinedOutput()
		u.t.Logf("$ %s\n%s", c, out)
		if err != nil {
			u.t.Fatalf("%s: %v", c, err)
		}
		if strings.HasPrefix(c, "docker run -d") {
			u.answers()
		}
		said = append(said, out...)
	}
	return string(said)
}

func (u *containerUser) answers() {
	u.t.Helper()
	testnet.AwaitNil(u.t, "the node in the container", func() error {
		out, err := u.docker.Try("exec", "dockchain", "dockchain", "peers", "-o", "name")
		if err != nil {
			logs, _ := u.docker.Try("logs", "--tail", "5", "dockchain")
			return fmt.Errorf("%w: %s%s", err, out, logs)
		}
		return nil
	})
}

// openPage opens the node's page from the machine around the container, as docs/page.md says.
func (u *containerUser) openPage() {
	u.t.Helper()
	printed := u.typed(fixture.PageCommands(u.t, testenv.ModulePath("docs/page.md"))["In a container"]...)
	testenv.OpenPage(u.t, &http.Transport{DialContext: u.place.DialContext}, printed)
}

// again removes the container, as for an update.
func (u *containerUser) again() {
	u.t.Helper()
	u.docker.Must("rm", "-f", "dockchain")
}

// hub has the node take a registry of the lab for docker.io.
func (u *containerUser) hub(host string) {
	u.t.Helper()
	volume := strings.TrimSpace(u.docker.Must("volume", "inspect", "-f", "{{.Mountpoint}}", "dockchain"))
	dir := filepath.Join(volume, ".config", "dockchain")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		u.t.Fatal(err)
	}
	settings := fmt.Sprintf("[upstream]\ninsecure = [%q]\ninstead = { \"docker.io\" = %[1]q }\n", host)
	if err := os.WriteFile(filepath.Join(dir, "config.toml"), []byte(settings), 0o644); err != nil {
		u.t.Fatal(err)
	}
	u.docker.Must("restart", "dockchain")
	u.answers()
}

// composed is the docker run of the page's compose file: docker compose is no package of
// Debian's. What it does not know in the file is a failure.
func composed(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(text)
	if block == nil {
		t.Fatal("the page has no compose file")
	}
	var file struct {
		Services map[string]struct {
			Image, Command, Restart, Tmpfs string
			ReadOnly                       bool     `yaml:"read_only"`
			CapDrop                        []string `yaml:"cap_drop"`
			SecurityOpt                    []string `yaml:"security_opt"`
			Ports, Volumes                 []string
		}
		Volumes map[string]any
	}
	d := yaml.NewDecoder(strings.NewReader(string(block[1])))
	d.KnownFields(true)
	if err := d.Decode(&file); err != nil {
		t.Fatalf("the compose file: %v", err)
	}
	s, ok := file.Services["dockchain"]
	if !ok {
		t.Fatal("the compose file has no service dockchain")
	}
	line := []string{"docker run -d --name dockchain --restart", s.Restart, fmt.Sprintf("--read-only=%t", s.ReadOnly), "--tmpfs", s.Tmpfs}
	for flag, values := range map[string][]string{"--cap-drop": s.CapDrop, "--security-opt": s.SecurityOpt, "-p": s.Ports, "-v": s.Volumes} {
		for _, v := range values {
			line = append(line, flag, v)
		}
	}
	return strings.Join(append(line, s.Image, s.Command), " ")
}

// TestContainer runs the commands in docs/container.md verbatim, and uploads the image as docs/clusters.md does.
func TestContainer(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	file := testenv.ModulePath("docs/container.md")
	page := fixture.PageCommands(t, file)
	l := newSiteLab(t, 1)
	u := newContainerUser(l)
	hub := tool.New(t, "skopeo", "--insecure-policy")
	hub.Must("copy", "--dest-tls-verify=false", "oci:"+fixture.UnpackableImage(t).Dir, "docker://"+l.gate.To+"/library/postgres:17")

	start := page["In a container"]
	u.typed(start[:len(start)-1]...)
	u.hub(l.host)
	u.typed(start[len(start)-1])
	u.typed(page["Commands"]...)
	u.separatesAccounts()
	u.openPage()

	u.again()
	u.typed(page["With published ports"]...)
	u.docker.Must("tag", "localhost:5000/docker.io/library/postgres:17", "localhost:5000/me/small:1")
	u.docker.Must("push", "localhost:5000/me/small:1")
	u.openPage()
	u.refused(l.desks[0].place)

	u.again()
	u.typed(composed(t, file))
	u.docker.Must("restart", "dockchain")
	u.answers()
	if out := u.docker.Must("exec", "dockchain", "dockchain", "repo", "ls"); !strings.Contains(out, "small") {
		t.Errorf("after new containers and a restart: %s", out)
	}
	u.docker.Must("stop", "dockchain")
	if code := strings.TrimSpace(u.docker.Must("inspect", "-f", "{{.State.ExitCode}}", "dockchain")); code != "0" {
		t.Errorf("docker stop: exit code %s", code)
	}

	u.again()
	u.typed(page["Data and updates"]...)
	for _, c := range page["In a container"] {
		if strings.HasPrefix(c, "docker run") {
			u.typed(strings.Replace(c, "dockchain:/data", "/srv/dockchain:/data", 1))
		}
	}
	u.typed(page["Give it to others"]...)
}

// separatesAccounts checks a container with the host's network. Its node runs as nobody, but only Docker and the node
// itself have its owner's rights.
func (u *containerUser) separatesAccounts() {
	u.t.Helper()
	u.docker.Must("tag", "localhost:5000/docker.io/library/postgres:17", "localhost:5000/pushed:1")
	u.docker.Must("push", "localhost:5000/pushed:1")
	u.typed("docker exec dockchain dockchain publish docker://localhost:5000/pushed:1 --as me/released:1 --yes")
	const inspect = "setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/none REGISTRY_AUTH_FILE=/none " +
		"skopeo inspect --raw --tls-verify=false docker://localhost:5000/"
	u.typed(inspect + "me/released:1")
	fixture.WantWords(u.t, "nobody's skopeo", u.typed("! "+inspect+"pushed:1"), "user 65534", "local_users")
}

// asker is a program that prints the answer of a web server: there is none in the image.
const asker = `package main

import ("io"; "net/http"; "os")

func main() {
	r, err := http.Get(os.Args[1])
	if err != nil { println(err.Error()); return }
	println(r.StatusCode)
	io.Copy(os.Stderr, r.Body)
}`

// refused looks at what the page says of who is not answered, with ports that are published on
// 127.0.0.1.
func (u *containerUser) refused(other *netns.Place) {
	u.t.Helper()
	dir := u.t.TempDir()
	source, program := filepath.Join(dir, "asker.go"), filepath.Join(dir, "asker")
	if err := os.WriteFile(source, []byte(asker), 0o600); err != nil {
		u.t.Fatal(err)
	}
	build := exec.CommandContext(u.t.Context(), "go", "build", "-o", program, source)
	build.Env = append(os.Environ(), "CGO_ENABLED=0") // the image has no libraries
	if out, err := build.CombinedOutput(); err != nil {
		u.t.Fatalf("building: %v\n%s", err, out)
	}
	container := strings.TrimSpace(u.docker.Must("inspect", "-f", "{{.NetworkSettings.IPAddress}}", "dockchain"))
	for address, want := range map[string]string{
		container + ":5000/v2/": "--only-this-machine", container + ":4780/healthz": "--only-this-machine", "172.17.0.1:5000/v2/": "refused",
	} {
		out := u.docker.Must("run", "--rm", "-v", program+":/asker:ro", "--entrypoint", "/asker", "localhost/dockchain", "http://"+address)
		if !strings.Contains(out, want) {
			u.t.Errorf("another container asks %s: %s", address, out)
		}
	}
	if out, _ := other.Command(program, "http://"+u.place.Inside.String()+":5000/v2/").CombinedOutput(); !strings.Contains(string(out), "refused") {
		u.t.Errorf("another machine: %s", out)
	}
	out, err := u.docker.Try("run", "--rm", "localhost/dockchain", "run", "--registry", "0.0.0.0:5000")
	if err == nil || !strings.Contains(out, "--only-this-machine") {
		u.t.Errorf("without a promise: %v: %s", err, out)
	}
}
