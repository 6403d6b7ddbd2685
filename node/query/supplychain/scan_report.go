package supplychain

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger/intoto"
	"github.com/dockchains/dockchain/node/api"
)

// content is what an attached file turned out to be.
type content struct {
	predicateType string    // "" unless the file holds an in-toto statement
	scan          *api.Scan // nil unless it is a report in a known format
}

// parseFile reads a bare report, or an in-toto statement in any of its envelopes. A statement about another image than
// subject is no scan of it.
func parseFile(file []byte, subject digest.Digest) content {
	statements, err := intoto.Parse(file)
	if err != nil {
		return content{}
	}
	if len(statements) == 0 {
		return content{scan: parsePredicate(file)}
	}
	s := statements[0]
	c := content{predicateType: shorten(s.PredicateType)}
	if s.IsAbout(subject) {
		c.scan = parsePredicate(s.Predicate)
	}
	return c
}

// parsePredicate reads a scanner's JSON report, which may be inside cosign's vuln or custom predicate. It returns nil
// for anything else. The vuln predicate has "scanner" in cosign's code, and "scanners" in its specification:
// https://github.com/sigstore/cosign/blob/main/specs/COSIGN_VULN_ATTESTATION_SPEC.md
func parsePredicate(predicate []byte) *api.Scan {
	type scanner struct{ Result json.RawMessage }
	var p struct {
		Scanner  scanner
		Scanners [1]scanner
		Metadata struct{ ScanFinishedOn string }

		Data, Timestamp string // of the custom predicate
	}
	_ = json.Unmarshal(predicate, &p) // fields of the right type are decoded despite errors
	for _, report := range [][]byte{p.Scanner.Result, p.Scanners[0].Result, []byte(p.Data), predicate} {
		for _, parse := range []func([]byte) *api.Scan{parseTrivy, parseGrype} {
			scan := parse(report)
			if scan == nil {
				continue
			}
			if scan.Date.IsZero() {
				scan.Date = firstDate(p.Metadata.ScanFinishedOn, p.Timestamp)
			}
			return scan
		}
	}
	return nil
}

// parseTrivy reads the output of trivy --format json. A report without findings may have no Results, and those of
// older versions have no date.
func parseTrivy(report []byte) *api.Scan {
	var r struct {
		SchemaVersion int
		ArtifactType  string
		CreatedAt     any
		Results       []struct{ Vulnerabilities, Secrets []struct{ Severity string } }
	}
	if json.Unmarshal(report, &r) != nil || r.SchemaVersion != 2 || r.ArtifactType == "" {
		return nil
	}
	created, _ := r.CreatedAt.(string)
	scan := &api.Scan{Scanner: "Trivy", Date: firstDate(created), Findings: &api.Findings{}}
	for _, result := range r.Results {
		for _, v := range slices.Concat(result.Vulnerabilities, result.Secrets) {
			count(scan.Findings, v.Severity)
		}
	}
	return scan
}

// parseGrype reads the output of grype -o json.
func parseGrype(report []byte) *api.Scan {
	var r struct {
		Descriptor struct{ Name, Timestamp string }
		Matches    []struct{ Vulnerability struct{ Severity string } }
	}
	if json.Unmarshal(report, &r) != nil || r.Descriptor.Name != "grype" || r.Matches == nil {
		return nil
	}
	scan := &api.Scan{Scanner: "Grype", Date: firstDate(r.Descriptor.Timestamp), Findings: &api.Findings{}}
	for _, m := range r.Matches {
		count(scan.Findings, m.Vulnerability.Severity)
	}
	return scan
}

func count(f *api.Findings, severity string) {
	switch strings.ToLower(severity) {
	case "critical":
		f.Critical++
	case "high":
		f.High++
	case "medium":
		f.Medium++
	case "low", "negligible":
		f.Low++
	default:
		f.Unknown++
	}
}

// firstDate returns the first of the texts that is a time in RFC 3339, or the zero time. It skips the years that mean
// "unset", and those that JSON cannot encode.
func firstDate(texts ...string) time.Time {
	for _, text := range texts {
		t, err := time.Parse(time.RFC3339, text)
		t = t.UTC()
		if err == nil && t.Year() > 1970 && t.Year() <= 9999 {
			return t
		}
	}
	return time.Time{}
}
