package imagediff

import (
	"cmp"
	"encoding/json"
	"net/url"
	"path"
	"strings"
)

// provenanceType is the prefix of the predicate types of SLSA provenance (slsa.dev). Versions 0.2 and 1 are supported,
// as written by BuildKit (docs/attestations/slsa-definitions.md in its repository) and GitHub Actions.

const provenanceType = "https://slsa.dev/provenance/"

// recipe describes how an image was built. Its fields are untrusted input until validate has checked them.
type recipe struct {
	url, revision   string
	dir, dockerfile string
	target          string
	args, labels    map[string]string
	bases           map[string]string // digests of base images, keyed by the name in FROM
	isHint          bool              // built from a local directory, which may have differed from revision
	claimedBy       string            // where this information comes from
}

type resource struct {
	URI              string
	Digest           map[string]string
	EntryPoint, Path string
}

func (r resource) commit() string { return cmp.Or(r.Digest["sha1"], r.Digest["gitCommit"]) }

type buildKitMetadata struct{ VCS map[string]string }

// predicate is an SLSA provenance predicate, with the fields of both version 0.2 and version 1.
type predicate struct {
	Invocation struct {
		ConfigSource resource
		Parameters   struct{ Args map[string]string }
	}
	Materials []resource
	Metadata  struct {
		BuildKit buildKitMetadata `json:"https://mobyproject.org/buildkit@v1#metadata"`
	}

	BuildDefinition struct {
		ExternalParameters struct {
			ConfigSource                      resource
			Request                           struct{ Args map[string]string }
			Source, Repository, Revision, Ref any // git source, in handwritten provenance
		}
		ResolvedDependencies []resource
	}
	RunDetails struct {
		Metadata struct {
			BuildKit buildKitMetadata `json:"buildkit_metadata"`
		}
	}
}

// parseProvenance parses an SLSA predicate, ignoring fields of an unexpected type. The recipe's url is empty if the
// predicate names no source.
func parseProvenance(b []byte) recipe {
	var p predicate
	_ = json.Unmarshal(b, &p) // fields of the right type are decoded despite errors
	v1, old := p.BuildDefinition.ExternalParameters, p.Invocation
	r := recipe{args: map[string]string{}, labels: map[string]string{}, bases: map[string]string{}}
	r.dockerfile = cmp.Or(v1.ConfigSource.Path, old.ConfigSource.EntryPoint)
	for _, args := range []map[string]string{old.Parameters.Args, v1.Request.Args} {
		for key, value := range args {
			if name, ok := strings.CutPrefix(key, "build-arg:"); ok {
				r.args[name] = value
			} else if name, ok := strings.CutPrefix(key, "label:"); ok {
				r.labels[name] = value
			}
		}
		r.target = cmp.Or(args["target"], r.target)
	}
	var inGit resource
	for _, d := range append(p.BuildDefinition.ResolvedDependencies, p.Materials...) {
		if name, ok := baseName(d.URI); ok && d.Digest["sha256"] != "" {
			r.bases[name] = "sha256:" + d.Digest["sha256"]
		} else if strings.HasPrefix(d.URI, "git+") && inGit.URI == "" {
			inGit = d
		}
	}
	text := func(v any) string { s, _ := v.(string); return s }
	vcs := p.RunDetails.Metadata.BuildKit.VCS
	if vcs == nil {
		vcs = p.Metadata.BuildKit.VCS
	}
	switch {
	case v1.ConfigSource.URI != "":
		r.setSource(v1.ConfigSource.URI, v1.ConfigSource.commit())
	case old.ConfigSource.URI != "":
		r.setSource(old.ConfigSource.URI, old.ConfigSource.commit())
	case vcs["source"] != "":
		r.url, r.revision, r.isHint = vcs["source"], vcs["revision"], true
		r.dir = strings.TrimPrefix(path.Clean(cmp.Or(vcs["localdir:context"], ".")), ".")
		if inside, ok := strings.CutPrefix(path.Clean(vcs["localdir:dockerfile"])+"/", r.dir+"/"); ok || r.dir == "" {
			r.dockerfile = path.Join(inside, cmp.Or(r.dockerfile, "Dockerfile"))
		}
	case inGit.URI != "":
		r.setSource(inGit.URI, inGit.commit())
	default:
		r.setSource(cmp.Or(text(v1.Source), text(v1.Repository)), cmp.Or(text(v1.Revision), text(v1.Ref)))
	}
	if strings.Contains(r.dockerfile, ".github/workflows/") {
		r.dockerfile = ""
	}
	return r
}

// setSource sets the recipe's url, revision and dir from a git URI, which may end in a branch and a directory. A
// non-empty commit takes precedence over the branch.
func (r *recipe) setSource(uri, commit string) {
	uri, fragment, _ := strings.Cut(strings.TrimPrefix(uri, "git+"), "#")
	uri, ref, hasRef := strings.Cut(uri, "@refs/")
	if hasRef {
		fragment = "refs/" + ref
	}
	ref, r.dir, _ = strings.Cut(fragment, ":")
	r.url, r.revision = uri, cmp.Or(commit, ref)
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

// parseStatement returns the provenance predicate of an in-toto statement, which may be wrapped in a Sigstore bundle.
// It returns nil if b holds no provenance.
func parseStatement(b []byte) []byte {
	var s struct {
		PredicateType string
		Predicate     json.RawMessage
		DSSEEnvelope  struct{ Payload []byte }
	}
	if json.Unmarshal(b, &s) == nil && len(s.DSSEEnvelope.Payload) > 0 && json.Unmarshal(s.DSSEEnvelope.Payload, &s) != nil {
		return nil
	}
	if !strings.HasPrefix(s.PredicateType, provenanceType) {
		return nil
	}
	return s.Predicate
}
