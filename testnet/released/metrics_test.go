package released_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/released"
)

var metricLabel = regexp.MustCompile(`(\w+)="[^"]*"`)

// Every released metric keeps its name, type and labels. A real node omits the metrics of unused features, so this
// test reads the full scrape that the metrics package compares with its handler.
func TestReleasedMetrics(t *testing.T) {
	t.Parallel()
	var current []string
	var name string
	for line := range strings.Lines(string(readFile(t, "../../node/serve/metrics/testdata/metrics.txt"))) {
		if metric, ok := strings.CutPrefix(line, "# TYPE "); ok {
			name, _, _ = strings.Cut(metric, " ")
			current = append(current, strings.TrimSpace(metric))
		} else if !strings.HasPrefix(line, "#") {
			for _, label := range metricLabel.FindAllStringSubmatch(line, -1) {
				current = append(current, name+" label "+label[1])
			}
		}
	}
	released.CompareLines(t, "testdata/metrics.txt", *update, current)
}
