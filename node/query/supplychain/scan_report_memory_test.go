package supplychain

import (
	"runtime"
	"strings"
	"testing"
)

// A report takes no memory beyond its file, except for the decoded payload of an envelope. The test is not parallel,
// because it counts the allocations of the whole process.
func TestParseFileAllocatesNoCopies(t *testing.T) {
	const size = 1 << 20
	many := func(item string) string { return strings.Repeat(item+",", size/(len(item)+1)) + item }
	packages := trivyOn(1, "linux/amd64", vulnerableResult, `{"Class":"lang-pkgs","Packages":[`+
		many(`{"ID":"left-pad@1.3.0","Name":"left-pad","Identifier":{"PURL":"pkg:npm/left-pad@1.3.0"},"Version":"1.3.0"}`)+`]}`)
	for _, tt := range []struct {
		name, file string
		payload    int
	}{
		{"many packages", packages, 0},
		{"empty results", trivyOn(1, "", vulnerableResult, many("{}")), 0},
		{"vuln predicate", vulnPredicate(packages, "2026-01-01"), 0},
		{"bundle", `{"dsseEnvelope":` + envelope(scanned, vulnType, vulnPredicate(packages, "2026-01-01")) + `}`, size},
	} {
		file := []byte(tt.file)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		scan := parseFile(file, scanned).scan
		runtime.ReadMemStats(&after)
		if scan == nil || scan.Findings.Critical != 2 {
			t.Errorf("%s: got %v, want 2 critical findings", tt.name, scan)
		}
		if got, limit := int(after.TotalAlloc-before.TotalAlloc), tt.payload+size/4; got > limit {
			t.Errorf("%s: allocated %d bytes for a file of %d, want at most %d", tt.name, got, len(file), limit)
		}
	}
}
