package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/trust/archive"
)

// loaded runs dockchain load as somebody with these variables.
func loaded(t *testing.T, home string, env map[string]string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, err strings.Builder
	code = execute(t.Context(), append([]string{"load", "--home", home}, args...), newUI(&out, &err), func(name string) (string, bool) {
		value, ok := env[name]
		return value, ok
	})
	return code, out.String(), err.String()
}

func TestLoadInvalidInput(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, c := range []struct {
		least string
		args  []string
		want  string
	}{
		{"0", nil, "MIN_SIGNATURES=0: must be a number, 1 or more"},
		{"two", nil, "MIN_SIGNATURES=two: must be a number"},
		{"-1", []string{"--min-signatures", "2"}, "MIN_SIGNATURES=-1"},
		{"", []string{"--min-signatures", "0"}, "--min-signatures 0: must be a number"},
		{"", []string{"--min-signatures", "some"}, "--min-signatures some: must be a number"},
	} {
		code, out, err := loaded(t, dir, map[string]string{"MIN_SIGNATURES": c.least}, append(c.args, "nothing.tar")...)
		if code != 2 || out != "" || !strings.Contains(err, c.want) {
			t.Errorf("%q %v: exit code %d, %q, %s", c.least, c.args, code, out, err)
		}
	}
}

func TestLoadedView(t *testing.T) {
	t.Parallel()
	var out, said strings.Builder
	u := newUI(&out, &said)
	l := archive.Loaded{Signers: []people.Signer{{Name: "alice", Word: "good"}, {Name: "dave", Word: "expired", Why: "since 2020-01-02; ask for the renewed key"}}}
	if err := u.print(loadedView(l)); err != nil {
		t.Fatal(err)
	}
	u.fail(errors.Join(explainTooFewSigners(archive.ErrTooFew, l.Signers)))
	want := "good     alice\nexpired  dave   since 2020-01-02; ask for the renewed key\n"
	if out.String() != want || said.String() != "dockchain: too few signatures\n" {
		t.Errorf("%s%s", out.String(), said.String())
	}
}
