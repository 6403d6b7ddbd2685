package imagediff

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	commit = "4b220de0a1b2c3d4e5f60718293a4b5c6d7e8f90"
	base   = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

	slsaOld = `{"invocation":{"configSource":{"uri":"https://example.org/app.git#refs/heads/main:server","digest":{"sha1":"` + commit + `"},"entryPoint":"build/Dockerfile"},
"parameters":{"frontend":"dockerfile.v0","args":{"build-arg:V":"1 2","build-arg:SOURCE_DATE_EPOCH":"5","label:a":"b","target":"small"}}},
"materials":[{"uri":"pkg:docker/debian@12?platform=linux%2Famd64","digest":{"sha256":"` + base + `"}},{"uri":"https://example.org/app.git#main","digest":{"sha1":"` + commit + `"}}]}`
	slsaNew = `{"buildDefinition":{"externalParameters":{"configSource":{"uri":"https://example.org/app.git#refs/heads/main:server","digest":{"sha1":"` + commit + `"},"path":"build/Dockerfile"},
"request":{"args":{"build-arg:V":"1 2","build-arg:SOURCE_DATE_EPOCH":"5","label:a":"b","target":"small"}}},
"resolvedDependencies":[{"uri":"pkg:docker/debian@12?platform=linux%2Famd64","digest":{"sha256":"` + base + `"}}]}}`
	ofGitHub = `{"buildDefinition":{"buildType":"https://actions.github.io/buildtypes/workflow/v1",
"externalParameters":{"workflow":{"ref":"refs/heads/main","repository":"https://github.com/alice/app","path":".github/workflows/ci.yml"}},
"resolvedDependencies":[{"uri":"git+https://github.com/alice/app@refs/heads/main","digest":{"gitCommit":"` + commit + `"}}]}}`
	ofDirectory = `{"invocation":{"configSource":{"entryPoint":"Dockerfile"}},"metadata":{"https://mobyproject.org/buildkit@v1#metadata":
{"vcs":{"source":"git@example.org:alice/app.git","revision":"` + commit + `","localdir:context":"server","localdir:dockerfile":"server/build"}}}}`
)

func buildOf(predicate, with string, platforms ...string) *build {
	b := &build{recipe: parseProvenance([]byte(predicate)), builder: with, image: "alice/app:1.1", name: "alice/app", created: "1700000000", defaultPlatform: hostPlatform}
	b.claimedBy, b.platforms = "the test", append([]string{hostPlatform}, platforms...)
	return b
}

func TestScripts(t *testing.T) {
	t.Parallel()
	const (
		first   = "# built from https://example.org/app.git, directory server, at 4b220de, says the test\n"
		options = "--build-arg SOURCE_DATE_EPOCH=5 --build-arg 'V=1 2' --label a=b -f build/Dockerfile --target small"
		context = " 'https://example.org/app.git#" + commit + ":server' &&\n"
		pinned  = "debian:12@sha256:" + base
	)
	for _, predicate := range []string{slsaOld, slsaNew} {
		for with, want := range map[string]string{
			"docker": first + "docker build --no-cache " + options +
				" $(docker build --help | grep -q -e --build-context && echo --build-context debian:12=docker-image://" +
				pinned + " || echo 'warning: this docker build cannot pin base images' >&2) -t app:rebuilt" + context +
				"dockchain diff alice/app:1.1 docker-daemon:app:rebuilt\n",
			"buildx": first + "docker buildx build --no-cache " + options + " --build-context debian:12=docker-image://" + pinned + " --load -t app:rebuilt" + context +
				"dockchain diff alice/app:1.1 docker-daemon:app:rebuilt\n",
			"buildah": first + "buildah build --no-cache --http-proxy=false --identity-label=false " + options + " --build-context debian:12=container-image://" + pinned +
				" --build-context docker.io/library/debian:12=container-image://" + pinned +
				" -t app:rebuilt $(buildah build --help | grep -om1 -e --rewrite-timestamp || echo --timestamp 5)" +
				context + "buildah push app:rebuilt oci-archive:app-rebuilt.tar &&\ndockchain diff alice/app:1.1 oci-archive:app-rebuilt.tar\n",
		} {
			if got, err := buildOf(predicate, with).script(); got != want || err != nil {
				t.Errorf("%v\n%s\nwant\n%s", err, got, want)
			}
		}
	}
	bundle := `{"dsseEnvelope":{"payload":"` + base64.StdEncoding.EncodeToString([]byte(`{"predicateType":"https://slsa.dev/provenance/v1","predicate":`+ofGitHub+`}`)) + `"}}`
	for b, words := range map[*build][]string{
		buildOf(string(parseStatement([]byte(bundle))), "docker"): {"SOURCE_DATE_EPOCH=1700000000 -t app:rebuilt 'https://github.com/alice/app.git#" + commit + "' &&"},
		buildOf(ofDirectory, "docker"):                            {"only a hint: it was built from a local directory\n", `-f "$source"/server/build/Dockerfile "$source"/server &&`},
		buildOf(ofGitHub, "docker", "linux/s390x"):                {"alone; --with buildx"},
		buildOf(ofGitHub, "buildx", "linux/s390x"):                {",linux/s390x", "--output type=oci,dest=app-rebuilt.tar"},
		buildOf(`{"buildDefinition":{"externalParameters":{"source":"https://example.org/a","revision":"v1"}}}`, "docker"): {"# v1 is not a whole commit id"},
	} {
		got, err := b.script()
		if err != nil || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(got, w) }) {
			t.Errorf("%v\n%s\nwant %q", err, got, words)
		}
	}
}

// Each untrusted field is rejected, left out with a warning, or reaches its program as a single argument. A real shell
// checks that.
func TestScriptQuotesUntrustedInput(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, program := range []string{"docker", "buildah", "git", "dockchain", "rm", "evil"} {
		if err := os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\nprintf '%s\\n' \"ran ${0##*/}\" \"$@\"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	fields := map[string]func(*build, string){
		"url": func(b *build, s string) { b.url = s }, "end of url": func(b *build, s string) { b.url += s }, "revision": func(b *build, s string) { b.revision = s },
		"ssh": func(b *build, s string) { b.url = "ssh://example.org/a" + s }, "directory": func(b *build, s string) { b.dir = s },
		"cloned directory": func(b *build, s string) { b.url, b.dir = "git@example.org:a", s }, "file": func(b *build, s string) { b.dockerfile = s },
		"target": func(b *build, s string) { b.target = s }, "argument": func(b *build, s string) { b.args[s] = "1" }, "value": func(b *build, s string) { b.args["V"] = s },
		"epoch": func(b *build, s string) { b.args["SOURCE_DATE_EPOCH"] = s }, "label": func(b *build, s string) { b.labels[s] = s },
		"base": func(b *build, s string) { b.bases[s] = "sha256:" + base }, "digest": func(b *build, s string) { b.bases["a"] = s },
		"context name":      func(b *build, s string) { b.contexts[s] = "https://example.org/a" },
		"context URL":       func(b *build, s string) { b.contexts["a"] = "https://example.org/a#" + s },
		"context image":     func(b *build, s string) { b.contexts["a"] = dockerImageScheme + s },
		"context directory": func(b *build, s string) { b.contextDirs["a"] = s },
		"platform":          func(b *build, s string) { b.platforms = []string{s} }, "image": func(b *build, s string) { b.image, b.name = s, s },
	}
	for field, set := range fields {
		for _, text := range []string{"'; rm -rf x", "';evil;'", "$(evil)", "`evil`", "a\nevil", "-evil", "a\x1b[2J",
			"\U0001f9d1\u200d\U0001f4bb\u00a0%s\\n')$(evil)\"1"} {
			for _, with := range []string{"docker", "buildah"} {
				b := buildOf(slsaNew, with)
				set(b, text)
				script, err := b.script()
				if err != nil {
					continue
				}
				sh := exec.CommandContext(t.Context(), "sh", "-c", script)
				sh.Dir, sh.Env = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "TMPDIR=" + dir, "HOME=" + dir}
				out, err := sh.CombinedOutput()
				got := string(out)
				if err != nil || !strings.Contains(got, text) && len(b.warnings) == 0 ||
					strings.Contains(got, "ran evil") || strings.Contains(got, "ran rm") ||
					strings.Contains(got, "\n-evil") || !isPrintable(strings.ReplaceAll(script, "\n", "")) {
					t.Errorf("%s %q: %v\n%s\n%s", field, text, err, script, out)
				}
			}
		}
	}
	for _, url := range []string{"http://example.org/a", "file:///etc", "/etc", "ext::sh", "ssh://-oProxyCommand=x/a", "https://user:secret@example.org/a", "a@b:-x"} {
		if err := (recipe{gitSource: gitSource{url: url}}).validate(); err == nil {
			t.Errorf("%s is taken", url)
		}
	}
}

// No provenance can inject lines into the rebuild script.
func FuzzProvenance(f *testing.F) {
	for _, predicate := range []string{slsaOld, slsaNew, ofGitHub, ofDirectory, tektonOld, tektonNew} {
		f.Add(`{"predicateType":"https://slsa.dev/provenance/v0.2","predicate":` + predicate + `}`)
	}
	f.Fuzz(func(t *testing.T, statement string) {
		script, _ := buildOf(string(parseStatement([]byte(statement))), "docker").script()
		for line := range strings.Lines(script) {
			if !slices.ContainsFunc([]string{"# ", "docker build ", "dockchain diff ", "source=", "(umask "}, func(s string) bool { return strings.HasPrefix(line, s) }) {
				t.Errorf("a line is %q", line)
			}
		}
	})
}
