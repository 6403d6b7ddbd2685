package accounts

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParseAccount(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Account{
		"uid=1003(carol) gid=100(users) groups=100(users),513(domain users),2000\n": {
			ID{1003, "carol"}, []ID{{100, "users"}, {513, "domain users"}, {2000, ""}},
		},
		`uid=4000000000(CORP\dave) gid=7 groups=7,8(a,9) context=user_u:user_r:user_t:s0-s0:c0,12`: {
			ID{4000000000, `CORP\dave`}, []ID{{7, ""}, {8, "a,9"}},
		},
		"uid=5000000000(large) gid=1 groups=1": {},
		"id: '1003': no such user":             {},
	} {
		got, ok := parseAccount(text)
		if ok != (want.Name != "") || (ok && !cmp.Equal(got, want)) {
			t.Errorf("parseAccount(%q) = %v, %t; want %v", text, got, ok, want)
		}
	}
}

func TestIdentify(t *testing.T) {
	t.Parallel()
	for _, user := range []string{"root", "0"} {
		if a, err := Identify(user); err != nil || a.ID != (ID{0, "root"}) || len(a.Groups) == 0 {
			t.Errorf("Identify(%q) = %v, %v", user, a, err)
		}
	}
	for _, user := range []string{"--help", "no-such-user-" + strconv.Itoa(os.Getpid())} {
		if a, err := Identify(user); err == nil {
			t.Errorf("Identify(%q) = %v, want an error", user, a)
		}
	}
}

func TestDelegatorsOf(t *testing.T) {
	t.Parallel()
	const subuid = "alice:100000:65536\r\n# a comment\n1001:165535:1\nbroken:1\nlast:4294967290:100"
	for uid, want := range map[uint32][]string{
		99999: nil, 100000: {"alice"}, 165535: {"alice", "1001"}, 165536: nil, 4294967295: {"last"}, 5: nil,
	} {
		if got := delegatorsOf(subuid, uid); !slices.Equal(got, want) {
			t.Errorf("delegatorsOf(%d) = %q, want %q", uid, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"uid=1(a) gid=2(b) groups=2(b),3", "a:1:2\n", "carol, @domain users,%7,ALL"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if a, ok := parseAccount(text); ok && !strings.Contains(text, a.Name) {
			t.Errorf("%q names the user %q", text, a.Name)
		}
		delegatorsOf(text, 1)
		list, _ := ParseList([]string{text})
		if again, err := ParseList([]string{strings.Join(list, ",")}); err != nil || !slices.Equal(again, list) {
			t.Errorf("%q is parsed as %q, and that as %q, %v", text, list, again, err)
		}
	})
}
