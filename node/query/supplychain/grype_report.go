package supplychain

import (
	"cmp"
	"encoding/base64"

	"github.com/dockchains/dockchain/internal/rawjson"
	"github.com/dockchains/dockchain/node/api"
)

// parseGrype reads the output of grype -o json.
func parseGrype(report rawjson.Value) content {
	descriptor, matches := report.Get("descriptor"), report.Get("matches")
	if descriptor.Get("name").Text() != "grype" || !matches.IsArray() {
		return content{}
	}
	findings := &api.Findings{}
	for m := range matches.Elements() {
		count(findings, m.Get("vulnerability").Get("severity"))
	}
	target := report.Get("source").Get("target")
	return content{
		isKnownFormat: true,
		scan: &api.Scan{
			Platform: platformOfGrypeTarget(target),
			Scanner:  "Grype",
			Date:     firstDate(descriptor.Get("timestamp").Text()),
			Findings: findings,
		},
		imageID: shorten(target.Get("imageID").Text()),
	}
}

// platformOfGrypeTarget returns the platform of the scanned image, or "". The target has the image's config in base64,
// and fields of its own for the platform. Either may be empty.
func platformOfGrypeTarget(target rawjson.Value) string {
	config, _ := base64.StdEncoding.AppendDecode(nil, target.Get("config").Bytes()) // a damaged one names no platform
	return cmp.Or(
		platformOfConfig(rawjson.Parse(config)),
		platformName(target.Get("os"), target.Get("architecture"), target.Get("architectureVariant")),
	)
}
