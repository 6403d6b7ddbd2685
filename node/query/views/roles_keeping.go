package views

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// Keeping describes the releases that a node keeps for the authors whom it follows.
type Keeping struct {
	Authors      []KeptAuthor `json:"authors"` // 50 at most: those with missing images first, then the largest
	AuthorsTotal int          `json:"authors_total"`
	Images       int          `json:"images"`       // number of images that the follow rules want, with their signatures
	Missing      int          `json:"missing"`      // how many of them are not on the disk
	MissingLogs  int          `json:"missing_logs"` // number of authors whose logs have not arrived
	Bytes        int64        `json:"bytes"`        // a file that authors share counts once
	// Refusals lists up to 20 reasons for which signers were refused in the last week, since the node started.
	Refusals []RefusedSigner `json:"refusals,omitempty"`
}

// KeptAuthor is an author whose releases a node keeps.
type KeptAuthor struct {
	Author       string   `json:"author"`
	Name         string   `json:"name"` // your name for the author, or the id
	Images       int      `json:"images"`
	Bytes        int64    `json:"bytes"` // includes the earlier images of moved tags
	Missing      int      `json:"missing"`
	MissingNames []string `json:"missing_names,omitempty"` // 5 at most, as REPO:TAG
	MissingLog   bool     `json:"missing_log,omitempty"`   // the log has not arrived, so the images are unknown
}

// RefusedSigner counts the requests in one author's name that a keeper refused for the same reason.
type RefusedSigner struct {
	Name   string    `json:"name,omitempty"` // your name for the author, or the id
	Proved bool      `json:"proved"`         // the signer has a current or former key of that author
	Reason string    `json:"reason"`
	Count  int       `json:"count"`
	Last   time.Time `json:"last"`
}

// Keeping returns nil unless the node follows a pattern, or is a keeper that still follows somebody.
func (r *RoleReader) Keeping(ctx context.Context) (*Keeping, error) {
	if !r.deps.IsKeeper() && !r.deps.Pinner.FollowsPattern() {
		return nil, nil
	}
	kept, err := r.deps.Pinner.Kept(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the kept images: %w", err)
	}
	if len(kept) == 0 {
		return nil, nil
	}
	bytes, total := r.deps.Pinner.KeptBytes()
	k := &Keeping{AuthorsTotal: len(kept), Bytes: total, Refusals: r.refusals()}
	for author, images := range kept {
		a := KeptAuthor{
			Author:       string(author),
			Name:         r.deps.NameOf(author),
			Images:       images.Images,
			Bytes:        bytes[author],
			Missing:      len(images.Missing),
			MissingNames: images.Missing[:min(len(images.Missing), maxNames)],
			MissingLog:   !r.deps.HasLog(author),
		}
		k.Authors, k.Images, k.Missing = append(k.Authors, a), k.Images+a.Images, k.Missing+a.Missing
		if a.MissingLog {
			k.MissingLogs++
		}
	}
	slices.SortFunc(k.Authors, func(a, b KeptAuthor) int {
		return cmp.Or(cmp.Compare(b.Missing, a.Missing), cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Author, b.Author))
	})
	k.Authors = k.Authors[:min(len(kept), maxRows)]
	return k, nil
}

func (r *RoleReader) refusals() (all []RefusedSigner) {
	for _, refusal := range r.deps.Refusals() {
		s := RefusedSigner{Proved: refusal.IsProved, Reason: refusal.Reason, Count: refusal.Count, Last: refusal.Last}
		if refusal.Author != "" {
			s.Name = r.deps.NameOf(refusal.Author)
		}
		all = append(all, s)
	}
	return all
}
