//go:build e2e

package clients

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// An accountLab is a machine on which the user owner runs a node that has a login. dave is in Docker's group, and carol
// is in the group builders.
type accountLab struct {
	t               *testing.T
	sh              tool.Client
	node            *testnet.Process
	public, private *fixture.Origin
}

const accountsSetup = `set -e
mount -t tmpfs home /home # podman cannot store images on an overlay
groupadd -f docker; groupadd builders
useradd -m owner; useradd -m -G docker dave; useradd -m -G builders carol
install "$0" /home/dockchain; cp -r "$1" /home/image; chmod -R a+rX /home/image
install -d -o owner -m 700 /home/owner/.docker; echo "$2" >/home/owner/.docker/config.json`

func newAccountLab(t *testing.T) *accountLab {
	l := &accountLab{t: t, sh: tool.New(t, "sh", "-c"), public: fixture.NewOrigin(t), private: fixture.NewOrigin(t)}
	l.public.Push(fixture.CompressibleImage(t, 1, 1000), "1")
	l.private.Push(fixture.CompressibleImage(t, 2, 1000), "1")
	l.private.RequireLogin()
	login := fmt.Sprintf(`{"auths":{%q:{"auth":%q}}}`, l.private.Host, base64.StdEncoding.EncodeToString([]byte("alice:right")))
	l.sh.Must(accountsSetup, fixture.Program(t), fixture.UnpackableImage(t).Dir, login)
	l.start()
	return l
}

// as returns the words that run a command as user.
func as(user string) []string {
	return []string{
		"setpriv", "--reuid", user, "--regid", user, "--init-groups",
		"env", "-i", "-C", "/home", "PATH=/home:" + os.Getenv("PATH"), "HOME=/home/" + user, "XDG_RUNTIME_DIR=/home/" + user,
	}
}

func (l *accountLab) start(flags ...string) {
	if l.node != nil {
		l.node.Stop()
	}
	flags = append(flags, "--peer", "/ip4/127.0.0.1/tcp/0", "--registry", "127.0.0.1:5000", "--mirror", "127.0.0.1:5005")
	l.node = testnet.RunWithin(l.t, as("owner"), "/home/dockchain", "/home/owner/node", flags...)
}

// client returns user's program, with its first arguments.
func (l *accountLab) client(user string, command ...string) tool.Client {
	line := append(as(user), command...)
	return tool.New(l.t, line[0], line[1:]...)
}

// pull and push use skopeo.
func (l *accountLab) pull(user, image string) (string, error) {
	return l.client(user, "skopeo", "--insecure-policy", "copy", "--src-tls-verify=false").
		Try("docker://localhost:5000/"+image, "dir:/home/"+user+"/pulled")
}

func (l *accountLab) push(user, image string) (string, error) {
	return l.client(user, "skopeo", "--insecure-policy", "copy", "--dest-tls-verify=false").
		Try("oci:/home/image", "docker://localhost:5000/"+image)
}

// get asks for a manifest as the user with the given name or number, and returns the response. Unlike skopeo, it can
// name a registry that has a port.
func (l *accountLab) get(user, port, path string) string {
	const script = `exec 3<>/dev/tcp/127.0.0.1/$0 && printf 'GET /v2/%s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$1" >&3 && cat <&3`
	return tool.New(l.t, "setpriv", "--reuid", user, "--regid", "65534", "--clear-groups", "bash", "-c").Must(script, port, path)
}

func (l *accountLab) wantStatus(user, path, status string) {
	l.t.Helper()
	if got := l.get(user, "5000", path); !strings.HasPrefix(got, "HTTP/1.0 "+status) {
		l.t.Errorf("%s asks for %s, and gets, instead of %s:\n%s", user, path, status, got)
	}
}

func (l *accountLab) succeeds(out string, err error) {
	l.t.Helper()
	if err != nil {
		l.t.Errorf("%v\n%s", err, out)
	}
}

func (l *accountLab) refusesCarol(out string, err error) {
	l.t.Helper()
	if err == nil {
		l.t.Errorf("carol is not refused:\n%s", out)
	}
	fixture.WantWords(l.t, "carol's client", out, "user carol", "only public images", "local_users")
}

func TestThreatOtherAccount(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newAccountLab(t)
	public, private := l.public.Host+"/org/app/manifests/1", l.private.Host+"/org/app/manifests/1"
	dockchain := l.client("owner", "dockchain", "--home", l.node.Home())

	// The owner's clients need no step. Docker starts after the node.
	podman := l.client("owner", "podman", "--storage-driver", "vfs", "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	l.succeeds(l.push("owner", "me/app:1"))
	podman.Must("pull", "--tls-verify=false", "localhost:5000/me/app:1")
	podman.Must("push", "--tls-verify=false", "localhost:5000/me/app:1", "localhost:5000/me/app:pushed")
	docker := tool.Docker(t)
	docker.Must("pull", "localhost:5000/me/app:pushed")
	docker.Must("tag", "localhost:5000/me/app:pushed", "localhost:5000/local:1")
	docker.Must("push", "localhost:5000/local:1")
	tool.StartContainerd(t, nil).Must("images", "pull", "--plain-http", "localhost:5000/local:1")
	l.succeeds(l.push("dave", "me/dave:1"))
	ownersContainer := strings.TrimSpace(l.sh.Must(`grep ^owner: /etc/subuid | cut -d: -f2`))
	for _, user := range []string{"owner", "root", "dave", ownersContainer} {
		l.wantStatus(user, private, "200")
	}
	dockchain.Must("publish", "docker://localhost:5000/local:1", "--as", "me/app:1", "--yes")
	dockchain.Must("repo", "set", "me/app", "--publish-on-push", "--yes")

	// Other accounts get only what is public, also by way of the node itself.
	l.succeeds(l.pull("carol", "me/app:1"))
	l.refusesCarol(l.pull("carol", "me/app:pushed"))
	l.refusesCarol(l.pull("carol", "local:1"))
	l.refusesCarol(l.push("carol", "me/app:carol"))
	l.wantStatus("owner", "127.0.0.1:5000/local/manifests/1", "200")
	carolsContainer := strings.TrimSpace(l.sh.Must(`grep ^carol: /etc/subuid | cut -d: -f2`))
	for _, user := range []string{"carol", "nobody", carolsContainer} {
		l.wantStatus(user, public, "200")
		for _, path := range []string{private, "_catalog", "127.0.0.1:5000/local/manifests/1"} {
			l.wantStatus(user, path, "403")
		}
	}
	fixture.WantWords(t, "the tags", l.get("carol", "5000", l.private.Host+"/org/app/tags/list"), " 403 ", "user carol")
	byMirror := "org/app/manifests/1?ns=" + l.private.Host
	fixture.WantWords(t, "the mirror", l.get("owner", "5005", byMirror), " 200 ")
	fixture.WantWords(t, "the mirror", l.get("carol", "5005", byMirror), " 404 ", "user carol")
	report, _ := dockchain.Try("doctor") // it fails without a network
	fixture.WantWords(t, "doctor", report, "user carol", "user nobody", "local_users")

	// Joining Docker's group needs no restart.
	l.sh.Must("usermod -aG docker carol")
	l.succeeds(l.pull("carol", "local:1"))
	l.sh.Must("gpasswd -d carol docker")

	dockchain.Must("config", "set", "local_users", "@builders")
	l.start()
	l.succeeds(l.push("carol", "carol:1"))
	l.wantStatus("nobody", private, "403")
	l.start("--local-users", "all")
	l.wantStatus("nobody", private, "200")
}
