package imagediff

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// tektonPredicate has Tekton Chains' own fields of SLSA provenance, for both version 0.2 and version 1. See
// docs/slsa-provenance.md in the repository of Chains.
type tektonPredicate struct {
	Invocation  tektonInvocation
	BuildConfig struct {
		Tasks []struct {
			Invocation tektonInvocation
			Results    []tektonValue
		}
	}
	BuildDefinition struct {
		ExternalParameters struct {
			RunSpec struct{ Params []tektonValue }
		}
	}
}

type tektonInvocation struct {
	ConfigSource resource // the definition of the pipeline or the task
	Parameters   map[string]any
}

type tektonValue struct {
	Name  string
	Value any
}

// tektonParams holds the parameters and results of a Tekton run by name. Names are lower-cased, and "_" becomes "-".
type tektonParams map[string][]string

// add records a string or a list of strings, unless name has a value already.
func (p tektonParams) add(name string, value any) {
	if name = strings.ReplaceAll(strings.ToLower(name), "_", "-"); p[name] != nil {
		return
	}
	items, isList := value.([]any)
	if !isList {
		items = []any{value}
	}
	for _, item := range items {
		if text, _ := item.(string); text != "" {
			p[name] = append(p[name], text)
		}
	}
}

// first returns the value of the first of names that has one, or "".
func (p tektonParams) first(names ...string) string {
	for _, name := range names {
		if len(p[name]) > 0 {
			return p[name][0]
		}
	}
	return ""
}

// params returns the parameters of the Tekton run, merged with the results and parameters of its tasks. If a name
// occurs in both, the run's value wins.
func (k tektonPredicate) params() tektonParams {
	all := tektonParams{}
	add := func(list []tektonValue, byName map[string]any) {
		for _, v := range list {
			all.add(v.Name, v.Value)
		}
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			all.add(name, byName[name])
		}
	}
	add(k.BuildDefinition.ExternalParameters.RunSpec.Params, k.Invocation.Parameters)
	for _, task := range k.BuildConfig.Tasks {
		add(task.Results, task.Invocation.Parameters)
	}
	return all
}

// addTo adds the git source and build options of a Tekton run to r. Pipelines name their parameters freely, so it
// recognizes only the names that Tekton's catalog and Konflux use.
func (k tektonPredicate) addTo(r *recipe, p predicate) {
	params := k.params()
	r.setSource(k.source(p, params))
	if dir := params.first("path-context", "context"); dir != "" {
		r.setDir(dir)
	}
	if file := params.first("dockerfile"); file != "" { // tasks look for it in the context, or from the top
		r.dockerfile = strings.TrimPrefix(path.Clean(file), r.dir+"/")
	}
	r.target = params.first("target-stage")
	for _, arg := range params["build-args"] {
		if name, value, ok := strings.Cut(arg, "="); ok {
			r.args[name] = value
		}
	}
	for _, name := range []string{"build-args-file", "build-extra-args", "extra-args", "prefetch-input"} {
		if params[name] != nil {
			r.warn("the script leaves out the pipeline's parameter %s, %.200q", name, strings.Join(params[name], " "))
		}
	}
	r.warn("a Tekton pipeline built the image; the script repeats only the build of the Dockerfile")
}

// source returns the git repository and revision that the Tekton run built, from params or from p's dependencies. It
// skips the dependencies that only define the pipeline and its tasks.
func (k tektonPredicate) source(p predicate, params tektonParams) gitSource {
	if url, commit := params.first("chains-git-url"), params.first("chains-git-commit"); url != "" && commit != "" {
		return parseGitSource(url, commit)
	}
	named := parseGitSource(params.first("git-url", "repo-url", "git-source-url", "url"),
		params.first("commit", "revision", "git-revision", "git-source-revision"))

	isDefinition := map[gitSource]bool{k.Invocation.ConfigSource.gitSource(): true}
	for _, task := range k.BuildConfig.Tasks {
		isDefinition[task.Invocation.ConfigSource.gitSource()] = true
	}
	var last gitSource // Chains lists inputs after definitions
	for _, d := range p.dependencies() {
		s := d.gitSource()
		if isInput := strings.HasPrefix(d.Name, "inputs/") || (d.Name == "" && !isDefinition[s]); !isInput || !d.isGit() {
			continue
		}
		if s.repository() == named.repository() {
			return s
		}
		last = s
	}
	return cmp.Or(last, named)
}
