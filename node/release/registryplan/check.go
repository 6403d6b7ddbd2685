package registryplan

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
)

// Check compares the log with the registry, and saves the result. It fails unless a stranger can begin to download the
// releases that req names.
func (p *Planner) Check(ctx context.Context, req api.KeeperCheckRequest) (api.KeeperCheck, error) {
	p.reading.Lock()
	defer p.reading.Unlock()
	theirs, err := p.read(ctx, req.Namespace)
	if err != nil {
		return api.KeeperCheck{}, err
	}
	ours, _, err := p.current(ctx, req.Namespace)
	if err != nil {
		return api.KeeperCheck{}, err
	}
	result := api.KeeperCheck{Current: ours.equals(theirs)}
	listed, err := p.tags(ctx, theirs)
	if err != nil {
		result.Unlisted = err.Error()
	}
	isRequired := func(e *ledger.Entry) bool {
		return e.Release != nil && ((req.From > 0 && e.Index >= req.From) || e.Release.Image.Digest == req.Image)
	}
	needs, err := p.compare(0, theirs.Size, listed, isRequired)
	if err != nil {
		return api.KeeperCheck{}, err
	}
	if err := p.checkRequired(ctx, req, needs, listed); err != nil {
		return api.KeeperCheck{}, err
	}
	if result.Unlisted != "" {
		return result, nil
	}
	for _, n := range needs {
		isCommands := n.isRequired || (req.From > 0 && n.entry.Index >= req.From)
		if isCommands || p.hasJustArrived(ctx, req.Namespace, n) {
			continue
		}
		if n.entry.Release == nil {
			if p.deps.Documents.Served(ctx, n.entry) != nil {
				result.LackingDocuments++
			}
			continue
		}
		_, isServed := p.servedMap(ctx, n.entry.Release)
		result.Lacking = append(result.Lacking, health.LackingRelease{
			Name:       n.name(),
			Digest:     n.entry.Release.Image.Digest,
			Restorable: isServed && !n.hasRevokedName,
		})
	}
	p.setLacking(result.Lacking)
	return result, nil
}

// checkRequired fails unless the registry's log has a valid release of req.Image, and has the required ones of needs.
func (p *Planner) checkRequired(ctx context.Context, req api.KeeperCheckRequest, needs []*need, listed tagSet) error {
	isImage := func(n *need) bool { return n.tags[0] == registrykeeper.ReleaseTag(req.Image) }
	if req.Image != "" && !slices.ContainsFunc(needs, isImage) {
		return fmt.Errorf("the log at %s has no valid release of %s", req.Namespace, req.Image)
	}
	for _, n := range needs {
		if !n.isRequired {
			continue
		}
		var err error
		if !listed.hasAll(n.tags) {
			err = p.requireTags(ctx, req.Namespace, n)
		}
		if err == nil {
			_, err = p.readMap(ctx, req.Namespace, n.entry.Release)
		}
		if err != nil {
			return fmt.Errorf("reading %s back: %w", n.name(), err)
		}
	}
	return nil
}

// hasJustArrived reports whether n was listed for an upload, and is in the registry now. Lists of tags can lag.
func (p *Planner) hasJustArrived(ctx context.Context, namespace string, n *need) bool {
	if _, wasOffered := p.offeredTags.Get(n.tags[0]); !wasOffered {
		return false
	}
	p.offeredTags.Delete(n.tags[0])
	return p.requireTags(ctx, namespace, n) == nil
}

func (p *Planner) requireTags(ctx context.Context, namespace string, n *need) error {
	for _, tag := range n.tags {
		has, err := p.deps.Client.HasTag(ctx, namespace, tag)
		if err != nil {
			return err
		}
		if !has {
			return fmt.Errorf("%s has no tag %s", registrykeeper.Repository(namespace), tag)
		}
	}
	return nil
}
