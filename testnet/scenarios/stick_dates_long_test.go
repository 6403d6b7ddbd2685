//go:build long

package scenarios

import (
	"testing"
	"time"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestSiteDatesVerdictsByStick(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Start()
		alice := net.Node(0)
		name := alice.Publish("app:1", fixture.TinyImage(1)).Author + "/app:1"
		var sticks, dates [3]string
		for i := range sticks {
			if i == 2 {
				alice.Publish("app:2", fixture.TinyImage(2))
			}
			sticks[i], dates[i] = "oci:"+t.TempDir(), time.Now().UTC().Format("from a file dated 2006-01-02T15:04")
			exportStick(t, alice, sticks[i], name)
			time.Sleep(2 * time.Minute)
		}
		alice.Stop()

		importer := net.Add()
		relay := net.Add(importer) // it never looks the author up
		time.Sleep(time.Minute)
		importStick(t, importer, sticks[0])
		time.Sleep(5 * time.Second)
		importer.Stop()
		reader := net.Add(relay)
		wantVerdictText(t, "two hops away", reader, name, dates[0])

		relay.Stop()
		reader.Stop()
		reader.Start()
		wantVerdictText(t, "after a restart", reader, name, dates[0])

		importer = net.Add(reader)
		for i, when := range []string{"after a later stick", "after a stick with a longer log"} {
			importStick(t, importer, sticks[i+1])
			importStick(t, importer, sticks[0])
			time.Sleep(5 * time.Second)
			wantVerdictText(t, when, reader, name, dates[i+1])
		}
	})
}
