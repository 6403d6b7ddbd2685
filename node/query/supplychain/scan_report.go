package supplychain

import (
	"bytes"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/rawjson"
	"github.com/dockchains/dockchain/ledger/intoto"
	"github.com/dockchains/dockchain/node/api"
)

// content is what an attached file or predicate turned out to be.
type content struct {
	predicateType string    // "" unless the file holds an in-toto statement
	isKnownFormat bool      // it is a report of Trivy or Grype, on vulnerabilities or on something else
	scan          *api.Scan // nil unless that report is on vulnerabilities; with the platform that it names
	imageID       string    // the digest of the scanned image's config, if the report has it
	// isAmbiguous is set if a report on something else could look like this scan, which found no vulnerability.
	isAmbiguous bool
}

// parseFile reads a bare report, or an in-toto statement in any of its envelopes. A statement about another image than
// subject is no scan of it.
func parseFile(file []byte, subject digest.Digest) (c content) {
	statements, err := intoto.Parse(file)
	if err != nil {
		return content{}
	}
	if len(statements) == 0 {
		return parsePredicate(file)
	}
	s := statements[0]
	if s.IsAbout(subject) {
		c = parsePredicate(s.Predicate)
	}
	c.predicateType = shorten(s.PredicateType)
	return c
}

// parsePredicate reads a scanner's JSON report, which may be inside cosign's vuln or custom predicate.
func parsePredicate(predicate []byte) content {
	p := rawjson.Parse(predicate)
	report, isInVulnPredicate := findReport(p)
	c := parseTrivy(report, isInVulnPredicate)
	if !c.isKnownFormat {
		c = parseGrype(report)
	}
	if c.scan != nil && c.scan.Date.IsZero() {
		c.scan.Date = firstDate(p.Get("metadata").Get("scanFinishedOn").Text(), p.Get("Timestamp").Text())
	}
	return c
}

// findReport returns the report in cosign's vuln or custom predicate, or else the predicate itself. The vuln predicate
// has "scanner" in cosign's code, and "scanners" in its specification:
// https://github.com/sigstore/cosign/blob/main/specs/COSIGN_VULN_ATTESTATION_SPEC.md
func findReport(predicate rawjson.Value) (report rawjson.Value, isInVulnPredicate bool) {
	if result := predicate.Get("scanner").Get("result"); !result.IsNull() {
		return result, true
	}
	for scanner := range predicate.Get("scanners").Elements() {
		if result := scanner.Get("result"); !result.IsNull() {
			return result, true
		}
	}
	if data := rawjson.Parse(predicate.Get("Data").Bytes()); data != nil {
		return data, false
	}
	return predicate, false
}

// count adds a finding of the given severity to f.
func count(f *api.Findings, severity rawjson.Value) {
	text := severity.Bytes()
	is := func(name string) bool { return bytes.EqualFold(text, []byte(name)) }
	switch {
	case is("critical"):
		f.Critical++
	case is("high"):
		f.High++
	case is("medium"):
		f.Medium++
	case is("low"), is("negligible"):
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
