package main

import (
	"bytes"
	"errors"
	"os"
	"testing"
)

// A chart can read only its own folder, and Go modules omit symbolic links. So the chart has copies.
func TestChartCopies(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"alerts.yml", "grafana.json"} {
		original, err1 := os.ReadFile("../../docs/" + name)
		copied, err2 := os.ReadFile("chart/files/" + name)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(original, copied) {
			t.Errorf("the chart's copy is outdated: cp docs/%s cmd/release/chart/files", name)
		}
	}
}
