//go:build e2e

package watch

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
)

// This is TestPeriodsAgreeWithModel, and the page's script also gets each period.
func TestPeriodsOnPage(t *testing.T) {
	t.Parallel()
	script := string(must(os.ReadFile("../../serve/web/page/intervals.js"))) + `
		import {readFileSync} from "node:fs";
		const cases = JSON.parse(readFileSync(0));
		console.log(JSON.stringify(cases.map(c => intervals(c.Entries ?? [], c.Period, Date.parse(c.Since)))));`
	forPeriodSeeds(t, func(t *testing.T, cases []periodCase) {
		cmd := exec.CommandContext(t.Context(), testenv.Program(t, "nodejs"), "--input-type=module", "--eval", script)
		cmd.Stdin, cmd.Stderr = bytes.NewReader(must(json.Marshal(cases))), t.Output()
		var pages []struct {
			Containers []struct{ Name string }
			Gaps       []struct{ From, To int64 }
		}
		if err := json.Unmarshal(must(cmd.Output()), &pages); err != nil {
			t.Fatal(err)
		}
		for i, c := range cases {
			var names []string
			for _, container := range pages[i].Containers {
				names = append(names, container.Name)
			}
			var gaps []interval
			for _, g := range pages[i].Gaps {
				gaps = append(gaps, interval{from: time.UnixMilli(g.From), to: time.UnixMilli(g.To)})
			}
			c.check(t, "page", names, gaps)
		}
	})
}
