//go:build e2e

package install

import (
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// prepareClone commits the source tree $0, clones it by URL, and adds a user and a sudo with Debian's secure_path.
const prepareClone = `git init -q --bare /srv/dockchain.git
	git() { command git -c user.name=test -c user.email=test@example.com -c gc.auto=0 "$@"; }
	cd /srv
	git --git-dir=dockchain.git --work-tree="$0" add --all
	git --git-dir=dockchain.git --work-tree="$0" commit -q -m source
	git clone -q file:///srv/dockchain.git clone
	useradd -m alice
	printf '#!/bin/sh\nPATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin exec "$@"\n' >/usr/bin/sudo
	chmod 755 /usr/bin/sudo`

// TestReadme types the README's install and first example, on a machine without a Docker Engine or a network.
// Another program has port 5000. TestService types the same example after it has installed the package.
func TestReadme(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t, sandbox.Bookworm) {
		return
	}
	install := pageCommands(t, "README.md", "Install")
	if manual := pageCommands(t, "docs/install.md", "Without a package"); !slices.Equal(install, manual) {
		t.Errorf("the README installs with %q, and the manual with %q", install, manual)
	}
	root := tool.New(t, "bash", "-ec")
	root.Must(prepareClone, testenv.ModulePath())
	for range 2 {
		root.Must("cd /srv/clone; " + onTerminal(install))
	}
	root.Must("git -C /srv/clone diff --exit-code; rm -r /srv/clone; sudo dockchain version")

	other, err := net.Listen("tcp", "127.0.0.1:5000") // like the AirPlay receiver of macOS
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	alice := tool.New(t, "runuser", "--login", "alice", "--command")
	typeFirstExample(t, func(script string) string { return alice.Must(script) })
}

// typeFirstExample types the README's first example twice. run runs a shell script as the user, and returns its output.
func typeFirstExample(t *testing.T, run func(script string) string) {
	t.Helper()
	var lines []string
	for _, line := range pageCommands(t, "README.md", "Run, publish, search, fetch") {
		if strings.HasPrefix(line, "dockchain search ") { // a person types more slowly than gossip spreads
			lines = append(lines, "timeout 60 sh -c "+quote("until "+line+" -o name 2>/dev/null | grep -q .; do sleep 0.1; done")+" </dev/null")
		}
		lines = append(lines, line)
	}
	lines = append(lines, `echo "the link was $link"`)
	for range 2 {
		shown := escapeSequence.ReplaceAllString(run(onTerminal(lines)), "")
		t.Log(shown)
		_, link, _ := strings.Cut(shown, "the link was ")
		fixture.WantWords(t, "the example", shown,
			"Audience: anybody who joins the open network trial", "published me/hello:1",
			"dockchain fetch '"+strings.TrimSpace(link)+"'",
			"/hello:1 signed by a stranger", "accepted signed by a stranger fetched", "accepted signed by a stranger bafkrei")
		if left := run("find . -path '*dockchain*' -type f ! -path './dist/*' ! -name '*.deb' ! -path '*/man/*'; ls -A trial"); strings.TrimSpace(left) != "" {
			t.Errorf("the example leaves files behind:\n%s", left)
		}
	}
}

var escapeSequence = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// onTerminal returns a shell command that runs lines in one shell, on a terminal of 80 columns, until one fails.
func onTerminal(lines []string) string {
	script := "stty cols 80 rows 40\n"
	for _, line := range lines {
		script += "{ " + line + "\n} || exit\n"
	}
	return "SHELL=/bin/bash TERM=xterm script --quiet --return --command " + quote(script) + " /dev/null"
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// pageCommands returns the commands under a heading of a Markdown file. It fails the test if there are none.
func pageCommands(t *testing.T, page, heading string) []string {
	t.Helper()
	commands := fixture.PageCommands(t, testenv.ModulePath(page))[heading]
	if len(commands) == 0 {
		t.Fatalf("%s has no commands under %q", page, heading)
	}
	return commands
}
