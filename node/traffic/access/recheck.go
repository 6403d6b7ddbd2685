package access

import (
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

// An origin that an earlier version stored, or got from a member, may credit the registry with bytes from a passed-on
// mirror. It may thus open a private blob to outsiders. Such an origin is called an old mark. It stays valid until the
// registry refuses an anonymous request for the blob. Package mirror sends those requests.
//
// Origins have the same text in all versions. A second record lists the origins of a blob that need no check:
//
//	checked/sha256:…   one origin on each line
//
// Earlier versions do not write that record, so whatever they add after a downgrade is an old mark. If the record is
// lost, the blob is only checked again.
const checkedKey = "checked/"

// A Check says whether an origin waits for the check of an earlier version's marks.
type Check int

// The states of an origin's check.
const (
	NoCheck      Check = iota // this version has recorded or confirmed the origin, or it gives outsiders nothing
	CheckDue                  // the origin is an old mark
	CheckRefused              // it was an old mark, and now counts as that of a passed-on mirror
)

// IsOldMark reports whether o opens a blob to outsiders only on the word of an earlier version.
func (o Origin) IsOldMark() bool { return o.Check == CheckDue }

// IsRefused reports whether o has replaced an old mark that the registry refused.
func (o Origin) IsRefused() bool { return o.Check == CheckRefused }

// IsChecked reports whether o opens a blob to outsiders, and is no old mark.
func (o Origin) IsChecked() bool { return o.opensToOutsiders() && o.Check == NoCheck }

func (o Origin) opensToOutsiders() bool {
	return o.Repository != "" && allows(o, As(Served), o.Repository)
}

// FromEarlierVersion returns what o is worth if an earlier version has recorded it.
func (o Origin) FromEarlierVersion() Origin {
	if o.opensToOutsiders() {
		o.Check = CheckDue
	}
	return o
}

// WithoutCheck returns o in the form that [ParseOrigin] gives for its text.
func (o Origin) WithoutCheck() Origin {
	o.Check = NoCheck
	return o
}

// asMirrored returns the origin that this version records if a passed-on mirror answers for o's repository.
func (o Origin) asMirrored() Origin {
	return Origin{Source: FromRedirect, Scope: Intranet, Repository: o.Repository}
}

// Current returns what o, an origin of blob d, is worth after the checks that this node has made. So a member's old
// mark neither causes a second check, nor opens a blob again.
func (s *Origins) Current(d digest.Digest, o Origin) Origin { return current(s.Of(d), o) }

func current(known []Origin, o Origin) Origin {
	if !o.IsOldMark() {
		return o
	}
	for _, k := range known {
		if k.Repository == o.Repository && k.opensToOutsiders() {
			o.Check = k.Check
			return o
		}
	}
	if slices.ContainsFunc(known, Origin.IsFromMirror) {
		return o.asMirrored()
	}
	return o
}

// confirmedBy returns known without the need to check o's repository, if o is checked. It does not modify known.
func confirmedBy(o Origin, known []Origin) []Origin {
	for i, k := range known {
		if k.IsOldMark() && k.Repository == o.Repository && o.IsChecked() {
			known = slices.Clone(known)
			known[i].Check = NoCheck
		}
	}
	return known
}

// WithOldMarks returns the blobs that have an old mark, in random order.
func (s *Origins) WithOldMarks() (all []digest.Digest) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for d, origins := range s.stored {
		if slices.ContainsFunc(origins, Origin.IsOldMark) {
			all = append(all, d)
		}
	}
	return all
}

// Refuse records that the repository of an old mark has refused blob d to an anonymous request. Clients and members
// keep their access. Unless the refusal is final, d is then proved like any blob from a passed-on mirror. If saving
// fails, the refusal still applies in memory until the node stops.
func (s *Origins) Refuse(d digest.Digest, mark Origin, isFinal bool) error {
	refused := mark.asMirrored()
	if isFinal {
		refused.Check = CheckRefused
	}
	s.mu.Lock()
	kept := slices.DeleteFunc(slices.Clone(s.stored[d]), func(o Origin) bool {
		return o.Repository == mark.Repository && (o.IsOldMark() || o.IsFromMirror())
	})
	s.stored[d] = ranked(append(kept, refused))
	s.mu.Unlock()
	return s.save(d)
}

// checkedRecord returns the record that lists those of a blob's origins that were checked or refused.
func checkedRecord(origins []Origin) string {
	var lines []string
	for _, o := range origins {
		if o.IsChecked() || o.IsRefused() {
			lines = append(lines, o.String())
		}
	}
	return strings.Join(lines, "\n")
}

// parseAllSaved parses the saved origins of a blob, one on each line. See [parseSaved].
func parseAllSaved(text string, checked []string) (all []Origin) {
	for line := range strings.SplitSeq(text, "\n") {
		all = append(all, parseSaved(line, checked))
	}
	for _, o := range all {
		all = confirmedBy(o, all)
	}
	return all
}

// parseSaved parses a saved origin of a blob. checked holds the lines of the blob's checkedRecord.
func parseSaved(text string, checked []string) Origin {
	o := ParseOrigin(text)
	if !slices.Contains(checked, text) {
		return o.FromEarlierVersion()
	}
	if o.IsFromMirror() {
		o.Check = CheckRefused
	}
	return o
}
