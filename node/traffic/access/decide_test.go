package access

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/upstream/login"
)

const app, sibling, elsewhere = "team.example/app", "team.example/other", "other.example/app"

func TestDecide(t *testing.T) {
	t.Parallel()
	// Each word has a role's verdicts for: no repository, the origin's, another on its host, one on another host.
	// A allows, P asks for a proof, and - refuses. The last two words are for approved requesters.
	requesters := []Requester{
		As(Stranger), As(Guest), As(Served), As(Neighbour), {Role: Neighbour, SameMachine: true},
		As(Member), As(OtherAccount), As(User), As(Local), As(Member).WithApproval(), As(Local).WithApproval(),
	}
	for origin, want := range map[string]string{
		"none none":             "---- -PPP -PPP ---- ---- PPPP -PPP -PPP -PPP PPPP -PPP",
		"containerd public":     "---- -PPP -PPP ---- ---- PPPP -PPP -PPP -PPP PPPP -PPP",
		"push public":           "---- -PPP -PPP ---- ---- PPPP -PPP -APP -APP PPPP -APP",
		"release public":        "AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA",
		"release network":       "AAAA -PPP -PPP AAAA AAAA AAAA -PPP AAAA AAAA AAAA AAAA",
		"swarm network":         "---- -PPP -PPP AAAA AAAA AAAA -PPP AAAA AAAA AAAA AAAA",
		"registry public":       "---- AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA",
		"member public":         "---- AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA",
		"neighbour public":      "---- -PPP -PPP AAAA AAAA AAAA AAAA AAAA AAAA AAAA AAAA",
		"registry intranet":     "---- -AAP -AAP ---- AAAA AAAA AAAA AAAA AAAA AAAA AAAA",
		"old intranet":          "---- -PPP -PPP ---- ---- AAAA -PPP AAAA AAAA AAAA AAAA",
		"registry node-login":   "---- -PPP -PPP ---- ---- PAPP -PPP -PPP -APP PAPP -APP",
		"redirect node-login":   "---- -PPP -PPP ---- ---- PPPP -PPP -PPP -APP PPPP -APP",
		"old node-login":        "---- -PPP -PPP ---- ---- PPPP -PPP -PPP -APP PPPP -APP",
		"old-mark node-login":   "---- -PPP -PPP ---- ---- PPPP -PPP -APP -APP PPPP -APP",
		"registry client-login": "---- -PPP -PPP ---- ---- PAPP -PPP -PPP -PPP PAPP -APP",
		"old client-login":      "---- -PPP -PPP ---- ---- PPPP -PPP -PPP -PPP PPPP -APP",
	} {
		var got []byte
		for _, who := range requesters {
			got = append(got, ' ')
			for _, repository := range []string{"", app, sibling, elsewhere} {
				got = append(got, "-PA"[Decide(who, repository, ParseOrigin(origin+" "+app))])
			}
		}
		if string(got[1:]) != want {
			t.Errorf("%s:\n got%s\nwant %s", origin, got, want)
		}
	}
}

// Without a login, nobody gets a mixed file who would not get each of its parts.
func TestMixOpensNothing(t *testing.T) {
	t.Parallel()
	var all []Origin
	for source := FromRelease; source <= FromRegistry; source++ {
		for scope := ClientLogin; scope <= Public; scope++ {
			if source == FromOldMark { // no download has it
				continue
			}
			if scope != Network || source == FromSwarm || source == FromRelease {
				all = append(all, Origin{source, scope, app, NoCheck}, Origin{source, scope, elsewhere, NoCheck})
			}
		}
	}
	for _, a := range all {
		for _, b := range all {
			for _, role := range []Role{Stranger, Guest, Served, Neighbour, OtherAccount, User} {
				if who := As(role); allows(Mix(a, b), who, app) && !(allows(a, who, app) && allows(b, who, app)) {
					t.Fatalf("role %d reads %q, the mix of %q and %q", role, Mix(a, b), a, b)
				}
			}
		}
	}
}

func TestOnlyLocalClientsUseLogins(t *testing.T) {
	t.Parallel()
	for role := Stranger; role <= Local; role++ {
		id := Requester{Role: role, Login: login.NewClient(app, alice)}.Identity()
		if want := role == Local; id.Node != want || id.Client.IsFor(app) != want {
			t.Errorf("role %d has the identity %+v", role, id)
		}
	}
}

func FuzzParseOrigin(f *testing.F) {
	for _, text := range []string{"registry public " + app, "release network ", "future public x", "member public a\nb", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if o := ParseOrigin(text); o != (Origin{}) && o.String() != text || strings.Contains(o.String(), "\n") {
			t.Errorf("%q becomes %q", text, o)
		}
	})
}
