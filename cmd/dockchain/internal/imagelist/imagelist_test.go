package imagelist

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"
)

func lookupEnv(name string) (string, bool) {
	value, ok := map[string]string{"SET": "7", "EMPTY": ""}[name]
	return value, ok
}

func parse(text string, more ...Input) Result {
	files := map[string]string{
		"f":          text,
		".env":       "\ufeff# tags\r\nSET=0\nexport A = 1 # one\nB=\"${A}.2\"\nKEY='x\nA=9\n'\nPASSWORD=a$b\n",
		"sub/c.yaml": "services:\n  base:\n    image: base:${A}${C:-}\n",
		"sub/.env":   "A=8\nC=3",
	}
	return Parse(Deps{LookupEnv: lookupEnv, ReadFile: func(path string) ([]byte, error) {
		if text, ok := files[filepath.ToSlash(path)]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}}, append([]Input{{"f", []byte(text)}}, more...)...)
}

// summary lists the images by line, with ~ for docker.io/library/, and then the lines of the messages.
func summary(r Result) string {
	var all []string
	for _, img := range r.Images {
		name := strings.Replace(img.Name, "docker.io/library/", "~", 1)
		if img.IsLocal() {
			name += " local"
		}
		all = append(all, strings.TrimSpace(fmt.Sprintln(img.Line, name, img.Platform)))
	}
	for _, m := range r.Skipped {
		all = append(all, fmt.Sprint(m.Line, " skipped"))
	}
	for _, m := range r.Problems {
		all = append(all, fmt.Sprint(m.Line, " problem"))
	}
	return strings.Join(all, ", ")
}

// In samples, says is a part of the problems' text.
var samples = map[string]struct{ text, want, says string }{
	"comments": {text: "# nothing\n\n"},
	"list": {text: "# ours\na:1 # why\n\n \"alice/b\"\nc:${TAG:-1} d:2,",
		want: "2 a:1, 4 alice/b, 5 c:1, 5 d:2"},
	"list with typos": {"a:1\nb 2\nc:$TAG", "1 a:1, 2 problem, 3 problem", "f:3: c:$TAG: variable TAG is not set"},
	"YAML list":       {text: "- a:1\n- b", want: "1 a:1, 2 b"},
	"JSON list":       {text: `["a:1"]`, want: "1 a:1"},
	"compose": {text: `x-a: &a {image: "a:1"}
x-b: &b {image: unused, platform: linux/arm64}
services:
  merged: {<<: [*a, *b]}
  own: {image: grafana/loki, <<: *a, environment: {image: no}}
  env:
    profiles: [debug]
    image: e:$SET-$A-${B}`, want: "1 ~a:1 linux/arm64, 5 docker.io/grafana/loki:latest, 8 ~e:7-1-1.2"},
	"builds": {text: `services:
  only: {build: .}
  worker: {image: app}
  app: {build: ., image: app}
  pushed: {build: ., image: r.example/app}
  never: {image: n, pull_policy: never}
  override: {ports: [80]}`,
		want: "3 ~app:latest local, 4 ~app:latest local, 5 r.example/app:latest, 6 ~n:latest local, 2 skipped, 7 skipped"},
	"include": {"include:\n- sub/c.yaml\n- gone\n- path: [f]", "3 ~base:13, 3 problem, 4 problem", "includes itself"},
	"extends": {`services:
  a: {extends: {file: sub/c.yaml, service: base}}
  b: {extends: a, platform: arm64}
  c: {extends: c}
  d: {extends: gone}`, "3 ~base:1, 3 ~base:1 arm64, 4 problem, 5 problem", "extends itself"},
	"bad names": {"services:\n a: {image: A}\n b: {image: }\n c: {image: [c]}\n image: d",
		"2 problem, 3 problem, 4 problem, 5 problem", "lowercase"},
	"helm": {text: `Pulled: r.example/chart:1
---
# Source: empty.yaml
---
kind: CronJob
metadata: {annotations: {image: "no:1"}}
spec: {jobTemplate: {spec: {template: {spec: {
  initContainers: [{image: "a:1"}],
  containers: [{image: "b:1", imagePullPolicy: Never}],
  volumes: [{image: {reference: "c:1"}}]}}}}}
--- # a list
kind: List
items:
- {kind: ConfigMap, data: {image: "no:1"}}
- {kind: Prometheus, spec: {image: "d:1"}, status: {image: "no:1"}}
- {kind: Machine, spec: {image: ubuntu}}
...`, want: "8 ~a:1, 9 ~b:1 local, 10 ~c:1, 15 ~d:1, 16 skipped"},
	"pasted":          {"```yaml\nservices:\n a:\n  image: a:1\n```", "1 problem", "invalid YAML"},
	"curly quotes":    {"{\"kind\": \"Pod\",\n“image”: \"a:1\"}", "2 problem", "curly quote"},
	"missing quote":   {"{\"kind\": \"Pod\",\n\"image\": \"a:1,\n\"a\": \"b\"}", "0 problem", "line 2: "},
	"stray output":    {"Saving 1 charts\n---\nkind: A\nimage: a:1", "4 ~a:1, 1 problem", "neither"},
	"broken document": {"kind: A\n---\na: b: c\n---\nkind: B\nimage: a:1", "6 ~a:1, 3 problem", "invalid YAML"},
	"unknown anchor":  {"services:\n a:\n  image: *gone", "3 problem", "gone"},
	"template":        {"kind: Pod\ncontainers:\n- image: {{ .Values.image }}", "3 problem", "helm template"},
	"values":          {"image:\n  tag: 1", "1 problem", "neither"},
	"cycle":           {text: "kind: A\na: &a {<<: *a, b: [*a, *a], image: 'a:1'}", want: "2 ~a:1"},
}

func TestParse(t *testing.T) {
	t.Parallel()
	for name, tt := range samples {
		if r := parse(tt.text); summary(r) != tt.want || !strings.Contains(fmt.Sprint(r.Problems), tt.says) {
			t.Errorf("%s: got %s %v, want %s [%s]", name, summary(r), r.Problems, tt.want, tt.says)
		}
	}
}

func TestEncodingChangesNothing(t *testing.T) {
	t.Parallel()
	for name, tt := range samples {
		windows := "\ufeff" + strings.ReplaceAll(tt.text, "\n", " \r\n")
		little, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
		big, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(windows)))
		for _, saved := range []string{windows, string(little), string(big)} {
			if diff := cmp.Diff(parse(tt.text), parse(saved)); diff != "" {
				t.Errorf("%s: %s", name, diff)
			}
		}
	}
}

// Every image of random documents is found, in order and with its line.
func TestGeneratedDocuments(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var text string
		var want, got []string
		for range 1 + random.IntN(5) {
			name := fmt.Sprintf("r.example:5000/app@sha256:%064x", random.Uint64())
			doc := object{"services": object{"app": object{"image": name}}}
			if random.IntN(3) > 0 {
				doc = object{"kind": "Pod", "containers": []any{object{"image": name}}}
				for range random.IntN(4) {
					doc = object{"kind": "List", "items": []any{doc}}
				}
			}
			b, _ := yaml.Marshal(doc)
			if random.IntN(2) == 0 {
				b, _ = json.MarshalIndent(doc, "", "\t")
			}
			text += strings.Repeat("# image: no\n", random.IntN(3)) + string(b) + "\n---\n"
			want = append(want, name)
		}
		r := parse(text)
		for _, img := range r.Images {
			if strings.Contains(strings.Split(text, "\n")[img.Line-1], img.Name) {
				got = append(got, img.Name)
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !cmp.Equal(got, want) || r.Problems != nil {
			t.Fatalf("got %s %v from\n%s", summary(r), r.Problems, text)
		}
	}
}

func TestExpand(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"$SET.${SET}": "7.7", "$$SET$": "$SET$", "${NO:-${NO-$SET}}x": "7x", "${SET:-$NO}": "7",
		"${EMPTY:-a}": "a", "${EMPTY-a}": "", "${EMPTY+a}": "a", "${EMPTY:+a}": "", "${NO+a}": "", "${EMPTY?a}": "",
		"${EMPTY:?a}": "error", "$NO": "error", "${SET": "error", "${}": "error", "${SET/7/8}": "error",
	} {
		got, err := processVariables(lookupEnv).expand(text)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%s = %q (%v), want %q", text, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, tt := range samples {
		f.Add(tt.text, "A=1\nB=\"$A$A\"")
	}
	f.Fuzz(func(t *testing.T, text, others string) {
		read := func(string) ([]byte, error) { return []byte(others), nil }
		inputs := []Input{{"f", []byte(text)}, {"g", []byte(others)}, {"h", []byte(text)}}
		for _, img := range Parse(Deps{LookupEnv: lookupEnv, ReadFile: read}, inputs...).Images {
			if img.Name == "" || img.Line < 1 {
				t.Errorf("found %q at %s", img.Name, img.Position)
			}
		}
		if got, err := processVariables(lookupEnv).expand(strings.ReplaceAll(text, "$", "$$")); err == nil && got != text {
			t.Errorf("escaped text became %q", got)
		}
	})
}

func TestWrappedLinkIsOneImage(t *testing.T) {
	t.Parallel()
	const link = "magnet:?xt=urn:btih:0123456789abcdef0123456789abcdef01234567&dn=a,b"
	for _, line := range []string{link, "[my app](" + link + ")", "`" + link + "`", "<" + link + ">", "> " + link} {
		if r := parse(line + "\napp:1\n"); len(r.Images) != 2 || !strings.Contains(r.Images[0].Name, link) {
			t.Errorf("%s: got %s", line, summary(r))
		}
	}
}
