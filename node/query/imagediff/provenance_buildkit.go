package imagediff

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// buildKitPredicate has BuildKit's own fields of SLSA provenance, for both version 0.2 and version 1. See
// docs/attestations/slsa-definitions.md in BuildKit's repository.
type buildKitPredicate struct {
	Invocation  struct{ Parameters *buildKitRequest }
	BuildConfig buildGraph
	Metadata    struct {
		BuildKit     *buildKitMetadata `json:"https://mobyproject.org/buildkit@v1#metadata"`
		Completeness struct{ Parameters *bool }
	}

	BuildDefinition struct {
		ExternalParameters struct{ Request *buildKitRequest }
		InternalParameters struct{ BuildConfig buildGraph }
	}
	RunDetails struct {
		Metadata struct {
			BuildKit     *buildKitMetadata       `json:"buildkit_metadata"`
			Completeness struct{ Request *bool } `json:"buildkit_completeness"`
		}
	}
}

// A buildKitRequest holds a build's options, as decoded from BuildKit's provenance. Build arguments, labels and
// secrets are missing from it if the provenance was recorded with mode=min.
type buildKitRequest struct {
	Frontend     string
	Args         map[string]string
	Secrets, SSH []struct{ ID string }
}

type buildKitMetadata struct {
	VCS    map[string]string            // the git checkout that a local build ran in, and its directories
	Source struct{ Infos []buildGraph } // the steps that fetched the Dockerfile
}

// A buildGraph lists a build's steps, as decoded from BuildKit's provenance. BuildKit records them only with mode=max.
type buildGraph struct {
	LLBDefinition []struct {
		Op struct {
			Op struct {
				Source struct {
					Identifier string
					Attrs      map[string]string
				}
			}
		}
	}
}

// addTo adds BuildKit's build options to r. p holds the same provenance's standard fields, from which r's git source
// and base images must already be set.
func (k buildKitPredicate) addTo(r *recipe, p predicate) {
	request := cmp.Or(k.BuildDefinition.ExternalParameters.Request, k.Invocation.Parameters, &buildKitRequest{})
	metadata := cmp.Or(k.RunDetails.Metadata.BuildKit, k.Metadata.BuildKit, &buildKitMetadata{})
	if p.configSource().URI == "" && metadata.VCS["source"] != "" {
		r.setCheckout(metadata.VCS)
	} else if r.url != "" && !r.isDirKnown {
		r.findDir(append(metadata.Source.Infos, k.BuildConfig, k.BuildDefinition.InternalParameters.BuildConfig))
	}
	for _, key := range slices.Sorted(maps.Keys(request.Args)) {
		r.addOption(key, request.Args[key], metadata.VCS)
	}
	r.pinDownloads(p.dependencies())

	isModeMax := len(r.args)+len(r.labels) > 0
	r.hasAllArgs, r.isDirKnown = isModeMax, r.isDirKnown || (isModeMax && p.configSource().URI != "")
	isComplete := cmp.Or(k.RunDetails.Metadata.Completeness.Request, k.Metadata.Completeness.Parameters)
	if isComplete != nil && request.Frontend != "" {
		r.hasAllArgs = *isComplete
	}
	for _, secret := range request.Secrets {
		if !strings.HasPrefix(secret.ID, "GIT_AUTH_") { // BuildKit lists these for every git source
			r.warn("the build asked for the secret %.100q; add --secret if it needs one", secret.ID)
		}
	}
	for _, agent := range request.SSH {
		r.warn("the build asked for the SSH agent %.100q; add --ssh if it needs one", agent.ID)
	}
}

const foreignDockerfile = "the Dockerfile came from outside the repository; the script uses %.100q from inside it"

// setCheckout sets r's git repository, revision and build paths from vcs, buildx's description of the local git
// checkout in which the image was built.
func (r *recipe) setCheckout(vcs map[string]string) {
	revision, isDirty := strings.CutSuffix(vcs["revision"], "-dirty")
	if isDirty {
		r.warn("the build used changes that were not committed")
	}
	r.gitSource, r.isHint = gitSource{url: vcs["source"], revision: revision}, true
	if dir, ok := vcs["localdir:context"]; ok {
		r.setDir(dir)
	}
	if dir, ok := vcs["localdir:dockerfile"]; ok {
		r.setDockerfile(path.Join(dir, cmp.Or(r.dockerfile, "Dockerfile")))
	} else if r.isDirKnown {
		r.warn(foreignDockerfile, r.dockerfilePath())
	}
}

// findDir sets r's build context directory from the first build step that fetched r's git repository. BuildKit's
// provenance omits that directory from the source URL.
func (r *recipe) findDir(graphs []buildGraph) {
	for _, graph := range graphs {
		for _, step := range graph.LLBDefinition {
			source := step.Op.Op.Source
			if parseGitSource(source.Attrs["git.fullurl"], "").repository() == r.repository() {
				r.setDir(parseGitSource(source.Identifier, "").dir)
				return
			}
		}
	}
}

// addOption records in r one option of BuildKit's Dockerfile frontend, or warns that a rebuild script cannot reproduce
// it. vcs is buildx's description of the git checkout in which the image was built.
func (r *recipe) addOption(key, value string, vcs map[string]string) {
	switch kind, name, _ := strings.Cut(key, ":"); kind {
	case "build-arg":
		r.args[name] = value
	case "label":
		r.labels[name] = value
	case "target":
		r.target = value
	case "context":
		local, isLocal := strings.CutPrefix(value, "local:")
		if dir, ok := vcs["localdir:"+local]; isLocal && ok && r.isHint {
			r.contextDirs[name] = dir
		} else {
			r.contexts[name] = value
		}
	case "contextsubdir":
		file := r.dockerfilePath()
		r.setDir(path.Join(r.dir, value))
		r.setDockerfile(file)
	case "dockerfilekey":
		if vcs["localdir:dockerfile"] == "" {
			r.warn(foreignDockerfile, r.dockerfilePath())
		}
	case "force-network-mode":
		if r.isOffline = value == "none"; !r.isOffline { // a publisher must not grant itself the host's network
			r.warn("the script leaves out --network %.100q", value)
		}
	case "cmdline", "source": // they repeat the Dockerfile's syntax line
	case "cache-from", "frontend.caps", "input-metadata", "local-sessionid", "multi-platform", "no-cache", "sharedkey":
		// They do not change the image.
	default:
		r.warn("the script leaves out the build option %.200q", key+"="+value)
	}
}

// pinDownloads replaces the branches and tags in r's git build contexts with the commits listed in dependencies, the
// original build's inputs. It warns of other downloads, which a rebuild script cannot pin.
func (r *recipe) pinDownloads(dependencies []resource) {
	commits, isPinned := map[gitSource]string{}, map[string]bool{r.revision: r.revision != ""}
	for _, d := range dependencies {
		s := parseGitSource(d.URI, "")
		commits[gitSource{url: s.url, revision: s.revision}] = d.commit()
	}
	for name, value := range r.contexts {
		s := parseGitSource(value, "")
		if s.revision = commits[gitSource{url: s.url, revision: s.revision}]; s.revision != "" {
			r.contexts[name], isPinned[s.revision] = s.contextURL(), true
		}
	}
	for _, d := range dependencies {
		mayMove := d.commit() != "" && !isPinned[d.commit()] && !strings.Contains(d.URI, d.commit())
		if mayMove || (d.Digest["sha256"] != "" && strings.HasPrefix(d.URI, "http")) {
			r.warn("the build downloaded %.200q, which may have changed since", d.URI)
		}
	}
}
