//go:build long

package cache

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// All sticks are written before the first arrives, and the second member hears the wrong date.
func TestOverruledDateFreezesNoTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		office := w.Site(1, world.NoSecret)[0]
		var images [3]*world.Image
		var sticks [3]string
		for i := range images {
			images[i] = w.Registry.Push("org/app:1", 1000)
			sticks[i] = writeStick(t, office, "", images[i].Name)
		}
		path := filepath.Join(sticks[0], "dockchain.json")
		b, _ := os.ReadFile(path)
		ahead := fmt.Sprintf(`"checked":"%d`, time.Now().Year()+1)
		if err := os.WriteFile(path, regexp.MustCompile(`"checked":"\d+`).ReplaceAll(b, []byte(ahead)), 0o600); err != nil {
			t.Fatal(err)
		}
		site, name := closedSite(w, office, 2), images[0].Name
		readStick(t, site[0], sticks[0], false)
		site.Pull(name).WantImage(images[0])
		if res := readStick(t, site[0], sticks[1], false); !strings.Contains(fmt.Sprint(res.Warnings), "in the future") {
			t.Errorf("the next stick gives %+v, want a warning of the date", res)
		}
		readStick(t, site[0], sticks[1], true)
		site.Pull(name).WantImage(images[1])
		site[0].Restart()
		readStick(t, site[0], sticks[2], false)
		site.Pull(name).WantImage(images[2])
		readStick(t, site[0], sticks[1], false)
		site.Pull(name).WantImage(images[2])
	})
}

func TestLaterStickUnpinsOldDigests(t *testing.T) {
	for _, kind := range []string{"registry", "release"} {
		t.Run(kind, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				office := w.Site(1, world.NoSecret)[0]
				push := func() *world.Image { return w.Registry.Push("org/db:17", 1000) }
				if kind == "release" {
					push = func() *world.Image { return office.Publish("db:17", 1000) }
				}
				line := func(img *world.Image) string { return img.Name + "@" + img.Root.Digest.String() }
				a, b := push(), push()
				first := writeStick(t, office, "", line(a), line(b))
				c := push()
				second := writeStick(t, office, first, line(c))
				third := writeStick(t, office, first, line(b), c.Name)
				m := closedSite(w, office, 1)[0]

				readStick(t, m, first, false)
				wantPinned(t, m, "after two digests of one tag", a, b)
				m.Pull(a.ByDigest()).WantImage(a)
				m.Restart()
				readStick(t, m, third, false)
				wantPinned(t, m, "after a stick with the tag and one old digest", b, c)
				m.Pull(c.Name).WantImage(c)
				readStick(t, m, second, false)
				wantPinned(t, m, "after an older stick", b, c)
				if err := m.API().Unpin(t.Context(), line(b)); err != nil {
					t.Error(err)
				}
				wantPinned(t, m, "after unpinning the old digest", c)
			})
		})
	}
}
