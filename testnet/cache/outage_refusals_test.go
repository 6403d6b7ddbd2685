package cache

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The code makes a refusal of an unusual status, and that stands in a later outage.
func TestRefusalWithUnusualStatus(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		w.Registry.RequireTokens()
		m := w.Site(1)[0]
		for i, c := range []struct {
			part      string
			status    int
			body      string
			isRefusal bool
		}{
			{"/token", 405, `{"errors":[{"code":"DENIED","message":"it is disabled"}]}`, true},
			{"/manifests/", 400, `{"errors":[{"code":"DENIED","message":"it is disabled"}]}`, true},
			{"/token", 405, `{"errors":[{"code":"UNSUPPORTED"}]}`, false},
			{"/token", 403, "<html>blocked</html>", false},
		} {
			app := w.Registry.Push(fmt.Sprintf("org/app%d:1", i), 10_000)
			m.Pull(app.Name).WantImage(app)
			time.Sleep(10 * time.Minute) // the token expires
			undo := answerWith(w, c.part, c.status, c.body)
			if !c.isRefusal {
				m.Skopeo().Pull(app.Name).WantImage(app).WantWarning()
				undo()
				continue
			}
			wantPullError(t, m.Skopeo().Pull(app.Name), "it is disabled")
			undo()
			mend := w.Registry.Fail(http.StatusServiceUnavailable)
			m.Skopeo().Pull(app.Name).WantNothing()
			mend()
			m.Pull(app.Name).WantImage(app)
		}
	})
}
