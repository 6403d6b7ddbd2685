package audiencerule

import (
	"strings"
	"testing"
)

func TestRequest(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		network, names, empty string
		hasPublished          bool
		want                  string
	}{
		{network: "public", empty: "--home", hasPublished: true, want: "empty:"},
		{network: "acme", empty: "--invitation", want: "empty:acme"},
		{network: "acme", empty: "--invitation", hasPublished: true},
		{network: "public", names: "flag:network:acme setting:default:public", want: "request:acme default:public"},
		{network: "public", names: "variable:key:acme", want: "request:acme"},
		{network: "public", names: "flag:network:public variable:network:acme", want: "network:public"},
		// These must not replace the signs of an earlier job.
		{network: "public", names: "variable:key:public setting:network:acme setting:default:acme"},
		{network: "lab", names: "flag:network:public"},
	} {
		start := Start{Names: parseSigns(tt.names), Empty: tt.empty}
		var kinds []string
		for _, s := range start.Request(tt.network, func() bool { return tt.hasPublished }) {
			kinds = append(kinds, string(s.Kind)+":"+s.Network)
		}
		if got := strings.Join(kinds, " "); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
