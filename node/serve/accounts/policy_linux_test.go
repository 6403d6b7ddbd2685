package accounts

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// identifyAmong returns a Policy.Identify that knows only these accounts.
func identifyAmong(all ...Account) func(string) (Account, error) {
	return func(user string) (Account, error) {
		for _, a := range all {
			if a.is(user) {
				return a, nil
			}
		}
		return Account{}, errors.New("no such user")
	}
}

// unixSocket returns the path of a socket with the given mode, and its group.
func unixSocket(t *testing.T, mode os.FileMode) (path string, group uint32) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
	_, group, _ = socketOwners(path)
	return path, group
}

func TestPolicy(t *testing.T) {
	t.Parallel()
	shared, gid := unixSocket(t, 0o660)
	private, _ := unixSocket(t, 0o600)
	subuid := filepath.Join(t.TempDir(), "subuid")
	if err := os.WriteFile(subuid, []byte("owner:100000:1000\n1003:200000:1000\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const owner, member, carol, dave, inRange, numbered = 1000, 1002, 1003, 1004, 100001, 7000
	identify := identifyAmong(
		Account{ID{owner, "owner"}, nil},
		Account{ID{member, "member"}, []ID{{gid, "socket"}}},
		Account{ID{carol, "carol"}, []ID{{70001, "builders"}, {70002, "domain users"}}},
		Account{ID{dave, "dave"}, []ID{{70003, "carol"}}},
		Account{ID{inRange, "directory"}, nil},
	)
	for _, tt := range []struct {
		name   string
		policy Policy
		listed string
		uid    uint32
		want   bool
	}{
		{"root", Policy{}, "", 0, true},
		{"the owner", Policy{}, "", owner, true},
		{"another user", Policy{GroupSocket: shared}, "", carol, false},
		{"the owner's container", Policy{}, "", 100999, true},
		{"a user whose id is in the owner's range", Policy{}, "", inRange, false},
		{"another user's container", Policy{}, "", 200000, false},
		{"a listed user's container", Policy{}, "carol", 200000, true},
		{"the socket's group", Policy{GroupSocket: shared}, "", member, true},
		{"a group that cannot use the socket", Policy{GroupSocket: private}, "", member, false},
		{"Docker's group, if Docker is root's", Policy{DockerSockets: []string{"/none", shared}}, "", member, os.Geteuid() == 0},
		{"by name", Policy{}, "erin, carol", carol, true},
		{"by number", Policy{}, "1003", carol, true},
		{"a number without an account", Policy{}, "7000", numbered, true},
		{"by group", Policy{}, "@builders", carol, true},
		{"by group, as in sudoers", Policy{}, "%domain users", carol, true},
		{"by a group's number", Policy{}, "@70001", carol, true},
		{"by a name that only a group has", Policy{}, "builders", carol, true},
		{"a user's name is not its namesake group", Policy{}, "carol", dave, false},
		{"a user's number is not a group's", Policy{}, "70001", carol, false},
		{"a group's name is not a user's", Policy{}, "@carol", carol, false},
		{"nobody, as the node's user", Policy{Owner: sharedUID}, "", sharedUID, false},
		{"nobody, if listed", Policy{Owner: sharedUID}, "65534", sharedUID, true},
	} {
		p := tt.policy
		if p.Owner == 0 {
			p.Owner = owner
		}
		p.SubUIDFile, p.Identify = subuid, identify
		var err error
		if p.Listed, err = ParseList([]string{tt.listed}); err != nil {
			t.Fatal(err)
		}
		if got := p.decide(tt.uid).isAdmitted; got != tt.want {
			t.Errorf("%s: admitted = %t, want %t", tt.name, got, tt.want)
		}
	}
}

func TestParseList(t *testing.T) {
	t.Parallel()
	for value, hasAll := range map[string]bool{"": false, "allan": false, " All ": true, "carol,ALL": true} {
		if list, err := ParseList([]string{value}); err != nil || list.HasAll() != hasAll {
			t.Errorf("ParseList(%q) = %q, %v; want all: %t", value, list, err, hasAll)
		}
	}
	for _, value := range []string{"@", "*", "carol dave", "1000:1000"} {
		if _, err := ParseList([]string{value}); err == nil || !strings.Contains(err.Error(), "carol,1003,@builders") {
			t.Errorf("ParseList(%q) = %v, want an error with an example", value, err)
		}
	}
}
