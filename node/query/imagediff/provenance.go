package imagediff

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger/intoto"
)

// provenanceType is the prefix of the predicate types of SLSA provenance (slsa.dev). Versions 0.2 and 1 are supported.
const provenanceType = "https://slsa.dev/provenance/"

// A resource is an input of a build, such as a git repository or a base image.
type resource struct {
	URI, Name        string
	Digest           map[string]string
	EntryPoint, Path string
}

func (r resource) commit() string { return cmp.Or(r.Digest["sha1"], r.Digest["gitCommit"]) }

func (r resource) gitSource() gitSource { return parseGitSource(r.URI, r.commit()) }

func (r resource) isGit() bool { return strings.HasPrefix(r.URI, "git+") || r.commit() != "" }

// predicate has the fields of SLSA provenance that all builders share, for both version 0.2 and version 1.
type predicate struct {
	BuildType  string
	Invocation struct{ ConfigSource resource }
	Materials  []resource

	BuildDefinition struct {
		BuildType          string
		ExternalParameters struct {
			ConfigSource                      resource
			Source, Repository, Revision, Ref string // git source, in handwritten provenance
		}
		ResolvedDependencies []resource
	}
}

// configSource returns where the definition of the build came from.
func (p predicate) configSource() resource {
	if v1 := p.BuildDefinition.ExternalParameters.ConfigSource; v1.URI != "" || v1.Path != "" {
		return v1
	}
	return p.Invocation.ConfigSource
}

func (p predicate) dependencies() []resource {
	return slices.Concat(p.BuildDefinition.ResolvedDependencies, p.Materials)
}

// source returns the git repository that holds the build definition, such as a Dockerfile. If the provenance names
// none, it falls back to the first git dependency, and then to the build's parameters.
func (p predicate) source() gitSource {
	if config := p.configSource(); config.URI != "" {
		return config.gitSource()
	}
	for _, d := range p.dependencies() {
		if strings.HasPrefix(d.URI, "git+") {
			return d.gitSource()
		}
	}
	given := p.BuildDefinition.ExternalParameters
	return parseGitSource(cmp.Or(given.Source, given.Repository), cmp.Or(given.Revision, given.Ref))
}

// lenient decodes the JSON in b, and ignores fields of an unexpected type.
func lenient[T any](b []byte) (v T) {
	_ = json.Unmarshal(b, &v) // fields of the right type are decoded despite errors
	return v
}

// parseProvenance converts an SLSA provenance predicate into a build recipe. The recipe's url is empty if the
// predicate names no source repository.
func parseProvenance(b []byte) recipe {
	p, r := lenient[predicate](b), newRecipe()
	for _, d := range p.dependencies() {
		if name, ok := baseName(d.URI); ok && d.Digest["sha256"] != "" {
			r.bases[name] = "sha256:" + d.Digest["sha256"]
		}
	}
	buildType := cmp.Or(p.BuildDefinition.BuildType, p.BuildType)
	if strings.Contains(buildType, "tekton.dev") {
		lenient[tektonPredicate](b).addTo(&r, p)
		return r
	}
	r.setSource(p.source())
	// For CI services, the definition of the build is a workflow and not a Dockerfile.
	config, isBuildKit := p.configSource(), strings.Contains(buildType, "buildkit")
	file := cmp.Or(config.Path, config.EntryPoint)
	if lower := strings.ToLower(file); isBuildKit || strings.Contains(lower, "dockerfile") ||
		strings.Contains(lower, "containerfile") {
		r.dockerfile = file
	}
	r.hasAllBases = isBuildKit || len(r.bases) > 0
	lenient[buildKitPredicate](b).addTo(&r, p)
	return r
}

// baseName returns the image name in a package URL such as "pkg:docker/debian@12?platform=linux%2Famd64". It returns
// false for an image that FROM already pins by digest.
func baseName(purl string) (name string, ok bool) {
	purl, ok = strings.CutPrefix(purl, "pkg:docker/")
	purl, qualifiers, _ := strings.Cut(purl, "?")
	purl, err := url.PathUnescape(purl)
	name, tag, _ := strings.Cut(purl, "@")
	if tag != "" && tag != "latest" {
		name += ":" + tag
	}
	return name, ok && err == nil && !strings.Contains(qualifiers, "digest=") && !strings.Contains(tag, ":")
}

// parseStatement returns the provenance predicate of an in-toto statement, which may be in an envelope or a bundle.
// It returns nil if b holds no provenance.
func parseStatement(b []byte) []byte {
	statements, _ := intoto.Parse(b) // a malformed file holds none
	for _, s := range statements {
		if strings.HasPrefix(s.PredicateType, provenanceType) {
			return s.Predicate
		}
	}
	return nil
}
