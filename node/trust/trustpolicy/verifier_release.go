package trustpolicy

import (
	"context"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Values of [api.Verified.Copy].
const (
	copyNode   = "node"
	copyDocker = "docker"
)

// VerifyRelease verifies a known release. Locally stored content is hashed again unless req.Quick is set. A rejection
// is reported in the result, not as an error. A platform's digest gets the result of its index.
func (vf *Verifier) VerifyRelease(ctx context.Context, req api.VerifyRequest, report func(api.Progress)) (api.Verified, error) {
	vf.deps.Syncer.RequireImage(ctx, req.Target)
	t, err := vf.deps.Catalog.MovedTarget(req.Target)
	if err != nil {
		return api.Verified{}, err
	}
	vf.deps.Syncer.AskKeeper(ctx, t)
	records, err := vf.recordsOf(ctx, t)
	if api.IsNotFound(err) {
		if t, err = vf.deps.Fetcher.FindParent(ctx, t, err); err == nil {
			records, err = vf.recordsOf(ctx, t)
		}
	}
	if err != nil {
		return api.Verified{}, err
	}
	var best api.Verified
	for i, rec := range records {
		v, err := vf.verifyRecord(ctx, t, rec, req.Quick, report)
		if err != nil || v.Verdict.Accepted {
			return v, err
		}
		if i == 0 {
			best = v
		}
	}
	return best, nil
}

// recordsOf returns the known releases of t, best first. It fails if there is none.
func (vf *Verifier) recordsOf(ctx context.Context, t authorlog.Target) ([]index.Record, error) {
	records, err := vf.deps.Catalog.LocalRecords(ctx, t)
	if err != nil || len(records) > 0 {
		return records, err
	}
	if err := vf.deps.Quotas.RefusalReason(t.Author); err != nil {
		return nil, err
	}
	return nil, vf.deps.Catalog.NotFoundError(t)
}

func (vf *Verifier) verifyRecord(ctx context.Context, t authorlog.Target, rec index.Record, quick bool, report func(api.Progress)) (api.Verified, error) {
	vf.deps.Quotas.Touch(rec.Author, false)
	vf.deps.Syncer.StartLookUp(rec.Author)(ctx)
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil {
		return vf.describe(t, rec), err
	}
	vf.deps.Seeder.FindHolders(ctx, ih)
	v := vf.describe(t, rec)
	p, err := vf.prove(ctx, rec)
	if err != nil {
		return v, err
	}
	claim := t.Claim(p)
	if hold, ok := vf.deps.Inventory.Get(ih); ok && quick {
		claim.Content = &ledger.Content{Digest: hold.Map.Image.Digest, Infohash: ih.String()}
	} else if ok {
		v.Copy = copyNode
		claim.Content = vf.hashContent(ctx, hold, rec.Digest, report)
		if ctx.Err() != nil {
			return v, context.Cause(ctx)
		}
		if claim.Content.Err == nil {
			if v.Foreign, err = vf.deps.Gates.CountForeignLayers(ctx, hold.Map); err != nil {
				return v, err
			}
		}
	}
	v.Verdict = vf.deps.Witnesses.Verdict(ctx, &claim)
	subject := fetch.Subject{Author: rec.Author, Repo: rec.Repo, Digest: rec.Digest}
	why, err := vf.deps.Approver.CheckRelease(t.Text)(ctx, subject)
	if why != nil {
		addReason(&v, *why)
	} else if err != nil {
		return v, err
	}
	v.Opinions, err = vf.deps.Catalog.OpinionsOf(rec, vf.deps.Approver.People())
	return v, err
}

// prove returns the proof on which the verdict on rec rests. It fails if her keeper has a changed log that cannot be read,
// unless the release is known to be revoked anyway.
func (vf *Verifier) prove(ctx context.Context, rec index.Record) (*ledger.Proved, error) {
	if rec.Revoked == "" {
		if err := vf.deps.Syncer.RequireKept(ctx, rec.Author); err != nil {
			return nil, err
		}
	}
	return vf.deps.Ledger.Prove(ctx, rec.Author, rec.Index)
}

// describe returns a Verified with rec's metadata and no verdict yet.
func (vf *Verifier) describe(t authorlog.Target, rec index.Record) api.Verified {
	v := api.Verified{Ref: vf.deps.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag), Digest: rec.Digest.String(), Author: string(rec.Author), Moved: t.Moved}
	v.Behind = vf.deps.Catalog.Behind(rec.Author)
	v.Names = vf.deps.Catalog.Claims().NamesOf(rec.Author)
	if ih, err := metainfo.ParseInfohash(rec.Infohash); err == nil {
		_, v.Local = vf.deps.Inventory.Complete(ih)
		v.Magnet = vf.deps.Seeder.LinkTo(ih, rec.Author, rec.Repo+":"+rec.Tag, rec.Size).String()
	}
	return v
}

// addReason appends a reason to the verdict. A failed reason makes it a rejection.
func addReason(v *api.Verified, why ledger.Reason) {
	v.Verdict.Reasons = append(v.Verdict.Reasons, why)
	v.Verdict.Accepted = v.Verdict.Accepted && why.OK
}

// hashContent rehashes every blob of a local image. If all platforms are stored, it also recomputes the infohash.
func (vf *Verifier) hashContent(ctx context.Context, hold *seed.LocalImage, root digest.Digest, report func(api.Progress)) *ledger.Content {
	done := int64(0)
	for i, b := range hold.Map.Blobs {
		if err := vf.deps.Blobs.Verify(ctx, b.Digest); err != nil {
			vf.deps.LocalImages.MarkSuspect(hold.Map.Blobs[i:]...)
			return &ledger.Content{Digest: root, Err: fmt.Errorf("blob %s: %w", b.Digest, err)}
		}
		done += b.Size
		report(api.Progress{Step: "verify", Item: root.String(), Done: done, Total: hold.Map.Size})
	}
	if hold.Subset != nil && hold.Map.Image.Digest == root {
		return &ledger.Content{Digest: root, Infohash: hold.Record.Infohash}
	}
	files := vf.deps.Content.ImageSources(hold.Map)
	_, ih, err := metainfo.BuildImage(ctx, image.LayoutName(root), files, nil)
	if err == nil && hold.Map.Image.Digest != root {
		err = errors.New("another image is stored under this infohash")
	}
	return &ledger.Content{Digest: hold.Map.Image.Digest, Infohash: ih.String(), Err: err}
}
