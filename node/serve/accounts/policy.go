package accounts

import (
	"cmp"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strings"
)

// sharedUID is the id of the user nobody. It is also the kernel's default for ids that a user namespace cannot show.
const sharedUID = 65534

// A List is the setting local_users. An entry is a user, or a group after "@" or "%", each by name or by number. A name
// that no user has may also be a group's.
type List []string

// ParseList parses the setting local_users, whose values may each have several entries, with commas between them.
func ParseList(values []string) (List, error) {
	var list List
	for _, value := range values {
		for entry := range strings.SplitSeq(value, ",") {
			entry = strings.TrimSpace(entry)
			if entry == "" {
				continue
			}
			name, isGroup := cutGroupMark(entry)
			isSeveralUsers := !isGroup && strings.ContainsAny(name, " \t") // only groups have names such as "domain users"
			if name == "" || isSeveralUsers || strings.ContainsAny(name, ":*") {
				return nil, fmt.Errorf("local-users: %q is not one user or group; "+
					"use all, or a list such as carol,1003,@builders", entry)
			}
			list = append(list, entry)
		}
	}
	return list, nil
}

func cutGroupMark(entry string) (name string, isGroup bool) {
	if strings.HasPrefix(entry, "@") || strings.HasPrefix(entry, "%") {
		return entry[1:], true
	}
	return entry, false
}

// HasAll reports whether l admits every account.
func (l List) HasAll() bool {
	return slices.ContainsFunc(l, func(entry string) bool { return strings.EqualFold(entry, "all") })
}

// A Policy decides which accounts have the rights of the node's owner.
type Policy struct {
	// Owner is the node's user id.
	Owner uint32
	// Listed are the accounts that the owner has admitted.
	Listed List
	// GroupSocket is the path of the socket through which a group controls the node, or "".
	GroupSocket string
	// DockerSockets are the paths at which Docker may listen.
	DockerSockets []string
	// SubUIDFile is the path of the list of subordinate user ids, usually /etc/subuid.
	SubUIDFile string
	// Identify is [Identify].
	Identify func(user string) (Account, error)
}

// isOwner reports whether uid is root or the node's user. Unlike decide, it needs no lookup.
func (p Policy) isOwner(uid uint32) bool { return uid == 0 || (uid == p.Owner && uid != sharedUID) }

// A decision says whether a user is admitted.
type decision struct {
	user       ID
	isAdmitted bool
}

// decide looks uid up, and decides about it. A failed lookup leaves only the number to decide by.
func (p Policy) decide(uid uint32) decision {
	id := ID{Number: uid}
	if a, err := p.Identify(id.number()); err == nil {
		return decision{a.ID, p.admits(a)}
	}
	return decision{id, p.admits(Account{ID: id}) || p.admitsSubordinate(uid)}
}

// admitsSubordinate reports whether uid is in the range of an admitted user. It is only for ids without an account,
// because a directory service may give its users ids in those ranges.
func (p Policy) admitsSubordinate(uid uint32) bool {
	ranges, _ := os.ReadFile(p.SubUIDFile) // without the file, there are no such ids
	return slices.ContainsFunc(delegatorsOf(string(ranges), uid), func(delegator string) bool {
		a, err := p.Identify(delegator)
		return err == nil && p.admits(a)
	})
}

func (p Policy) admits(a Account) bool {
	controlling := p.controllingGroups()
	controls := slices.ContainsFunc(a.Groups, func(g ID) bool { return slices.Contains(controlling, g.Number) })
	isListed := slices.ContainsFunc(p.Listed, func(entry string) bool { return p.matches(entry, a) })
	return p.isOwner(a.Number) || controls || isListed
}

// matches reports whether an entry of a List means a.
func (p Policy) matches(entry string, a Account) bool {
	name, isGroup := cutGroupMark(entry)
	switch {
	case isGroup:
		return slices.ContainsFunc(a.Groups, func(g ID) bool { return g.is(name) })
	case a.is(name):
		return true
	case slices.ContainsFunc(a.Groups, func(g ID) bool { return g.Name == name }):
		_, err := p.Identify(name)
		return err != nil
	}
	return false
}

// controllingGroups returns the groups that can control the node, or Docker and thereby the whole machine. Docker may
// start after the node, so it looks at the sockets each time.
func (p Policy) controllingGroups() (groups []uint32) {
	if _, group, ok := socketOwners(p.GroupSocket); ok {
		groups = append(groups, group)
	}
	for _, path := range p.DockerSockets {
		if user, group, ok := socketOwners(path); ok && user == 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// advice says how to admit the given user.
func (p Policy) advice(id ID) string {
	name := cmp.Or(id.Name, id.number())
	if _, gid, ok := socketOwners(p.GroupSocket); ok && id.Name != "" {
		// Like usermod, package user knows only the groups in /etc/group.
		if group, err := user.LookupGroupId(ID{Number: gid}.number()); err == nil {
			return fmt.Sprintf("run: sudo usermod -aG %s %s", group.Name, name)
		}
	}
	return "add " + name + " to the node's setting local_users, and restart the node"
}
