package supplychain

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// Results in Trivy's reports.
const (
	vulnerableResult = `{"Class":"os-pkgs","Vulnerabilities":[{"Severity":"CRITICAL"},{"Severity":"CRITICAL"}]}`
	cleanResult      = `{"Class":"os-pkgs"}`
	packagesResult   = `{"Class":"os-pkgs","Packages":[{"Name":"musl"}]}`
	licenceResult    = `{"Class":"license","Licenses":[{"Severity":"HIGH"}]}`
	secretResult     = `{"Class":"secret","Secrets":[{"Severity":"HIGH"}]}`
	configResult     = `{"Class":"config","Misconfigurations":[{"Severity":"HIGH"}]}`
)

const (
	twoCritical = "2 critical, 0 high, 0 medium, 0 low "
	noFindings  = "0 critical, 0 high, 0 medium, 0 low "
	unreadable  = "a report is too large, not available or in an unknown format"
	sarifReport = `{"version":"2.1.0","runs":[]}`
)

// configOf returns the fields of an image's config that name a platform such as linux/arm/v6.
func configOf(platform string) string {
	parts := strings.Split(platform+"//", "/")
	return fmt.Sprintf(`{"os":%q,"architecture":%q,"variant":%q}`, parts[0], parts[1], parts[2])
}

// trivyOn returns Trivy's report of a day in January on a Debian image.
func trivyOn(day int, platform string, results ...string) string {
	return fmt.Sprintf(`{"SchemaVersion":2,"CreatedAt":"2026-01-%02dT10:00:00Z","ArtifactType":"container_image",
		"Metadata":{"OS":{"Family":"debian"},"ImageID":"ID","ImageConfig":%s},"Results":[%s]}`,
		day, configOf(platform), strings.Join(results, ","))
}

// grypeOn returns Grype's clean report of a day in January.
func grypeOn(day int, target string) string {
	return fmt.Sprintf(`{"matches":[],"source":{"target":%s},
		"descriptor":{"name":"grype","timestamp":"2026-01-%02dT10:00:00Z"}}`, target, day)
}

// setPlatforms makes the image an index, and returns its platforms.
func (r *repository) setPlatforms(names ...string) (platforms []image.Descriptor) {
	for _, name := range names {
		parts := strings.Split(name+"/", "/")
		d := r.manifest("", r.file(ocispec.MediaTypeImageLayer, name))
		d.Platform = &ocispec.Platform{OS: parts[0], Architecture: parts[1], Variant: parts[2]}
		platforms = append(platforms, d)
	}
	r.root = r.index(platforms...)
	return platforms
}

func TestOtherReportIsNoScan(t *testing.T) {
	t.Parallel()
	for name, report := range map[string]string{
		"licences":              trivyOn(2, "", licenceResult),
		"licences and packages": trivyOn(2, "", packagesResult, licenceResult),
		"secrets":               trivyOn(2, "", secretResult),
		"no secrets":            trivyOn(2, ""),
		"Dockerfile":            `{"SchemaVersion":2,"ArtifactType":"filesystem","Results":[` + configResult + `]}`,
		"no Dockerfile":         `{"SchemaVersion":2,"ArtifactType":"filesystem"}`,
		"in a vuln predicate":   vulnPredicate(trivyOn(2, "", configResult), "2026-01-02"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRepository(t)
			r.attest(vulnType, report)
			r.want("1 other " + vulnType)

			r.attest(vulnType, trivyOn(1, "", vulnerableResult))
			r.attest(vulnType, report)
			r.want(twoCritical+"(Trivy, 2026-01-01)", "2 other "+vulnType)
		})
	}
}

// With --list-all-pkgs, Trivy's search for secrets looks like a clean scan.
func TestListOfPackagesReplacesOnlyScanOfItsType(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.attest("a:scan", trivyOn(1, "", vulnerableResult))
	r.attest("a:secrets", trivyOn(2, "", packagesResult))
	r.want(twoCritical+"(Trivy, 2026-01-01)", "1 other a:secrets")

	r.attest("a:scan", trivyOn(3, "", packagesResult))
	r.want(noFindings+"(Trivy, 2026-01-03)", "1 other a:secrets")

	r.attest(vulnType, vulnPredicate(trivyOn(4, "", packagesResult, licenceResult), "2026-01-04"))
	r.want(noFindings+"(Trivy, 2026-01-04)", "1 other a:secrets")
}

func TestEachScannerKeepsItsRow(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.attest(vulnType, trivyOn(1, "linux/amd64", vulnerableResult))
	for day := range 3 * maxPerList {
		r.attest(vulnType, grypeOn(day+2, `"."`))
	}
	r.want(noFindings+"(Grype, 2026-01-25)", twoCritical+"(Trivy, 2026-01-01)")

	r.attestations = nil
	files := []image.Descriptor{r.scan(r.root, trivyOn(1, "", vulnerableResult), "2026-01-01")}
	for day := range 3 * maxPerList {
		files = append(files, r.file("application/x.grype+json", grypeOn(day+2, `"."`)))
	}
	r.release(r.root, ".att", r.manifest("", files...))
	r.want(noFindings+"(Grype, 2026-01-25)", twoCritical+"(Trivy, 2026-01-01)")
}

func TestEachPlatformKeepsItsRow(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	platforms := r.setPlatforms("linux/amd64", "linux/arm64/v8")
	r.attest(vulnType, trivyOn(1, "linux/amd64", vulnerableResult))
	r.attest(vulnType, trivyOn(2, "linux/arm64", cleanResult))
	r.want(twoCritical+"(Trivy, 2026-01-01, linux/amd64)", noFindings+"(Trivy, 2026-01-02, linux/arm64/v8)")

	// cosign attest --recursive attaches the same report to every platform.
	for _, p := range platforms {
		r.release(p, ".att", r.manifest("", r.scan(p, trivyOn(3, "linux/amd64", cleanResult), "2026-01-03")))
	}
	r.want(noFindings+"(Trivy, 2026-01-03, linux/amd64)", noFindings+"(Trivy, 2026-01-02, linux/arm64/v8)")

	delete(r.blobs, r.root.Digest)
	r.want(twoCritical+"(Trivy, 2026-01-01, linux/amd64)", noFindings+"(Trivy, 2026-01-02, linux/arm64)", "incomplete")
}

func TestPlatformOfGrypeReport(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.setPlatforms("linux/amd64", "linux/arm/v6", "linux/arm/v7")
	config := base64.StdEncoding.EncodeToString([]byte(configOf("linux/amd64")))
	r.attest(vulnType, grypeOn(1, `{"os":"","architecture":"","config":"`+config+`"}`))
	r.attest(vulnType, grypeOn(2, `{"os":"linux","architecture":"arm","architectureVariant":"v6"}`))
	r.attest(vulnType, grypeOn(3, `{"os":"linux","architecture":"<b>"}`))
	r.want(noFindings+"(Grype, 2026-01-03, unknown platform)",
		noFindings+"(Grype, 2026-01-01, linux/amd64)", noFindings+"(Grype, 2026-01-02, linux/arm/v6)")
}

func TestImageIDSeparatesPlatformsOfOneName(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.setPlatforms("linux/arm/v6", "linux/arm/v7")
	attest := func(day int, imageID, result string) {
		r.attest(vulnType, strings.Replace(trivyOn(day, "linux/arm", result), `"ID"`, imageID, 1))
	}
	attest(1, `"6"`, vulnerableResult)
	attest(2, `"7"`, cleanResult)
	attest(3, `"7"`, cleanResult)
	r.want(twoCritical+"(Trivy, 2026-01-01, linux/arm)", noFindings+"(Trivy, 2026-01-03, linux/arm)")
}

func TestOnlyPlatformHasOneRow(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	only := r.setPlatforms("linux/amd64")[0]
	r.release(only, ".att", r.manifest("", r.scan(only, trivyOn(1, "", vulnerableResult), "2026-01-01")))
	r.attest(vulnType, trivyOn(2, "linux/amd64", cleanResult))
	r.want(noFindings + "(Trivy, 2026-01-02)")
}

func TestScanOfAnotherPlatformReplacesNothing(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.setPlatforms("linux/amd64")
	r.attest(vulnType, trivyOn(1, "linux/amd64", vulnerableResult))
	r.attest(vulnType, trivyOn(2, "linux/arm64", cleanResult))
	r.want(twoCritical+"(Trivy, 2026-01-01, linux/amd64)", noFindings+"(Trivy, 2026-01-02, linux/arm64)")
}

func TestListReadsMoreReportsForMorePlatforms(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.setPlatforms("linux/amd64", "linux/arm64")
	files := []image.Descriptor{r.scan(r.root, trivyOn(1, "linux/amd64", vulnerableResult), "2026-01-01")}
	for day := range maxPerList {
		files = append(files, r.scan(r.root, trivyOn(day+2, "linux/arm64", cleanResult), "2026-01-01"))
	}
	r.release(r.root, ".att", r.manifest("", files...))
	r.want(twoCritical+"(Trivy, 2026-01-01, linux/amd64)", noFindings+"(Trivy, 2026-01-09, linux/arm64)")
}

func TestUnreadableReportDisplacesNoCounts(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	scan := func(day int) image.Descriptor {
		return r.scan(r.root, trivyOn(day, "", vulnerableResult), "2026-01-01")
	}
	attach := func(files ...image.Descriptor) { r.release(r.root, ".att", r.manifest("", files...)) }

	sarif := r.scan(r.root, sarifReport, "2026-01-02")
	attach(sarif)
	r.want(unreadable, "1 other "+vulnType)
	attach(scan(1), sarif)
	r.want(twoCritical+"(Trivy, 2026-01-01)", "1 other "+vulnType)

	// It may be another scanner's, so one later scan does not replace it.
	huge := scan(2)
	huge.Size = image.MaxManifest + 1
	attach(scan(1), huge)
	r.want(twoCritical+"(Trivy, 2026-01-01)", unreadable)
	attach(huge, scan(3))
	r.want(twoCritical+"(Trivy, 2026-01-03)", unreadable)
	attach(huge, scan(3), scan(4))
	r.want(twoCritical + "(Trivy, 2026-01-04)")
}
