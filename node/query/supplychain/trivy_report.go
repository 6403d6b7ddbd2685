package supplychain

import (
	"github.com/dockchains/dockchain/internal/rawjson"
	"github.com/dockchains/dockchain/node/api"
)

// parseTrivy reads the output of trivy --format json. Reports of older versions have no date.
//
// Trivy writes the same schema when it looks for licences, secrets or misconfigurations, and does not record what it
// looked for. So that is inferred from the results, and from whether the author has put them into a vuln predicate.
func parseTrivy(report rawjson.Value, isInVulnPredicate bool) content {
	if string(report.Get("SchemaVersion")) != "2" {
		return content{}
	}
	artifactType := report.Get("ArtifactType").Text()
	results, ok := readTrivyResults(report.Get("Results"))
	if artifactType == "" || !ok {
		return content{}
	}
	metadata := report.Get("Metadata")

	// An image without packages has no results. One with an operating system has a result for that system's packages.
	isImageWithoutResults := artifactType == "container_image" && results == trivyResults{}
	hasOS := metadata.Get("OS").Get("Family") != nil
	looksClean := (results.hasPackageList && !results.hasOther) || (isImageWithoutResults && !hasOS)
	isDeclaredClean := isInVulnPredicate && (results.hasPackageList || isImageWithoutResults)
	isCertain := results.hasScan || isDeclaredClean
	if !isCertain && !looksClean {
		return content{isKnownFormat: true}
	}
	return content{
		isKnownFormat: true,
		scan: &api.Scan{
			Platform: platformOfConfig(metadata.Get("ImageConfig")),
			Scanner:  "Trivy",
			Date:     firstDate(report.Get("CreatedAt").Text()),
			Findings: new(results.findings),
		},
		imageID:     shorten(metadata.Get("ImageID").Text()),
		isAmbiguous: !isCertain,
	}
}

// trivyResults sums up the results in a report.
type trivyResults struct {
	findings api.Findings // vulnerabilities and secrets

	hasScan        bool // a result that only the search for vulnerabilities writes
	hasPackageList bool // packages without vulnerabilities, which --list-all-pkgs adds to any report
	hasSecrets     bool // Trivy's default scan looks for them too
	hasOther       bool // such as licences or misconfigurations
}

// readTrivyResults returns false if the list is malformed.
func readTrivyResults(list rawjson.Value) (r trivyResults, ok bool) {
	if !isOptionalArray(list) {
		return r, false
	}
	for result := range list.Elements() {
		vulnerabilities, secrets := result.Get("Vulnerabilities"), result.Get("Secrets")
		if !isOptionalArray(vulnerabilities) || !isOptionalArray(secrets) {
			return r, false
		}
		for v := range vulnerabilities.Elements() {
			count(&r.findings, v.Get("Severity"))
			r.hasScan = true
		}
		for s := range secrets.Elements() {
			count(&r.findings, s.Get("Severity"))
		}
		switch string(result.Get("Class").Bytes()) {
		case "os-pkgs", "lang-pkgs":
			if result.Get("Packages").IsNull() {
				r.hasScan = true
			} else {
				r.hasPackageList = true
			}
		case "secret":
			r.hasSecrets = true
		default:
			r.hasOther = true
		}
	}
	return r, true
}

func isOptionalArray(v rawjson.Value) bool { return v.IsNull() || v.IsArray() }
