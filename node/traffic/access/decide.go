package access

// A Verdict says whether a requester may read a blob: yes, no, or only after a proof. [Decide] returns it.
type Verdict int

// The verdicts on whether a requester may read a blob.
const (
	Refuse Verdict = iota
	Prove          // the requester must first show that a registry gives it the same bytes
	Allow
)

// Decide returns whether the requester may read a blob with the given origins. One origin that allows it is enough.
// Otherwise, the verdict is Prove if the requester may give a proof, and Refuse if not.
//
// repository is the one that the request names, or for which a member has sent a permit. It is "" for a request by
// digest alone, and for a release.
func Decide(who Requester, repository string, origins ...Origin) Verdict {
	for _, o := range origins {
		if allows(o, who, repository) {
			return Allow
		}
	}
	mayProveInRepository := who.Role != Stranger && who.Role != Neighbour
	if who.Role == Member || (repository != "" && mayProveInRepository) {
		return Prove
	}
	return Refuse
}

// allows reports whether origin o lets the requester read the blob. repository is the one that the request names, or
// for which a member has sent a permit. It is "" if there is none.
func allows(o Origin, who Requester, repository string) bool {
	sameRepository := repository != "" && o.Repository == repository
	isMemberOrLocal := who.Role == Member || who.Role == Local
	needsNoLogin := (who.Waived || who.Copy) && isMemberOrLocal
	switch {
	case o.Source == FromPush:
		isClient := who.Role == Local || who.Role == User
		return isClient && sameRepository
	case o.Scope == Network && who.Role == OtherAccount:
		return false
	case o.Source == FromRelease:
		isInNetwork := who.Role != Guest && who.Role != Served
		return o.Scope == Public || (o.Scope == Network && isInNetwork)
	case o.Source < FromOldVersion, o.Scope == 0:
		return false
	case needsNoLogin && sameRepository && o.Source != FromRedirect:
		return true
	}

	// An approval or a permit counts only for the repository that the blob came from. A registry can claim to have any
	// digest, so access to another repository says nothing about these bytes.
	switch who.Role {
	case Guest, Served:
		// The listeners for these roles have already checked which registries a request may name.
		isKnownPublic := o.Scope == Public && o.Source >= FromSwarm
		isFromNamedIntranetHost := o.Scope == Intranet && o.IsConfirmed() && o.isOnHostOf(repository)
		return isKnownPublic || isFromNamedIntranetHost
	case Neighbour:
		sharesIntranet := o.Scope == Intranet && who.SameMachine
		isWithinReach := o.Scope > Intranet || sharesIntranet
		return o.Source >= FromNeighbour && isWithinReach
	case Member:
		permitCoversBlob := o.IsConfirmed() && sameRepository
		return !o.NeedsLogin() || permitCoversBlob
	case OtherAccount:
		return !o.NeedsLogin() && o.Source > FromOldVersion
	case User:
		wasMarkedPublic := o.Source == FromOldMark && sameRepository
		return !o.NeedsLogin() || wasMarkedPublic
	case Local:
		hasLogin := o.Scope == NodeLogin || who.Approved
		return !o.NeedsLogin() || (sameRepository && hasLogin)
	}
	return false
}
