package access

import (
	"slices"
	"strings"
)

// An Origin records where this node got a blob's bytes, and which credentials that took. The zero Origin allows nobody
// to read them.
type Origin struct {
	Source Source
	Scope  Scope
	// Repository is a canonical HOST/REPO, or the name of a pushed repository. It is "" for a release.
	Repository string
	Check      Check // not part of the origin's text; see recheck.go
}

// A Source is the kind of sender from which bytes came.
type Source int

// The kinds of senders from which a blob's bytes can come. Those of downloads, from FromOldVersion on, are in the order
// of growing trust.
const (
	FromPush       Source = iota + 1
	FromRelease           // a valid release of this network, or one that is being fetched
	FromContainerd        // containerd's content store, which has anybody's layers
	FromOldVersion        // a version without origins, whose marks may be false, or a file that may be private
	FromOldMark           // the same cache, which marked it as public although the node had a login
	FromRedirect          // private bytes of another host or a private network; see also Origin.IsFromMirror
	FromNeighbour         // a nearby node that is not a member, so its word does not count
	FromSwarm             // peers that seed a release with the same blob, or several repositories together
	FromMember            // a member, which got the bytes from the repository or from another member
	FromRegistry          // the repository itself, or its configured mirror
)

// A Scope says which credentials or network access were needed to get the bytes from their source.
type Scope int

// The credentials or network access that getting a blob's bytes can take. They are in order, from the scope that the
// fewest have to the one that everybody has.
const (
	ClientLogin Scope = iota + 1 // the credentials of one of this node's clients
	NodeLogin                    // this node's login, client certificate or configured header
	Intranet                     // no credentials, but the registry or its mirror has a private address
	Network                      // membership in this private network
	Public                       // nothing
)

// NeedsLogin reports whether the bytes may have come with credentials.
func (o Origin) NeedsLogin() bool { return o.Scope <= NodeLogin }

// IsConfirmed reports whether o's repository is known to have the bytes.
func (o Origin) IsConfirmed() bool { return o.Source >= FromMember }

// IsFromMirror reports whether the bytes came from a passed-on mirror, to which this node sent no login. The mirror may
// use a login of its own, so the bytes may be private. Only clients and members get them without a proof.
func (o Origin) IsFromMirror() bool { return o.Source == FromRedirect && !o.NeedsLogin() }

// Host returns the registry of o's repository.
func (o Origin) Host() string { return hostOf(o.Repository) }

func (o Origin) isOnHostOf(repository string) bool {
	return repository != "" && hostOf(o.Repository) == hostOf(repository)
}

func hostOf(repository string) string {
	host, _, _ := strings.Cut(repository, "/")
	return host
}

// Mix returns the origin of a file that has some bytes from a and some from b, such as a download that was resumed from
// another source. The result has the narrower of the two scopes. It is the zero Origin if a and b cannot be combined,
// for example because they needed logins for different repositories.
func Mix(a, b Origin) Origin {
	if b.Scope < a.Scope {
		a, b = b, a
	}
	areBothDownloads := min(a.Source, b.Source) >= FromOldVersion
	needsTwoLogins := b.NeedsLogin() && a.Repository != b.Repository // a's scope is no wider, so it needs one too
	switch {
	case a == b:
		return a
	case !areBothDownloads, needsTwoLogins:
		return Origin{}
	case a.NeedsLogin() && !b.NeedsLogin():
		b.Source = a.Source
	case a.Scope == Intranet && b.Scope == Network:
		a.Source = FromOldVersion // other accounts reach the intranet, but not the private network
	case b.Scope == Intranet && !a.isOnHostOf(b.Repository):
		a.Source = min(a.Source, FromNeighbour) // neither registry is known to have it all
	}
	if a.Repository != b.Repository {
		a.Source = min(a.Source, FromSwarm) // a repository is confirmed only if it has supplied every byte
	}
	a.Source = min(a.Source, b.Source)
	if a.IsOldMark() || b.IsOldMark() {
		return a.WithoutCheck().FromEarlierVersion()
	}
	return a
}

var (
	sourceNames = strings.Fields("none push release containerd old old-mark redirect neighbour swarm member registry")
	scopeNames  = strings.Fields("none client-login node-login intranet network public")
)

// String returns the form in which origins are stored and sent: "registry public quay.io/org/app".
func (o Origin) String() string {
	return sourceNames[o.Source] + " " + scopeNames[o.Scope] + " " + o.Repository
}

// ParseOrigin parses an origin in the form of [Origin.String], such as "registry public quay.io/org/app". Text that it
// does not understand becomes the zero Origin, which lets nobody read the blob.
func ParseOrigin(text string) Origin {
	words := strings.Split(text, " ")
	if len(words) != 3 || strings.Contains(text, "\n") {
		return Origin{}
	}
	source, scope := slices.Index(sourceNames, words[0]), slices.Index(scopeNames, words[1])
	if source <= 0 || scope <= 0 {
		return Origin{}
	}
	return Origin{Source: Source(source), Scope: Scope(scope), Repository: words[2]}
}
