package imagelist

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecondComposeFile(t *testing.T) {
	t.Parallel()
	const first = "services:\n  db: {image: 'db:16', platform: linux/arm64}"
	for name, c := range map[string]struct{ path, services, want string }{
		"first file's .env": {"sub/o.yaml", "{db: {}, web: {image: 'web:${A}'}}", "2 ~db:16 linux/arm64, 1 ~web:1"},
		"in doubt":          {"sub/o.yaml", "{web: {image: 'web:${A}'}}", "2 ~db:16 linux/arm64, 1 ~web:8, 1 ~web:1"},
		"other image":       {"f.ci.yaml", "{db: {image: 'db:17'}}", "1 ~db:17 linux/arm64, 2 skipped"},
		"other platform":    {"o.yaml", "{db: {platform: linux/amd64}}", "2 ~db:16 linux/amd64"},
		"only ports":        {"o.yaml", "{db: {ports: [80]}}", "2 ~db:16 linux/arm64"},
		"never pulled":      {"o.yaml", "{db: {pull_policy: never}}", "2 ~db:16 local linux/arm64"},
		"reset key":         {"o.yaml", "{db: {platform: !reset null}}", "2 ~db:16"},
		"reset service":     {"o.yaml", "{db: !reset null}", "1 skipped"},
		"override service":  {"o.yaml", "{db: !override {image: 'db:16'}}", "1 ~db:16"},
		"override all":      {"o.yaml", "!override {web: {image: 'web:1'}}", "1 ~web:1"},
		"first file's directory": {"sub/o.yaml", "{db: {extends: {file: sub/c.yaml, service: base}}, x: {}}",
			"3 ~base:1 linux/arm64, 2 skipped, 1 skipped"},
		"broken override":     {"f.ci.yaml", "{db: {extends: none}}", "1 problem"},
		"main file below":     {"sub/compose.yaml", "{db: {image: 'db:${A}'}}", "2 ~db:16 linux/arm64, 1 ~db:8"},
		"main file elsewhere": {"../b/compose.yaml", "{db: {image: 'db:${A:-9}'}}", "2 ~db:16 linux/arm64, 1 ~db:9"},
	} {
		if got := summary(parse(first, Input{c.path, []byte("services: " + c.services)})); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Each file has another image for the service "web". A + adds a service without an image, and = names the project.
func TestOnlyClearProjectsAreMerged(t *testing.T) {
	t.Parallel()
	for files, want := range map[string]string{
		"compose.yaml compose.override.yml":                  "1",
		"compose.yaml=a compose.prod.yaml=a":                 "1",
		"compose.yaml compose.blog.yaml":                     "01",
		"compose.yaml +blog/compose.prod.yaml":               "01",
		"base.yaml +prod.yaml":                               "1",
		"shop.yaml blog.yaml +shop.prod.yaml":                "21",
		"compose.yaml=a compose.blog.yaml=b":                 "01",
		"shop/compose.prod.yaml blog/compose.prod.yaml":      "01",
		"shop/compose.yaml=a blog/compose.yaml=a":            "01",
		"shop/compose.yaml +blog/compose.prod.yaml":          "01",
		"compose.yaml blog/compose.yaml":                     "01",
		"shop.yaml blog.yaml +prod.yaml":                     "012",
		"+compose.prod.yaml +compose.test.yaml compose.yaml": "012",
		"compose.yaml compose.prod.yaml compose.test.yaml":   "12",
	} {
		var inputs []Input
		for i, word := range strings.Fields(files) {
			word, isPartial := strings.CutPrefix(word, "+")
			path, name, _ := strings.Cut(word, "=")
			text := fmt.Sprintf("name: %s\nservices:\n  web: {image: 'web:%d'}\n", name, i)
			if isPartial {
				text += "  db: {ports: [80]}\n"
			}
			inputs = append(inputs, Input{path, []byte(text)})
		}
		got := ""
		for _, img := range parse("", inputs...).Images {
			got += strings.TrimPrefix(img.Name, "docker.io/library/web:")
		}
		if got != want {
			t.Errorf("%s: got the images of files %s, want %s", files, got, want)
		}
	}
}

func TestDefaultPlatform(t *testing.T) {
	t.Parallel()
	const compose = "include: [sub/c.yaml]\nservices:\n  a: {image: 'a:1'}\n  b: {image: 'b:1', platform: linux/386}"
	for name, c := range map[string]struct{ text, process, dotEnv, want string }{
		"unset":       {text: compose, want: "1 ~c:1, 3 ~a:1, 4 ~b:1 linux/386"},
		"environment": {compose, "arm64", "s390x", "1 ~c:1 arm64, 3 ~a:1 arm64, 4 ~b:1 linux/386"},
		".env":        {compose, "", "s390x", "1 ~c:1 s390x, 3 ~a:1 s390x, 4 ~b:1 linux/386"},
		"list":        {"a:1", "arm64", "", "1 a:1"},
	} {
		files := map[string]string{
			".env":       "DOCKER_DEFAULT_PLATFORM=" + c.dotEnv,
			"sub/.env":   "DOCKER_DEFAULT_PLATFORM=riscv64",
			"sub/c.yaml": "services: {c: {image: 'c:1'}}",
		}
		deps := Deps{
			LookupEnv: func(string) (string, bool) { return c.process, c.process != "" },
			ReadFile:  func(path string) ([]byte, error) { return []byte(files[filepath.ToSlash(path)]), nil },
		}
		if got := summary(Parse(deps, Input{"f", []byte(c.text)})); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
