package imagediff

import (
	"maps"
	"strings"
	"testing"
)

const (
	appInput = `"uri":"git+https://example.org/app.git","digest":{"sha1":"` + commit + `"}`
	pipeline = `"uri":"git+https://example.org/pipelines.git","digest":{"sha1":"1111"}`
	catalog  = `"uri":"git+https://example.org/tasks.git@main","digest":{"sha1":"2222"}`

	tektonOld = `{"buildType":"tekton.dev/v1beta1/PipelineRun",
		"invocation":{"configSource":{` + pipeline + `,"entryPoint":"pipeline.yaml"}},
		"buildConfig":{"tasks":[{"invocation":{"configSource":{` + catalog + `},
			"parameters":{"CONTEXT":"./server","DOCKERFILE":"./server/prod","BUILD_ARGS":["V=1"]}}}]},
		"materials":[{` + pipeline + `},{` + appInput + `},{` + catalog + `}]}`
	tektonNew = `{"buildDefinition":{"buildType":"https://tekton.dev/chains/v2/slsa",
		"externalParameters":{"runSpec":{"params":[{"name":"path-context","value":"server"},
			{"name":"dockerfile","value":"prod"},{"name":"build-args","value":["V=1"]}]}},
		"resolvedDependencies":[{"name":"pipeline",` + pipeline + `},{"name":"inputs/result",` + appInput + `},
			{"name":"pipelineTask",` + catalog + `}]}}`
)

func TestProvenanceInScript(t *testing.T) {
	t.Parallel()
	withOption := func(option string) string { return strings.Replace(slsaNew, `"target":"small"`, option, 1) }
	inCheckout := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(ofDirectory) }
	const (
		server   = "https://example.org/app.git#" + commit + ":server"
		ofTekton = "--build-arg V=1 -f prod --load -t app:rebuilt '" + server
		fromGit  = `"invocation":{"configSource":{` + appInput + `,"entryPoint":"ci.yaml"}}`
	)
	for _, tt := range []struct{ name, predicate, want string }{
		{"Tekton 0.2", tektonOld, ofTekton},
		{"Tekton 1", tektonNew, ofTekton},
		{"Tekton without a source", strings.Replace(tektonOld, appInput, "", 1), `the source "" is not`},
		{"workflow", `{` + fromGit + `}`, "=1700000000 --load"},
		{"unknown directory", `{` + fromGit + `}`, "warning: no provenance names the build's directory"},
		{"directory in a step", `{` + fromGit + `,"buildConfig":{"llbDefinition":[{"op":{"Op":{"source":{
			"identifier":"git://example.org/app.git#main:server",
			"attrs":{"git.fullurl":"https://example.org/app.git"}}}}}]}}`, server},
		{"hidden directory", inCheckout("server", ".ci"), `"$source"/.ci &&`},
		{"Dockerfile above", inCheckout("server/build", "."), `-f "$source"/Dockerfile "$source"/server`},
		{"Dockerfile outside", inCheckout("server/build", ".."), "leads out of the source"},
		{"uncommitted changes", inCheckout(commit, commit+"-dirty"), "origin " + commit + " &&"},
		{"image context", withOption(`"context:a":"docker-image://docker.io/library/debian:12"`),
			"a=docker-image://docker.io/library/debian:12@sha256:" + base},
		{"replaced base", withOption(`"context:debian:12":"docker-image://b"`), "debian:12=docker-image://b --load"},
		{"git context", strings.Replace(slsaOld, `"target":"small"`,
			`"context:a":"https://example.org/app.git#main:server"`, 1), "a=" + server},
		{"local context", withOption(`"context:a":"local:a"`), `leaves out the build context "a"`},
		{"path as context", withOption(`"context:a":"/home"`), `leaves out the build context "a"`},
		{"no network", withOption(`"force-network-mode":"none"`), "--network none"},
		{"host network", withOption(`"force-network-mode":"host"`), `leaves out --network "host"`},
		{"other option", withOption(`"add-hosts":"a=b"`), `leaves out the build option "add-hosts=a=b"`},
		{"secret", strings.Replace(slsaNew, `"args"`, `"secrets":[{"id":"npm"}],"args"`, 1), `the secret "npm"`},
		{"line break", withOption(`"label:c":"1\n2"`), `--label "$(printf 'c=1\0122')"`},
		{"final line break", withOption(`"build-arg:c":"1\n"`), `leaves out --build-arg "c"`},
		{"NUL", withOption(`"label:c":"1\u00002"`), `leaves out --label "c"`},
		{"long label", withOption(`"label:c":"` + strings.Repeat("x", maxWord) + `"`), `leaves out --label "c"`},
	} {
		got, err := buildOf(tt.predicate, "buildx").script()
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: want %q in\n%s", tt.name, tt.want, got)
		}
	}
}

func TestHistoryArgs(t *testing.T) {
	t.Parallel()
	type args = map[string]string
	for history, want := range map[string]args{
		"ARG A=1\nARG UNSET\nARG TARGETARCH=amd64\nARG http_proxy=x":        {"A": "1"},
		"ARG A=1 2 B=x C\nRUN |3 A=1 2 B=x C= /bin/sh -c D=4 /bin/make":     {"A": "1 2", "B": "x"},
		"/bin/sh -c #(nop)  ARG A=default\n|1 A=-X v=1 /bin/sh -c make":     {"A": "-X v=1"},
		"ARG BASE=1\nCMD [\"sh\"]\nARG A=1\nCOPY . .\nCMD [\"a\"]\nARG B=2": {"A": "1", "B": "2"},
	} {
		r := newRecipe()
		r.addHistoryArgs(strings.Split(history, "\n"))
		if !maps.Equal(r.args, want) || len(r.warnings) != 1 {
			t.Errorf("%q: got %q with warnings %q, want %q with one", history, r.args, r.warnings, want)
		}
	}
}

func FuzzHistoryArgs(f *testing.F) {
	f.Add("ARG A=1 B", "RUN |2 A=1 B= /bin/sh -c make")
	f.Fuzz(func(t *testing.T, first, second string) {
		r := newRecipe()
		r.addHistoryArgs([]string{first, second})
		if !isPrintable(r.warnings[0]) {
			t.Errorf("the warning is %q", r.warnings[0])
		}
	})
}
