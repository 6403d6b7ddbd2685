package sim

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// resultVariable is the environment variable with the file that passes a [Result] between processes.
const resultVariable = "SCENARIO_RESULT"

// resultFiles has the file of each running test that has called [Result], by the test's name.
var resultFiles sync.Map

// Result runs a scenario whose result decides which subtests t has, and waits for it. The result passes through JSON, and
// the subtests' processes get it without running the scenario again. Unless ok is set, the test must return.
func Result[V any](t *testing.T, scenario func(t *T) V) (result V, ok bool) {
	t.Helper()
	file := os.Getenv(resultVariable)
	if os.Getenv(scenarioVariable) == t.Name() {
		Run(t, func(t *T) { saveResult(t, file, scenario(t)) })
		return result, false
	}
	if file == "" {
		file = filepath.Join(t.TempDir(), "result.json")
		resultFiles.Store(t.Name(), file)
		t.Cleanup(func() { resultFiles.Delete(t.Name()) })
		runProcess(t)
	}
	if t.Failed() {
		return result, false
	}
	b, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(b, &result)
	}
	if err != nil {
		t.Fatalf("reading the scenario's result: %v", err)
	}
	return result, true
}

func saveResult(t *T, file string, result any) {
	if file == "" { // the scenario was run directly
		return
	}
	b, err := json.Marshal(result)
	if err == nil {
		err = os.WriteFile(file, b, 0o600)
	}
	if err != nil {
		t.Fatalf("saving the scenario's result: %v", err)
	}
}

// resultFileOf returns the file with the [Result] of t or of a test above it, or "".
func resultFileOf(t *testing.T) string {
	for name, file := range resultFiles.Range {
		if strings.HasPrefix(t.Name()+"/", name.(string)+"/") {
			return file.(string)
		}
	}
	return ""
}
