package views

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// Keeping returns nil unless the node follows a pattern, or is a keeper that still follows somebody.
func (r *RoleReader) Keeping(ctx context.Context) (*api.Keeping, error) {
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
	k := &api.Keeping{AuthorsTotal: len(kept), Bytes: total, Refusals: r.refusals()}
	for author, images := range kept {
		a := api.KeptAuthor{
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
	slices.SortFunc(k.Authors, func(a, b api.KeptAuthor) int {
		return cmp.Or(cmp.Compare(b.Missing, a.Missing), cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Author, b.Author))
	})
	k.Authors = k.Authors[:min(len(kept), maxRows)]
	return k, nil
}

func (r *RoleReader) refusals() (all []api.RefusedSigner) {
	for _, refusal := range r.deps.Refusals() {
		s := api.RefusedSigner{Proved: refusal.IsProved, Reason: refusal.Reason, Count: refusal.Count, Last: refusal.Last}
		if refusal.Author != "" {
			s.Name = r.deps.NameOf(refusal.Author)
		}
		all = append(all, s)
	}
	return all
}
