package main

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestSignedFor(t *testing.T) {
	t.Parallel()
	shared := func(people int, trusted ...string) api.Found {
		return api.Found{Ref: "docker.io/library/redis:7", Shared: &api.Shared{People: people, Trusted: trusted}}
	}
	for _, tt := range []struct {
		found api.Found
		want  string
		tone  tone
	}{
		{api.Found{Ref: "me/app:1", Signer: signerMe}, "signed by you", tonePlain},
		{api.Found{Ref: "dalia/app:1", Signer: signerNamed, SignerName: "dalia"}, "signed by dalia", tonePlain},
		{api.Found{Ref: "bafk/app:1", Signer: signerUnknown}, "signed by a stranger", toneWarn},
		{api.Found{Shared: shared(1).Shared, SignedBy: []string{"me"}}, "signed by you, shared by 1 person", tonePlain},
		{
			api.Found{Ref: "bafk/app:1", Signer: signerUnknown, SignedBy: []string{"ann", "bob"}},
			"signed by ann and bob, whom you trust, published by a stranger", tonePlain,
		},
		{shared(2), "signed by nobody, shared by 2 people", toneWarn},
		{shared(1, "me"), "signed by nobody, shared by you", toneWarn},
		{shared(2, "bob"), "signed by nobody, shared by bob and 1 other", toneWarn},
		{shared(2, "bob", "ann"), "signed by nobody, shared by bob and ann", toneWarn},
		{shared(9, "bob", "ann", "cyd"), "signed by nobody, shared by bob, ann and 7 others", toneWarn},
	} {
		if got, tone := signedOrSharedBy(tt.found); got != tt.want || tone != tt.tone {
			t.Errorf("%s: got %q in %d, want %q in %d", tt.found.Ref, got, tone, tt.want, tt.tone)
		}
	}
	if got, _ := signedBy(signerTrusted, "bob"); got != "signed by bob, whom you trust" {
		t.Error(got)
	}
}

func TestColumns(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"": 0, "abc": 3, "漢字": 4, "e\u0301": 1, "🙂": 2, "é…": 2, "भारत": 4} {
		if got := displayWidth(text); got != want {
			t.Errorf("%q takes %d, want %d", text, got, want)
		}
	}
	for most, want := range map[int]string{9: "漢字 one", 8: "漢字 one", 7: "漢字 o…", 4: "漢…", 1: "…"} {
		if got := truncateWidth("漢字 one", most); got != want {
			t.Errorf("%d: got %q, want %q", most, got, want)
		}
	}
}
