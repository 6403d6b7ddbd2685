//go:build e2e

package clients

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A stickLab has an office whose node reaches a registry, under the names docker.io and quay.io, and a ship's that does not.
type stickLab struct {
	t            *testing.T
	dir          string
	origin       *fixture.Origin
	office, ship *testnet.Node
	skopeo       tool.Client
	binDir       string // has the dockchain program
	oras         string // path of that program, if the test needs it
	texts        int    // counts the calls of newText
}

func newStickLab(t *testing.T) *stickLab { return newStickLabWith(t, filepath.Dir(fixture.Program(t))) }

// newStickLabWith uses the program in binDir, which saves a sandbox from linking it again.
func newStickLabWith(t *testing.T, binDir string) *stickLab {
	l := &stickLab{
		t:      t,
		dir:    t.TempDir(),
		origin: fixture.NewOrigin(t),
		skopeo: tool.New(t, "skopeo", "--insecure-policy"),
		binDir: binDir,
	}
	withReferrers := fixture.NewMemoryRegistry(registry.WithReferrersSupport(true))
	l.origin.Set(func() {
		l.origin.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			hasAPI := strings.HasPrefix(r.URL.Path, "/v2/"+referrersOrg+"/")
			if hasAPI {
				withReferrers.ServeHTTP(w, r)
			}
			return hasAPI
		}
	})
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		if cfg.Mirror = "127.0.0.1:0"; i == 0 {
			cfg.Upstream.Instead = map[string]string{"docker.io": l.origin.Host, "quay.io": l.origin.Host}
		}
	}).Start()
	l.office, l.ship = net.Node(0), net.Node(1)
	return l
}

// push puts a new image into the registry, and returns its digest.
func (l *stickLab) push(name string) string {
	image := fixture.UnpackableImage(l.t)
	l.skopeo.Must("copy", "--preserve-digests", "--dest-tls-verify=false", "oci:"+image.Dir, "docker://"+l.origin.Host+"/"+name)
	return image.Root.Digest.String()
}

// run types a command on the machine of n, which must succeed.
func (l *stickLab) run(n *testnet.Node, command string) string {
	l.t.Helper()
	out, code := l.try(n, command)
	if code != 0 {
		l.t.Fatalf("%s exits with %d, want 0:\n%s", command, code, withoutProgress(out))
	}
	return out
}

// try types a command on the machine of n, and returns its output and exit code.
func (l *stickLab) try(n *testnet.Node, command string) (out string, code int) {
	l.t.Helper()
	sh := tool.New(l.t, "sh", "-ec")
	sh.Env = []string{"DOCKCHAIN_HOME=" + n.Home(), "PATH=" + l.binDir + ":" + os.Getenv("PATH")}
	out, err := sh.Try("cd " + l.dir + "\n" + command)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return out, exit.ExitCode()
	}
	if err != nil {
		l.t.Fatalf("%s: %v", command, err)
	}
	return out, 0
}

var progressLine = regexp.MustCompile(`(?m)^.* \d+ % .*\n`)

func withoutProgress(out string) string { return progressLine.ReplaceAllString(out, "") }

func (l *stickLab) cosign() tool.Client {
	cosign := tool.New(l.t, "cosign")
	cosign.Env = []string{"COSIGN_PASSWORD=", "HOME=" + l.dir}
	return cosign
}

func readStickFile(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func writeStickFile(t *testing.T, path string, b []byte) {
	t.Helper()
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestStickPage(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newStickLab(t)
	postgres := l.push("library/postgres:17")
	alice := l.office.PublishLayout("app:1.0", fixture.UnpackableImage(t)).Author
	l.office.PublishLayout("app:1.1", fixture.UnpackableImage(t))
	l.run(l.office, "dockchain alias add alice "+alice)
	l.run(l.ship, "dockchain setup docker")
	sandbox.StartDocker(t)
	hello(t, "saved:1")
	l.run(l.ship, "docker save -o saved.tar saved:1; docker rmi saved:1")
	l.skopeo.Must("copy", "oci:"+fixture.UnpackableImage(t).Dir, "oci:"+l.dir+"/vendor")

	page := fixture.PageCommands(t, testenv.ModulePath("docs/air-gap.md"))
	adapt := strings.NewReplacer("/media/stick", l.dir+"/stick", "AUTHOR-ID", alice)
	for _, step := range []struct {
		heading string
		at      *testnet.Node
	}{{"Write a stick", l.office}, {"Import it", l.ship}, {"Later sticks", l.office}, {"Files of other tools", l.ship}} {
		if len(page[step.heading]) == 0 {
			t.Fatalf("the page has no commands under %q", step.heading)
		}
		l.run(step.at, adapt.Replace(strings.Join(page[step.heading], "\n")))
	}
	fixture.WantWords(t, "inspect", mustDocker(t, "inspect", "--format", "{{.RepoDigests}}", "postgres:17"), postgres)
	fixture.WantWords(t, "pin", l.run(l.ship, "dockchain pin oci:april"), "alice/app:1.1", "on an earlier stick")
	fixture.WantWords(t, "pin ls", l.run(l.ship, "dockchain pin ls"), "postgres:17", "saved:1", "quay.io/org/app:1.0")
	mustDocker(t, "run", "--rm", "--network", "none", "saved:1")
}

// Docker, containerd and skopeo read a stick that also has signatures and artifacts, and list only its images.
func TestToolsReadSticks(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newStickLab(t)
	pushed := map[string]*content{}
	for repo, kind := range map[string]contentKind{
		"app": singleImage, "multi": platformIndex, "pinned": singleImage, "chart": helmChart, "rules": artifactIndex,
	} {
		c := l.pushKind(stickRepo("quay.io/org/"+repo), kind, runtime.GOARCH)
		l.tag(c, "v-"+repo)
		l.pushSigTag(c)
		l.pushBundle(c)
		pushed[repo] = c
	}
	l.office.PublishLayout("own:2", fixture.UnpackableImage(t))
	byDigest := pushed["pinned"].String()
	l.run(l.office, "dockchain fetch quay.io/org/chart:v-chart quay.io/org/app:v-app quay.io/org/rules:v-rules "+
		"quay.io/org/multi:v-multi "+byDigest+" me/own:2 --with-signatures --export oci-archive:stick.tar")
	file := l.dir + "/stick.tar"

	t.Run("skopeo", func(t *testing.T) {
		skopeo := tool.New(t, "skopeo", "--insecure-policy")
		fixture.WantWords(t, "skopeo", skopeo.Must("inspect", "oci-archive:"+file+":v-app"), pushed["app"].Digest.String())
	})
	t.Run("docker", func(t *testing.T) {
		docker := tool.Docker(t)
		docker.Must("load", "--input", file)
		// Docker has no tag for an image that was named by its digest.
		want := []string{"own:2", "quay.io/org/app:v-app", "quay.io/org/multi:v-multi", "untagged"}
		const format = `{{if eq .Tag "<none>"}}untagged{{else}}{{.Repository}}:{{.Tag}}{{end}}`
		got := strings.Fields(docker.Must("images", "--all", "--format", format))
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("docker images = %q, want %q\n%s", got, want, docker.Must("images", "--all", "--digests"))
		}
		docker.Must("save", "--output", l.dir+"/saved.tar", "quay.io/org/app:v-app")
		if out, code := l.try(l.ship, "dockchain pin docker-archive:saved.tar"); code != 0 {
			t.Errorf("the import of what Docker saved again exits with %d, want 0:\n%s", code, out)
		}
	})
	imports := map[string][]string{"ctr": {"import", file}}
	if sandbox.Current() == sandbox.Sid { // 1.6 always imports like this, and 1.7 by default
		imports["ctr-local"] = []string{"import", "--local", file}
	}
	for name, args := range imports {
		t.Run(name, func(t *testing.T) {
			ctr := tool.StartContainerd(t, nil)
			ctr.Args = append(ctr.Args, "images")
			if out, err := ctr.Try(args...); err != nil {
				t.Errorf("ctr images %s: %v, want success:\n%s", strings.Join(args, " "), err, out)
			}
			want := []string{"docker.io/library/own:2", "quay.io/org/app:v-app", "quay.io/org/multi:v-multi", byDigest}
			got := strings.Fields(ctr.Must("ls", "--quiet"))
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("ctr images ls = %q, want %q", got, want)
			}
			fixture.WantWords(t, "ctr images ls", ctr.Must("ls"), pushed["app"].Digest.String(), pushed["multi"].Digest.String())
			if checked := ctr.Must("check"); strings.Count(checked, " true") != len(want) {
				t.Errorf("ctr images check:\n%s\nwant %d unpacked images", checked, len(want))
			}
		})
	}
}

// cosign verifies both of its formats inside the site, whichever tool has carried them.
func TestStickCarriesSignatures(t *testing.T) {
	t.Parallel()
	oras := tool.Build(t, "oras", "oras.land/oras/cmd/oras") // first outside the sandbox, which would discard it
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newStickLab(t)
	cosign := l.cosign()
	cosign.Must("generate-key-pair", "--output-key-prefix", l.dir+"/vendor")
	const bundle, older = "--new-bundle-format=true", "--new-bundle-format=false"
	formats := map[string]string{"bundle": bundle, "older": older, "oras": bundle, "saved-bundle": bundle, "saved-older": older}
	for repo, format := range formats {
		l.push("org/" + repo + ":1")
		cosign.Must("sign", format, "--yes", "--key", l.dir+"/vendor.key", "--use-signing-config=false", "--tlog-upload=false",
			"--sign-container-identity", "quay.io/org/"+repo, l.origin.Host+"/org/"+repo+":1")
	}
	l.run(l.office, "dockchain fetch quay.io/org/bundle:1 quay.io/org/older:1 --with-signatures --export oci:stick")
	oras.Must("cp", "--recursive", "--from-plain-http", "--to-oci-layout", l.origin.Host+"/org/oras:1", l.dir+"/oras:1")
	l.run(l.ship, `dockchain trust add vendor vendor.pub; dockchain trust require 1 'quay.io/org/*'
		dockchain pin oci:stick; dockchain pin oci:oras --as quay.io/org/oras`)
	for _, repo := range []string{"saved-bundle", "saved-older"} {
		cosign.Must("save", "--dir", l.dir+"/"+repo, l.origin.Host+"/org/"+repo+":1")
		l.run(l.ship, "dockchain pin oci:"+repo+" --as quay.io/org/"+repo+":1")
	}
	for repo, format := range formats {
		name := l.ship.Addresses().Registry + "/quay.io/org/" + repo + ":1"
		cosign.Must("verify", format, "--key", l.dir+"/vendor.pub", "--insecure-ignore-tlog=true", name)
		l.skopeo.Must("copy", "--src-tls-verify=false", "docker://"+name, "dir:"+t.TempDir())
	}
}

// The export goes on after an image that does not fit, and completes a stick that was pulled out.
func TestStickThatIsFullOrPulledOut(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	dir, resize := fixture.SmallDisk(t, 1)
	l := newStickLab(t)
	l.office.Publish("large:1", testnet.Image{Seed: 1, Layers: []int64{2 << 20}})
	l.office.Publish("small:1", fixture.TinyImage(2))
	export := "dockchain fetch me/large:1 me/small:1 --export oci:" + dir
	fixture.WantWords(t, "fetch", l.run(l.office, export+" --with-signatures 2>&1 || echo exit $?"),
		"exported me/small:1", "me/large:1: the stick is full", "exit 3")
	fixture.WantWords(t, "pin", l.run(l.ship, "dockchain pin oci:"+dir), "/small:1")

	resize(8)
	l.run(l.office, "truncate --size 0 "+dir+"/index.json "+dir+"/dockchain.json; "+export)
	fixture.WantWords(t, "pin", l.run(l.ship, "dockchain pin oci:"+dir), "/small:1", "/large:1")
}
