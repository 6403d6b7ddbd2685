package listeners

import (
	"net/netip"
	"strings"
	"testing"
)

func TestParseRanges(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		text    string
		has     []string
		not     []string
		refused string // a part of the reason
	}{
		{
			text: "10.0.0.0/8",
			has:  []string{"10.0.0.0", "10.255.255.255", "::ffff:10.1.2.3"},
			not:  []string{"11.0.0.0", "9.255.255.255", "::1"},
		},
		{text: "10.9.9.7/24", has: []string{"10.9.9.1"}, not: []string{"10.9.8.1"}},
		{text: " 10.0.3.7 ", has: []string{"10.0.3.7"}, not: []string{"10.0.3.8"}},
		{text: "fd00::7", has: []string{"fd00::7"}, not: []string{"fd00::8"}},
		{
			text: "Private",
			has:  []string{"10.1.2.3", "172.31.0.1", "192.168.7.7", "fd12::1", "fe80::1%eth0"},
			not:  []string{"172.32.0.1", "100.64.0.1", "8.8.8.8", "2001:db8::1"},
		},
		{text: "100.64.0.0/10", has: []string{"100.64.0.1"}},
		{text: "0.0.0.0/0", refused: "--serve-public"},
		{text: "::/0", refused: "--serve-public"},
		{text: "10.0.0.0/7", refused: "--serve-public"},
		{text: "203.0.113.9", refused: "--serve-public"},
		{text: "10.0.0.1-10.0.0.9", refused: "use a network such as 10.0.0.0/8, a single address"},
		{text: "10.0.0.*", refused: "not a range"},
		{text: "10.0.0.0/33", refused: "not a range"},
		{text: "office", refused: "not a range"},
		{text: "", refused: "not a range"},
	} {
		all, err := ParseRanges([]string{tt.text}, false)
		if tt.refused != "" {
			if err == nil || !strings.Contains(err.Error(), tt.refused) {
				t.Errorf("%q: %v, want %q", tt.text, err, tt.refused)
			}
			continue
		} else if err != nil {
			t.Errorf("%q: %v", tt.text, err)
		}
		for _, a := range tt.has {
			if !all.has(netip.MustParseAddr(a)) {
				t.Errorf("%q is without %s", tt.text, a)
			}
		}
		for _, a := range tt.not {
			if all.has(netip.MustParseAddr(a)) {
				t.Errorf("%q has %s", tt.text, a)
			}
		}
	}
}
