package fetch

import (
	"cmp"
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// A Subject is an image that the user's trust rules are asked about.
type Subject struct {
	Author ledger.AuthorID // "" for an image of another registry
	Repo   string          // for such an image, it starts with the registry's host
	Digest digest.Digest
	Index  digest.Digest // a multi-platform index that contains the image, or ""
	// LocalNames are the names that the image is about to get in Docker or in an exported file.
	LocalNames []string
}

// Approve returns an error if the user's trust rules forbid an image. Otherwise it may return a reason for accepting
// the image, to add to the verification result.
type Approve func(context.Context, Subject) (*ledger.Reason, error)

// ApproveAll is the Approve that accepts every release.
func ApproveAll(context.Context, Subject) (*ledger.Reason, error) { return nil, nil }

// An approvalRequest is a FetchRequest together with the function that checks the image against the user's trust
// rules.
type approvalRequest struct {
	api.FetchRequest
	approve Approve
}

// checkApproved checks the release c against the user's trust rules, and records the result in c. It is called before
// the download.
func (a approvalRequest) checkApproved(ctx context.Context, c *Candidate) error {
	s := Subject{Author: c.Publisher(), Repo: c.Release.Repo, Digest: c.Release.Image.Digest}
	if c.Share != nil {
		s.Repo, s.Index = c.Repo().String(), c.Share.Root().Digest
	}
	if a.Load && !c.ByName {
		s.LocalNames = append(s.LocalNames, cmp.Or(a.LoadAs, c.name))
	}
	if a.Export != "" && !c.ByName {
		s.LocalNames = append(s.LocalNames, exportedName(a.Export, c.name))
	}
	why, err := a.approve(ctx, s)
	c.refused = err != nil && c.Share != nil
	if why != nil {
		c.trusted = []ledger.Reason{*why}
	}
	return err
}
