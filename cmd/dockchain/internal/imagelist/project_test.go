package imagelist

import "testing"

func TestSecondComposeFile(t *testing.T) {
	t.Parallel()
	const first = "services:\n  db: {image: 'db:16', platform: linux/arm64}"
	for name, c := range map[string]struct{ path, services, want string }{
		"first file's .env": {"sub/o.yaml", "{web: {image: 'web:${A}'}}", "2 ~db:16 linux/arm64, 1 ~web:1"},
		"other image":       {"o.yaml", "{db: {image: 'db:17'}}", "1 ~db:17 linux/arm64, 2 skipped"},
		"other platform":    {"o.yaml", "{db: {platform: linux/amd64}}", "2 ~db:16 linux/amd64"},
		"only ports":        {"o.yaml", "{db: {ports: [80]}}", "2 ~db:16 linux/arm64"},
		"never pulled":      {"o.yaml", "{db: {pull_policy: never}}", "2 ~db:16 local linux/arm64"},
		"reset key":         {"o.yaml", "{db: {platform: !reset null}}", "2 ~db:16"},
		"reset service":     {"o.yaml", "{db: !reset null}", "1 skipped"},
		"override service":  {"o.yaml", "{db: !override {image: 'db:16'}}", "1 ~db:16"},
		"override all":      {"o.yaml", "!override {web: {image: 'web:1'}}", "1 ~web:1"},
		"first file's directory": {"sub/o.yaml", "{db: {extends: {file: sub/c.yaml, service: base}}}",
			"3 ~base:1 linux/arm64, 2 skipped"},
		"broken override":     {"o.yaml", "{db: {extends: none}}", "1 problem"},
		"main file below":     {"sub/compose.yaml", "{db: {image: 'db:${A}'}}", "1 ~db:1 linux/arm64, 2 skipped"},
		"main file elsewhere": {"../b/compose.yaml", "{db: {image: 'db:${A:-9}'}}", "2 ~db:16 linux/arm64, 1 ~db:9"},
	} {
		if got := summary(parse(first, Input{c.path, []byte("services: " + c.services)})); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
