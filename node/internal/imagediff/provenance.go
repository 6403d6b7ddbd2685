package imagediff

import (
	"cmp"
	"encoding/json"
	"net/url"
	"path"
	"strings"
)

// The formats are SLSA provenance 0.2 and 1 (slsa.dev), as BuildKit (docs/attestations/slsa-definitions.md in its
// repository) and GitHub Actions fill them in.

const provenanceType = "https://slsa.dev/provenance/"

// recipe is how an image was built, in a stranger's words: nothing of it is checked yet.
type recipe struct {
	url, revision   string
	dir, dockerfile string
	target          string
	args, labels    map[string]string
	bases           map[string]string // digests, by the names in FROM
	isHint          bool              // it was built from a directory, which need not have been this commit
	claimedBy       string            // who does
}

type resource struct {
	URI              string
	Digest           map[string]string
	EntryPoint, Path string
}

func (r resource) commit() string { return cmp.Or(r.Digest["sha1"], r.Digest["gitCommit"]) }

type buildKitMetadata struct{ VCS map[string]string }

// predicate has the members of both versions.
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
			Source, Repository, Revision, Ref any // as people write it by hand
		}
		ResolvedDependencies []resource
	}
	RunDetails struct {
		Metadata struct {
			BuildKit buildKitMetadata `json:"buildkit_metadata"`
		}
	}
}

// parseProvenance reads a predicate. Members of another shape are left out; without a source, the recipe has no URL.
func parseProvenance(b []byte) recipe {
	var p predicate
	_ = json.Unmarshal(b, &p) // it fills in all that fits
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

// setSource takes a URL apart that has a branch or a directory at its end. A commit is better than that branch.
func (r *recipe) setSource(uri, commit string) {
	uri, fragment, _ := strings.Cut(strings.TrimPrefix(uri, "git+"), "#")
	uri, ref, hasRef := strings.Cut(uri, "@refs/")
	if hasRef {
		fragment = "refs/" + ref
	}
	ref, r.dir, _ = strings.Cut(fragment, ":")
	r.url, r.revision = uri, cmp.Or(commit, ref)
}

// baseName reads "pkg:docker/debian@12?platform=linux%2Famd64". What FROM names by its digest needs no pin.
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

// parseStatement gives the provenance in an in-toto statement, or in a Sigstore bundle of one; nil: it has none.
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
