package supplychain

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"
)

var scanned = digest.FromString("scanned")

const (
	vulnType = "https://cosign.sigstore.dev/attestation/vuln/v1"

	trivyReport = `{"SchemaVersion":2,"CreatedAt":"2026-03-01T23:30:00.5-02:00","ArtifactType":"container_image",
		"Metadata":{"OS":{"Family":"alpine"}},"Results":[
		{"Class":"os-pkgs","Vulnerabilities":[{"Severity":"CRITICAL"},{"Severity":"LOW"},{"Severity":"UNKNOWN"}]},
		{"Class":"secret","Secrets":[{"Severity":"HIGH"}]},
		{"Class":"lang-pkgs","Vulnerabilities":[{"Severity":"MEDIUM"},{"Severity":"MEDIUM"}]}]}`
	trivySummary = "1 critical, 1 high, 2 medium, 1 low, 1 unknown (Trivy, 2026-03-02)"
	cleanReport  = `{"SchemaVersion":2,"ArtifactType":"container_image"}`

	grypeReport = `{"matches":[{"vulnerability":{"severity":"High"},"relatedVulnerabilities":[{"severity":"Critical"}]},
		{"vulnerability":{"severity":"Negligible"}}],"ignoredMatches":[{"vulnerability":{"severity":"Critical"}}],
		"descriptor":{"name":"grype","timestamp":"2026-04-05T06:07:08Z"}}`
	grypeSummary = "0 critical, 1 high, 0 medium, 1 low (Grype, 2026-04-05)"
)

func vulnPredicate(result, day string) string {
	return fmt.Sprintf(`{"scanner":{"result":%s},"metadata":{"scanFinishedOn":"%sT10:00:00Z"}}`, result, day)
}

func envelope(subject digest.Digest, typ, predicate string) string {
	statement := fmt.Sprintf(`{"_type":"https://in-toto.io/Statement/v0.1","subject":[{"digest":{"sha256":%q}}],
		"predicateType":%q,"predicate":%s}`, subject.Encoded(), typ, predicate)
	return fmt.Sprintf(`{"payloadType":"application/vnd.in-toto+json","payload":%q}`,
		base64.StdEncoding.EncodeToString([]byte(statement)))
}

var reportFiles = []struct{ name, file, want string }{
	{"Trivy", trivyReport, trivySummary},
	{"Trivy without findings or a date", cleanReport, "0 critical, 0 high, 0 medium, 0 low (Trivy, undated)"},
	{"Grype", grypeReport, grypeSummary},
	{"vuln", vulnPredicate(cleanReport, "2026-05-06"), "0 critical, 0 high, 0 medium, 0 low (Trivy, 2026-05-06)"},
	{"vuln as specified", `{"scanners":[{"result":` + grypeReport + `}]}`, grypeSummary},
	{"custom", fmt.Sprintf(`{"Data":%q}`, grypeReport), grypeSummary},
	{"envelope", envelope(scanned, vulnType, vulnPredicate(trivyReport, "2026-03-02")), trivySummary},
	{"bundle", `{"dsseEnvelope":` + envelope(scanned, "a:b", grypeReport) + `}`, grypeSummary},
	{"Trivy with a platform", trivyOn(1, "linux/arm/v6", cleanResult), noFindings + "(Trivy, 2026-01-01, linux/arm/v6)"},
	{"Trivy with licences too", trivyOn(1, "", cleanResult, licenceResult), noFindings + "(Trivy, 2026-01-01)"},
	{"Trivy with packages", trivyOn(1, "", packagesResult), noFindings + "(Trivy, 2026-01-01)"},
	{"Grype with a platform", grypeOn(1, configOf("linux/arm64")), noFindings + "(Grype, 2026-01-01, linux/arm64)"},
	{"another image", envelope(digest.FromString("other"), vulnType, trivyReport), ""},
	{"vuln without a result", vulnPredicate("null", "2026-05-06"), ""},
	{"vuln with SARIF", vulnPredicate(`{"version":"2.1.0","runs":[]}`, "2026-05-06"), ""},
	{"Grype without matches", `{"descriptor":{"name":"grype"}}`, ""},
	{"malformed findings", `{"SchemaVersion":2,"ArtifactType":"x","Results":[{"Vulnerabilities":7}]}`, ""},
	{"cut off", trivyReport[:200], ""},
}

func TestParseFile(t *testing.T) {
	t.Parallel()
	for _, tt := range reportFiles {
		got := ""
		if scan := parseFile([]byte(tt.file), scanned).scan; scan != nil {
			got = scan.String()
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func FuzzParseFile(f *testing.F) {
	for _, tt := range reportFiles {
		f.Add([]byte(tt.file))
	}
	f.Add([]byte(`{"SchemaVersion":2,"ArtifactType":"x","CreatedAt":"9999-12-31T23:59:59-10:00"}`))
	f.Fuzz(func(t *testing.T, file []byte) {
		if _, err := json.Marshal(parseFile(file, scanned).scan); err != nil {
			t.Errorf("the API cannot send the scan: %v", err)
		}
	})
}
