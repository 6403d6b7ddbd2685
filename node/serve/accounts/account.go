package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// An ID is the number of a user or a group, with its name if it has one.
type ID struct {
	Number uint32
	Name   string
}

// is reports whether text is the name or the number.
func (id ID) is(text string) bool { return text == id.Name || text == id.number() }

func (id ID) number() string { return strconv.FormatUint(uint64(id.Number), 10) }

// String returns "carol (1003)", or the number alone.
func (id ID) String() string {
	if id.Name == "" {
		return id.number()
	}
	return fmt.Sprintf("%s (%d)", id.Name, id.Number)
}

// An Account is a user of this machine, with the groups that it belongs to.
type Account struct {
	ID
	Groups []ID
}

// identifyTimeout limits the wait for a directory service.
const identifyTimeout = 5 * time.Second

// Identify returns the account that has the given name or number. It runs id(1), because without cgo, package os/user
// reads only the files in /etc, and misses the users and groups of a directory service such as LDAP.
func Identify(user string) (Account, error) {
	ctx, cancel := context.WithTimeout(context.Background(), identifyTimeout)
	defer cancel()
	id := exec.CommandContext(ctx, "id", "--", user)
	id.Env = append(os.Environ(), "LC_ALL=C")
	out, err := id.Output()
	// id also fails if a group has no name, but its output is complete then.
	if a, ok := parseAccount(string(out)); ok {
		return a, nil
	}
	return Account{}, fmt.Errorf("looking up the user %s: %w", user, cmp.Or(err, errOutput))
}

var errOutput = errors.New("id printed no user")

// idPattern matches a number, with its name in brackets if it has one.
const idPattern = `(\d+)(?:\(([^)]*)\))?`

var (
	accountPattern = lazyregexp.New(`^uid=` + idPattern + ` gid=.*? groups=((?:,?` + idPattern + `)*)`)
	groupPattern   = lazyregexp.New(idPattern)
)

// parseAccount parses the output of id, in the format that POSIX specifies:
//
//	uid=1003(carol) gid=1003(carol) groups=1003(carol),513(domain users),2000
func parseAccount(text string) (a Account, ok bool) {
	m := accountPattern().FindStringSubmatch(text)
	if m == nil {
		return Account{}, false
	}
	a.ID, ok = parseID(m[1], m[2])
	for _, g := range groupPattern().FindAllStringSubmatch(m[3], -1) {
		if group, ok := parseID(g[1], g[2]); ok {
			a.Groups = append(a.Groups, group)
		}
	}
	return a, ok
}

func parseID(number, name string) (ID, bool) {
	n, err := strconv.ParseUint(number, 10, 32)
	return ID{uint32(n), name}, err == nil
}

// delegatorsOf returns the names or numbers of the users whose ranges in subuid contain uid. A line of that file is
// USER:FIRST:COUNT.
func delegatorsOf(subuid string, uid uint32) (users []string) {
	for line := range strings.Lines(subuid) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) != 3 {
			continue
		}
		first, hasFirst := parseID(fields[1], "")
		count, hasCount := parseID(fields[2], "")
		if hasFirst && hasCount && uid >= first.Number && uid-first.Number < count.Number {
			users = append(users, fields[0])
		}
	}
	return users
}
