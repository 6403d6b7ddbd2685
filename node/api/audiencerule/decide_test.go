package audiencerule

import (
	"errors"
	"strings"
	"testing"
)

// parseSigns reads signs such as "variable:key:acme". The prefix "start-" marks one of the node's start.
func parseSigns(text string) (signs []Sign) {
	sources := map[string]Source{"flag": Flag, "variable": Variable, "setting": Setting}
	for word := range strings.FieldsSeq(text) {
		rest, atStart := strings.CutPrefix(word, "start-")
		parts := strings.Split(rest+":", ":")
		signs = append(signs, Sign{Source: sources[parts[0]], Kind: Kind(parts[1]), Network: parts[2], AtStart: atStart, Text: word})
	}
	return signs
}

func outcome(d Decision) string {
	switch {
	case d.Refuses:
		return "refuse"
	case d.Reason != "":
		return "warn"
	}
	return "allow"
}

func TestDecide(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ network, signs, first, later string }{
		{"public", "", "allow", "allow"},

		{"acme", "variable:invitation:acme flag:network:acme", "refuse", "refuse"},
		{"acme", "start-setting:invitation:acme flag:network:acme", "refuse", "refuse"},
		{"acme", "start-flag:empty:acme flag:network:acme", "refuse", "refuse"},
		{"lab", "variable:invitation:acme start-flag:network:lab", "allow", "allow"},

		{"public", "flag:network:public variable:network:acme variable:invitation:acme flag:empty start-flag:empty", "allow", "allow"},

		{"public", "variable:network:acme", "refuse", "refuse"},
		{"public", "setting:network:acme", "refuse", "refuse"},
		{"public", "variable:key:acme", "refuse", "refuse"},
		{"public", "setting:network:acme start-flag:network:public", "refuse", "refuse"},
		{"public", "setting:network:acme variable:network:public", "allow", "allow"},
		{"public", "setting:network:acme variable:key:public", "allow", "allow"},
		{"public", "setting:network:acme variable:default:public", "allow", "allow"},
		{"public", "setting:network:acme setting:default:public", "refuse", "refuse"},
		{"public", "variable:network:acme variable:key:public", "refuse", "refuse"},
		{"public", "start-variable:network:acme start-variable:key:public", "refuse", "refuse"},
		{"public", "start-variable:network:acme start-flag:network:public", "allow", "allow"},
		{"public", "start-variable:network:acme setting:network:public", "allow", "allow"},
		{"public", "start-setting:default:acme", "allow", "allow"},
		{"trial", "variable:network:public", "allow", "allow"},
		{"trial", "variable:key:public", "refuse", "refuse"},

		{"public", "variable:invitation:acme", "refuse", "warn"},
		{"public", "setting:invitation", "refuse", "warn"},
		{"public", "start-setting:invitation:acme", "refuse", "warn"},
		{"public", "flag:name:acme", "refuse", "warn"},
		{"public", "variable:invitation:acme variable:key:public", "refuse", "warn"},
		{"public", "variable:invitation:acme variable:network:public", "allow", "allow"},
		{"public", "variable:invitation:acme setting:default:public", "allow", "allow"},
		{"public", "flag:name:acme start-flag:network:public", "allow", "allow"},
		{"public", "start-setting:request:acme start-flag:network:public", "refuse", "warn"},
		{"public", "start-setting:request:acme variable:network:public", "allow", "allow"},

		{"public", "flag:empty variable:network:public", "refuse", "refuse"},
		{"public", "flag:empty variable:key:public", "allow", "allow"},
		{"public", "variable:empty", "refuse", "refuse"},
		{"public", "variable:empty start-flag:network:public", "refuse", "refuse"},
		{"public", "variable:empty setting:network:public", "allow", "allow"},
		{"public", "variable:empty variable:key:public", "allow", "allow"},
		{"public", "start-flag:empty variable:network:public", "refuse", "refuse"},
		{"public", "start-flag:empty start-setting:default:public", "refuse", "refuse"},
		{"public", "start-flag:empty setting:default:public", "allow", "allow"},
	} {
		for repository, want := range map[string]string{"me/app": tt.first, "": tt.later} {
			isAsked := false
			d, err := Decide(tt.network, parseSigns(tt.signs), func() (string, error) {
				isAsked = true
				return repository, nil
			})
			if got := outcome(d); got != want || err != nil {
				t.Errorf("Decide(%s, %q) with the new repository %q = %s, %v, want %s", tt.network, tt.signs, repository, got, err, want)
			}
			if isAsked && tt.first == tt.later {
				t.Errorf("Decide(%s, %q) looked for earlier releases, which do not matter", tt.network, tt.signs)
			}
		}
	}
}

func TestUnknownHistoryAllowsNothing(t *testing.T) {
	t.Parallel()
	errKeeper := errors.New("the keeper is away")
	_, err := Decide("public", parseSigns("variable:invitation:acme"), func() (string, error) { return "", errKeeper })
	if !errors.Is(err, errKeeper) {
		t.Errorf("got %v, want %v", err, errKeeper)
	}
}

// A refusal names its sign, and how to choose either audience in the caller's own terms.
func TestRuling(t *testing.T) {
	t.Parallel()
	localNames := map[string]string{"acme": "work"}
	for _, tt := range []struct {
		sign          string
		caller        Caller
		private, open string
	}{
		{"variable:invitation:acme", Command, "members of acme, add --network work;", "add --network public"},
		{"variable:invitation:beta", Command, "dockchain network join, and then add --network beta;", "add --network public"},
		{"variable:network:lab", Command, "for lab, use a data directory", "add --network public"},
		{"start-setting:invitation:acme", Push, "write work/me/ instead of me/", "repeat run --detach with --network public"},
		{"start-flag:empty", Push, "NETWORK/me/", "start it with --network public"},
		{"start-setting:invitation:acme", API, "Dockchain-Network to work;", "set it to public"},
		{"start-flag:empty", Command, "join it and add --network NETWORK;", "add --network public"},
		{"variable:empty", Command, "give it a value", "--network public"},
	} {
		d, _ := Decide("public", parseSigns(tt.sign), func() (string, error) { return "me/app", nil })
		v := d.Ruling(tt.caller, localNames)
		if !v.Refused || !strings.HasPrefix(v.Reason, tt.sign) || !strings.Contains(v.Hint, tt.private) || !strings.HasSuffix(v.Hint, tt.open) {
			t.Errorf("%s: got %q, want a refusal with %q and %q", tt.sign, v, tt.private, tt.open)
		}
	}
}
