package main

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

func TestVerdictIsBriefOnTerminal(t *testing.T) {
	t.Parallel()
	passed := ledger.Reason{Rule: "grown", OK: true, Text: "The log agrees."}
	trusted := ledger.Reason{Rule: "trusted", OK: true, Text: "Signed by alice."}
	failed := ledger.Reason{Rule: "content", Text: "It is damaged."}
	aged := ledger.Reason{Rule: "unrevoked", OK: true, Text: "Nothing revokes it."}
	aged.AddCaveat("That is as of May.")
	for want, verdict := range map[string]ledger.Verdict{
		"accepted  signed by alice\n": {Accepted: true, Reasons: []ledger.Reason{passed, trusted}},
		"accepted  signed by alice\n  note  unrevoked  That is as of May.\n": {
			Accepted: true, Reasons: []ledger.Reason{passed, aged},
		},
		"refused  1 check failed\n  FAIL  content    It is damaged.\n": {Reasons: []ledger.Reason{passed, aged, failed}},
	} {
		u := newUI(nil, nil)
		u.forceTTY = true
		verified := api.Verified{Ref: "alice/app:1", Author: "her-id", Verdict: verdict}
		got := strings.Join(verifiedView(u, verified).lines, "\n")
		if !strings.HasPrefix(got, want+verified.Ref) {
			t.Errorf("got\n%s\nwant it to start with\n%s", got, want)
		}
		u.format = formatWide
		got = strings.Join(verifiedView(u, verified).lines, "\n")
		for _, r := range verdict.Reasons {
			wantPhrases(t, got, r.Text)
		}
	}
}

func TestVerifyNamesSignerAsFetchDoes(t *testing.T) {
	t.Parallel()
	const id = "her-id"
	for _, tt := range []struct {
		ref, author, releasedBy string
		signedBy                []string
		want                    string
	}{
		{id + "/app:1", id, "", nil, "signed by a stranger"},
		{"alice/app:1", id, "", nil, "signed by alice"},
		{"me/app:1", id, "", nil, "signed by you"},
		{"alice/app:1", id, "", []string{"alice"}, "signed by alice, whom you trust"},
		{id + "/app:1", id, "", []string{"qa"}, "signed by qa, whom you trust, published by a stranger"},
		{"ghcr.io/alice/app:1", "", "ghcr.io/alice", nil, "signed by ghcr.io/alice"},
		{"ghcr.io/alice/app:1", id, "me", nil, "signed by you"},
		{"quay.io/org/app:1", "", "", nil, "signed by nobody"},
	} {
		verified := acceptedBecause(api.Verified{Ref: tt.ref, Author: tt.author, ReleasedBy: tt.releasedBy, SignedBy: tt.signedBy})
		fetched := fetchedTTYLines(api.Fetched{Ref: tt.ref, Author: tt.author, ReleasedBy: tt.releasedBy, SignedBy: tt.signedBy})[0].rest
		if verified != tt.want || strings.TrimSpace(fetched) != tt.want {
			t.Errorf("%+v: verify says %q, and fetch %q", tt, verified, fetched)
		}
	}
}
