package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// The Dockerfile takes its files from this command, but has to repeat the settings.
func TestDockerfileMatchesImage(t *testing.T) {
	t.Parallel()
	c := release{}.config()
	health := c.Healthcheck
	want := []string{"COPY --from=build /rootfs/ /"}
	for _, name := range slices.Sorted(maps.Keys(c.Labels)) {
		want = append(want, fmt.Sprintf("LABEL %s=%q", name, c.Labels[name]))
	}
	want = append(want,
		"ENV "+strings.Join(c.Env, " "),
		"USER "+c.User,
		"WORKDIR "+c.WorkingDir,
		"VOLUME "+strings.Join(slices.Sorted(maps.Keys(c.Volumes)), " "),
		"EXPOSE "+strings.Join(slices.Sorted(maps.Keys(c.ExposedPorts)), " "),
		fmt.Sprintf("HEALTHCHECK --interval=%s --timeout=%s --retries=%d %s %s",
			health.Interval, health.Timeout, health.Retries, health.Test[0], execForm(health.Test[1:])),
		"ENTRYPOINT "+execForm(c.Entrypoint),
		"CMD "+execForm(c.Cmd),
	)
	_, stage, _ := strings.Cut(rootFile(t, "Dockerfile"), "\nFROM scratch\n")
	if diff := cmp.Diff(want, strings.Split(strings.TrimSpace(stage), "\n")); diff != "" {
		t.Errorf("the last stage of the Dockerfile (-want +got):\n%s", diff)
	}

	compared := v1.Config{
		Labels: c.Labels, Env: c.Env, User: c.User, WorkingDir: c.WorkingDir, Volumes: c.Volumes,
		ExposedPorts: c.ExposedPorts, Entrypoint: c.Entrypoint, Cmd: c.Cmd,
		Healthcheck: &v1.HealthConfig{
			Test: health.Test, Interval: health.Interval, Timeout: health.Timeout, Retries: health.Retries,
		},
	}
	if diff := cmp.Diff(compared, c); diff != "" {
		t.Errorf("add these settings to the Dockerfile and to this test:\n%s", diff)
	}
}

func TestGoVersionsMatchModule(t *testing.T) {
	t.Parallel()
	want := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(rootFile(t, "go.mod"))[1]
	version := regexp.MustCompile(`(?:golang:|go-version: ")(\d+\.\d+)`)
	for _, name := range []string{"Dockerfile", ".github/workflows/checks.yml", ".github/workflows/release.yml"} {
		matches := version.FindAllStringSubmatch(rootFile(t, name), -1)
		if len(matches) == 0 {
			t.Errorf("%s names no version of Go", name)
		}
		for _, m := range matches {
			if m[1] != want {
				t.Errorf("%s uses Go %s, but go.mod has %s", name, m[1], want)
			}
		}
	}
}

func execForm(args []string) string { return `["` + strings.Join(args, `", "`) + `"]` }

// rootFile returns the content of a file, whose name is relative to the root of the repository.
func rootFile(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile("../../../" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
