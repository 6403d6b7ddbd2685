package news

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/node/release/seed"
)

// docs/monitoring.md: the suggested command updates the name that the container uses.
func TestCommandUpdatesContainersName(t *testing.T) {
	t.Parallel()
	const again, newer = "-app:1.0 app:1.0", "-app:1.0 app:1.2"
	for _, tt := range []struct{ name, images, entries, want string }{
		{"same tag", "localhost:5000/alice/app:1.0", again, "docker pull localhost:5000/alice/app:1.0"},
		{"replaced", "localhost:5000/alice/app:1.0", newer, "docker pull localhost:5000/alice/app:1.2"},
		{"newer", "localhost:5000/alice/app:1.0", "app:1.2", "docker pull localhost:5000/alice/app:1.2"},
		{"moved", "images.example/app:1.0", "app:1.0", "docker pull images.example/app:1.0"},
		{"digest", "localhost:5000/alice/app@sha256:0a", newer, "docker pull localhost:5000/alice/app:1.2"},
		{"two names", "a.example/x:1.0 b.example/x:1.0", again, "docker pull a.example/x:1.0 && docker pull b.example/x:1.0"},
		{"default name", "app:1.0", newer, "dockchain fetch alice/app:1.2 --load"},
		{"another's name", "postgres:17", newer, "dockchain fetch alice/app:1.2 --load"},
		{"shell syntax", "a.example/x;id:1.0", newer, "dockchain fetch alice/app:1.2 --load"},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			r := f.alice.release("app:1.0")
			for image := range strings.FieldsSeq(tt.images) {
				f.containers = append(f.containers, tally.Container{Name: "web", Image: image, Digest: r.Digest.String()})
			}
			f.alice.apply(tt.entries)
			f.start()
			if got := f.list(api.NewsRequest{}).News; len(got) != 1 || got[0].Command != tt.want {
				t.Errorf("news = %+v, want the command %q", got, tt.want)
			}
		})
	}
}

func TestCommandForLoadedName(t *testing.T) {
	t.Parallel()
	for name, want := range map[clientName]string{
		{repo: "app", tag: "1.0", isLoaded: true}:  "dockchain fetch alice/app:1.2 --load",
		{repo: "web", tag: "1.0", isLoaded: true}:  "dockchain fetch alice/app:1.2 --load-as web:1.2",
		{repo: "web", tag: "prod", isLoaded: true}: "dockchain fetch alice/app:1.2 --load-as web:prod",
	} {
		n, h := &News{deps: Deps{Names: fakeNames{}}}, &localImage{tag: "1.0", names: []clientName{name}}
		if got := n.updateCommand(seed.Repo{Author: "alice", Name: "app"}, h, "1.2"); got != want {
			t.Errorf("the command for %+v is %q, want %q", name, got, want)
		}
	}
}

func TestCommandNamesNetwork(t *testing.T) {
	t.Parallel()
	n := &News{deps: Deps{Network: func() string { return "acme" }}}
	if got, want := n.command("rm a/b:1"), "dockchain rm a/b:1 --network acme"; got != want {
		t.Errorf("command = %q, want %q", got, want)
	}
}
