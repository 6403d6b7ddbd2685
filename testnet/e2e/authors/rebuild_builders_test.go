//go:build e2e

package authors

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Alice builds with buildah on a base of Debian's programs. Bob runs the script of rebuild with each builder, as docs/rebuilding.md says.
func TestRebuildWithBuilders(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	sandbox.StartDocker(t)
	nodes := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	alice, bob := userOf(t, nodes.Node(0)), userOf(t, nodes.Node(1))
	name := "app" + fixture.Unique()
	alice.types(`set -e; programs='/bin/sh /usr/bin/ln /usr/bin/rm /usr/bin/chmod /usr/bin/tac'
mkdir -p base/dev base/etc base/proc base/run base/sys base/usr/local/bin
cp --parents --dereference $programs $(ldd $programs | grep -o '/lib[^ ]*' | sort -u) base
tar -C base -cf base.tar .`, 0)
	alice.types("docker import base.tar localhost/"+name+"-base:1 && docker save -o base.saved localhost/"+name+"-base:1", 0)
	for _, u := range []*shellUser{&alice, &bob} {
		store := fmt.Sprintf("[storage]\ndriver = \"vfs\"\ngraphroot = %q\nrunroot = %q\n", u.dir+"/store", testnet.Home(t))
		if err := os.WriteFile(u.dir+"/storage.conf", []byte(store), 0o600); err != nil {
			t.Fatal(err)
		}
		u.env = append(u.env, "CONTAINERS_STORAGE_CONF="+u.dir+"/storage.conf", "BUILDAH_ISOLATION=chroot", "DOCKER_BUILDKIT=0")
		u.types("buildah pull -q docker-archive:"+alice.dir+"/base.saved", 0)
	}
	commit := strings.TrimSpace(alice.types(`git init -q app.git && cd app.git && echo 'echo hello' > app && cat > Dockerfile <<'END'
FROM localhost/`+name+`-base:1
ARG SOURCE_DATE_EPOCH
COPY app /usr/local/bin/
RUN echo "built at $SOURCE_DATE_EPOCH" > /etc/built && ln /etc/built /etc/also && rm /usr/bin/tac && chmod 755 /usr/local/bin/app
CMD ["app"]
END
commit() { git add . && git -c user.name=A -c user.email=a@example.org commit -qm "$1"; }
commit first && git rev-parse HEAD && echo later > app && commit second`, 0))
	url := "git://" + serveGit(t, alice.dir) + "/app.git"
	fixTimes := "--rewrite-timestamp"
	if sandbox.Current() == sandbox.Bookworm {
		fixTimes = "--timestamp 1700000000"
	}
	alice.types("buildah build -q "+fixTimes+" --identity-label=false --build-arg SOURCE_DATE_EPOCH=1700000000 -t app '"+url+"#"+commit+"' && buildah push -q app oci-archive:app.tar", 0)
	alice.types("dockchain publish oci-archive:app.tar --as me/"+name+":1.1 --yes --label org.opencontainers.image.source="+url+" --label org.opencontainers.image.revision="+commit, 0)
	bob.types("dockchain alias add alice "+alice.id(), 0)
	image := "alice/" + name + ":1.1"
	bob.awaits("dockchain show "+image, 0, "says a label of the release")
	bob.types("dockchain rebuild "+image+" --with buildah > rebuild.sh && sh rebuild.sh", 0, "same: the digests are equal")
	bob.types("dockchain rebuild "+image+" | sh", 0, "same files")
	bob.types("dockchain endorse "+image+" --rebuilt docker-daemon:"+name+":rebuilt", 0, "same files")
	bob.types("dockchain rebuild "+image+" --with buildah --revision \"$(git -C "+alice.dir+"/app.git rev-parse HEAD)\" | sh", 12, "different: 1 of", "changed /usr/local/bin/app")
}

// serveGit gives the repositories in a directory, and returns its address.
func serveGit(t *testing.T, dir string) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			if f, err := c.(*net.TCPConn).File(); err == nil {
				git := exec.CommandContext(t.Context(), "git", "daemon", "--inetd", "--export-all", "--base-path="+dir)
				git.Stdin, git.Stdout, git.SysProcAttr = f, f, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
				go func() { _, _, _ = git.Run(), f.Close(), c.Close() }() // the builder says what went wrong
			}
		}
	}()
	return ln.Addr().String()
}
