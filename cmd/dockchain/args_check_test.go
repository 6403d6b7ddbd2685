package main

import (
	"strings"
	"testing"
)

func TestCheckImageName(t *testing.T) {
	t.Parallel()
	id := strings.Repeat("ab", 32)
	for arg, want := range map[string]struct{ name, docker bool }{
		"app":                        {true, true},
		"localhost:5000/me/app:V1":   {true, true},
		"bafkreia…abcd/app:1":        {true, true},
		"me/app@sha256:0123456789ab": {true, true},
		"docker://ghcr.io/org/app/":  {true, true},
		"oci:my layout":              {true, true},
		"docker-daemon:" + id:        {true, true},
		"docker-daemon:sha256:" + id: {true, true},
		id:                           {true, true},
		"App:1":                      {true, false},
		"alice/app:1.*":              {true, false},
		"docker pull app:1":          {true, false},
		"":                           {},
		"app 1":                      {},
		"app::1":                     {},
		"app:":                       {},
		"docker-daemon:app,1":        {},
	} {
		if err := checkImageName(arg); (err == nil) != want.name {
			t.Errorf("checkImageName(%q) = %v", arg, err)
		}
		if err := checkDockerName(arg); (err == nil) != want.docker {
			t.Errorf("checkDockerName(%q) = %v", arg, err)
		}
	}
}
