package access

// A Verdict is the result of [Decide].
type Verdict int

// The verdicts.
const (
	Refuse Verdict = iota
	Prove          // the requester must first show that a registry gives it the same bytes
	Allow
)

// Decide says whether who may read a blob with the given origins. repository is the one that the request names, or
// for which a member has sent a permit. It is "" for a request by digest alone, and for a release.
func Decide(who Requester, repository string, origins ...Origin) Verdict {
	for _, o := range origins {
		if allows(o, who, repository) {
			return Allow
		}
	}
	if who.Role == Member || repository != "" && who.Role != Stranger && who.Role != Neighbour {
		return Prove
	}
	return Refuse
}

func allows(o Origin, who Requester, repository string) bool {
	sameRepository, sameHost := repository != "" && o.Repository == repository, o.isOnHostOf(repository)
	needsNoLogin := (who.Waived || who.Copy) && (who.Role == Member || who.Role == Local)
	switch {
	case o.Source == FromPush:
		return (who.Role == Local || who.Role == User) && sameRepository
	case o.Source == FromRelease:
		return o.Scope == Public || o.Scope == Network && who.Role != Guest && who.Role != Served
	case o.Source < FromOldVersion, o.Scope == 0:
		return false
	case needsNoLogin && sameRepository && o.Source != FromRedirect:
		return true
	}

	// An approval counts only in the repository that has sent the blob. Any other can answer with any bytes.
	switch who.Role {
	case Guest, Served:
		// Their listeners decide which registries they may name.
		return o.Scope == Public && o.Source >= FromSwarm || o.Scope == Intranet && o.IsConfirmed() && sameHost
	case Neighbour:
		return o.Source >= FromNeighbour && (o.Scope > Intranet || o.Scope == Intranet && who.SameMachine)
	case Member:
		return !o.NeedsLogin() || o.IsConfirmed() && sameRepository
	case User:
		return !o.NeedsLogin() || o.Source == FromOldMark && sameRepository
	case Local:
		return !o.NeedsLogin() || sameRepository && (o.Scope == NodeLogin || who.Approved)
	}
	return false
}
