package main

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestPrivateNameSigns(t *testing.T) {
	t.Parallel()
	networks := []api.Network{{Name: "public"}, {Name: "acme", Network: "acme", Private: true}}
	for source, want := range map[string]bool{
		"acme/payroll:1":                                   true,
		"docker-daemon:ACME/payroll":                       true,
		"docker.io/acme/payroll:1":                         true,
		"localhost/acme/payroll:1":                         true,
		"localhost:5000/acme/bob/app:1":                    true,
		"docker://[::1]:5000/acme/bob/app:1":               true,
		"docker://node.example:5000/acme/bob/app@sha256:0": true,
		"docker-archive:a.tar:localhost:5000/acme/bob/a:1": true,
		"oci:./layout:acme/bob/app:1":                      true,
		"ghcr.io/acme/tool:1":                              false,
		"acme:1":                                           false,
		"oci:./acme/app":                                   false,
		"me/acme/app:1":                                    false,
		"acme-tools/app:1":                                 false,
		"public/app:1":                                     false,
	} {
		if got := len(privateNameSigns(source, networks)) > 0; got != want {
			t.Errorf("%s is a sign: %t, want %t", source, got, want)
		}
	}
}

func TestMisspeltVariables(t *testing.T) {
	t.Parallel()
	for entry, want := range map[string]string{
		"DOCKCHAIN_INVITE=hidden":                   "DOCKCHAIN_INVITE is unknown, and is ignored; did you mean DOCKCHAIN_INVITATION?",
		"DOCKCHAIN_NETWORKS=hidden":                 "DOCKCHAIN_NETWORKS is unknown, and is ignored; did you mean DOCKCHAIN_NETWORK?",
		"dockchain_invitation=hidden":               "dockchain_invitation is unknown",
		"DOCKCHAIN_INVITATION hidden?member=hidden": "DOCKCHAIN_INVITATION is unknown",
		"DOCKCHAIN_INVITATION=hidden":               "",
		"DOCKCHAIN_NETWORK=":                        "",
		"DOCKCHAIN_NEWS=hidden":                     "",
	} {
		var stderr strings.Builder
		g := &global{ui: newUI(t.Output(), &stderr)}
		g.warnOfMisspeltVariables([]string{entry})
		got := stderr.String()
		if !strings.Contains(got, want) || (got == "") != (want == "") || strings.Contains(got, "hidden") {
			t.Errorf("%s: got %q, want %q", entry, got, want)
		}
	}
	for _, k := range newConfigKeys() {
		var stderr strings.Builder
		(&global{ui: newUI(t.Output(), &stderr)}).warnOfMisspeltVariables([]string{k.envVar() + "=value"})
		if stderr.Len() > 0 {
			t.Errorf("a known variable gets the warning %q", &stderr)
		}
	}
}
