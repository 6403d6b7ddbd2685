package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api/podcheck"
)

func TestInPod(t *testing.T) {
	t.Parallel()
	for want, report := range map[string]podcheck.Report{
		"ok pulls through the node on m1": {Machine: "m1", Ready: true},
		"warn has not pulled":             {Machine: "m1"},
	} {
		lines := slices.Concat(warn("reach", "", "", "turn UPnP on"), warn("peers", "", "", "--bootstrap"))
		got := fmt.Sprint(inPod(lines, report))
		if !strings.Contains(got, want) || strings.Contains(got, "UPnP") || strings.Contains(got, "--bootstrap") {
			t.Errorf("got %s, want %q and no advice for a laptop", got, want)
		}
	}
}
