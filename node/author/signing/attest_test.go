package signing

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

func TestSetPredicate(t *testing.T) {
	t.Parallel()
	statement := func(image, kind, predicate string) string {
		return fmt.Sprintf(`{"_type":"https://in-toto.io/Statement/v0.1","subject":[{"digest":{"sha256":%q}}],
			"predicateType":%q,"predicate":%s}`, digest.FromString(image).Encoded(), kind, predicate)
	}
	list := func(all ...string) string { return "[" + strings.Join(all, ",") + "]" }
	scan, sbom := statement("mine", "scan", `{"a": 1}`), statement("mine", "sbom", `{"b": 2}`)
	foreign := statement("other", "scan", "{}")
	for _, tt := range []struct {
		name, document, kind string
		byDigest             bool
		want, wantErr        string
	}{
		{name: "bare predicate", document: `{"a": 1}`, kind: "scan", want: `scan {"a":1}`},
		{name: "statement", document: scan, want: `scan {"a":1}`},
		{name: "no predicate", document: statement("mine", "scan", "null"), want: "scan {}"},
		{name: "chosen by subject", document: list(foreign, scan, scan), want: `scan {"a":1}`},
		{name: "chosen by type", document: list(scan, sbom), kind: "sbom", want: `sbom {"b":2}`},
		{name: "by digest", document: scan, byDigest: true, want: "scan "},
		{name: "other image", document: foreign, kind: "scan", wantErr: "not about"},
		{name: "other image by digest", document: foreign, byDigest: true, wantErr: "not about"},
		{name: "other type", document: list(foreign, sbom), kind: "scan", wantErr: `has the type "sbom"`},
		{name: "two types", document: list(scan, sbom), wantErr: "--type"},
		{name: "two of a type", document: list(scan, statement("mine", "scan", "{}")), wantErr: "one at a time"},
	} {
		st := &ledger.Attest{Subject: digest.FromString("mine"), PredicateType: tt.kind}
		if tt.byDigest {
			st.Content = &ledger.Descriptor{}
		}
		err := setPredicate(st, []byte(tt.document))
		if tt.wantErr != "" {
			if !errors.Is(err, api.ErrBadRequest) || !strings.Contains(err.Error(), tt.wantErr) {
				t.Errorf("%s: got error %v, want %q", tt.name, err, tt.wantErr)
			}
		} else if got := st.PredicateType + " " + string(st.Predicate); err != nil || got != tt.want {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}
