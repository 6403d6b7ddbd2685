package authorlog

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/notices"
)

// openNotices opens the saved notices, and has the ledger apply them.
func (j *Validator) openNotices() (err error) {
	deps := notices.StoreDeps{
		Self:     j.deps.Me.ID,
		Records:  j.deps.Store.Storage(),
		Ledger:   j.deps.Ledger,
		Concerns: j.concernsLog,
	}
	j.notices, err = notices.OpenStore(deps, j.log)
	return err
}

// concernsLog reports whether r may revoke a release in the local copy of author's log.
func (j *Validator) concernsLog(author ledger.AuthorID, r *ledger.Revoke) bool {
	switch {
	case r.Digest != "":
		releases, err := j.deps.Store.ReleasesOfDigestBy(r.Digest, author)
		return len(releases) > 0 || err != nil
	case r.Tag != "":
		_, err := j.deps.Ledger.Tagged(author, r.Repo, r.Tag)
		return !api.IsNotFound(err)
	}
	return true
}

// recentLookup is the age up to which a lookup of revocations is no caveat.
const recentLookup = time.Hour

// addAsOf adds to v as of when a release of author is known to be unrevoked. The node knows that of its own releases.
func (j *Validator) addAsOf(v ledger.Verdict, author ledger.AuthorID) ledger.Verdict {
	i := slices.IndexFunc(v.Reasons, func(r ledger.Reason) bool { return r.Rule == ledger.RuleUnrevoked && r.OK })
	if i < 0 || author == j.deps.Me.ID {
		return v
	}
	st := j.notices.Status(author)
	keeper, asked := j.deps.Keepers.AsOf(author, st.Log.Rank)
	if outage := j.outageReason(author); outage != "" {
		v.Reasons[i].AddCaveat("However, " + outage + ".")
	}
	switch file := j.describeFile(author, st); {
	case j.deps.Hosts.IsConfined(author):
		v.Reasons[i].AddCaveat(fmt.Sprintf("That is as of entry %d. Only %s and neighbours are asked, and nothing is announced, "+
			"until you trust the author or fetch one of her images.", st.Log.Rank-1, cmp.Or(j.deps.Hosts.Of(author), "her host")))
	case keeper != "" && (j.isRecent(asked) || asked.After(st.LookedUp)):
		j.addWordOf(&v.Reasons[i], keeper, asked)
	case file != "":
		v.Reasons[i].AddCaveat(fmt.Sprintf("That is as of entry %d, from %s.", st.Log.Rank-1, file))
	case st.OnlyNeighbours:
		v.Reasons[i].AddCaveat("Only neighbours answered. They knew of no revocation as of " +
			st.LookedUp.UTC().Format(time.RFC3339) + ".")
	case !st.LookedUp.IsZero():
		j.addWordOf(&v.Reasons[i], "The DHT", st.LookedUp)
	case st.Log.Rank > 0:
		v.Reasons[i].AddCaveat(fmt.Sprintf("That is as of entry %d; the DHT has not confirmed it.", st.Log.Rank-1))
	}
	return v
}

func (j *Validator) isRecent(t time.Time) bool { return j.deps.Clock.Now().Sub(t) <= recentLookup }

// addWordOf adds to r that source knew of no revocation at the given time.
func (j *Validator) addWordOf(r *ledger.Reason, source string, at time.Time) {
	asOf := source + " had no revocation as of " + at.UTC().Format(time.RFC3339) + "."
	if j.isRecent(at) {
		r.Text += " " + asOf
	} else {
		r.AddCaveat(asOf)
	}
}

// describeFile names the file that dates the knowledge of author's log. It returns "" if the last lookup dates it.
func (j *Validator) describeFile(author ledger.AuthorID, st notices.Status) string {
	if st.HasOutside || st.Log.Rank == 0 {
		return ""
	}
	date, isImported := j.notices.FileDate(author)
	file := "a file dated " + date.Written.UTC().Format(time.RFC3339)
	switch {
	case isImported: // no neighbour's claim overrules it
		return file
	case date.Size == 0, st.HasAuthor:
		return ""
	case !st.LookedUp.IsZero() && date.Written.After(st.LookedUp): // a peer's date must not make a verdict look fresher
		return ""
	}
	return file + " that another node imported"
}
