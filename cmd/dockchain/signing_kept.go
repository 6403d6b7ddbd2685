package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// This file has the steps that follow signing if the keeper is a registry.

// chooseRegistry makes the log name the command's registry, or none, and tells the one that it has named before.
func (g *global) chooseRegistry(ctx context.Context, c *api.Client) error {
	s, r := &g.signing, &g.signing.registry
	if !r.isChanging() {
		return nil
	}
	choice := api.KeeperChoice{Namespace: cmp.Or(r.namespace, r.named), End: r.namespace == "", Way: api.Way{Keeper: s.keeper}}
	if _, err := c.ChooseKeeper(ctx, choice); err != nil {
		return fmt.Errorf("recording your keeper in your log: %w", err)
	}
	former := r.named
	r.named = r.namespace
	if former != "" {
		g.announceEnd(ctx, c, former)
	} else if r.isShared {
		g.warn("if you have made any, %s", ciKeysWarning)
	}
	return nil
}

// announceEnd gives a registry the log that no longer names it.
func (g *global) announceEnd(ctx context.Context, c *api.Client, former string) {
	g.ui.note("%s is no longer your keeper, so readers stop downloading from there.", former)
	if err := g.newUpload(c, former).log(ctx); err != nil {
		g.warn("its readers do not know that: %s. Delete %s/dockchain:log, so that they stop relying on it", oneLine(err.Error()), former)
	}
}

// finishRegistry uploads what the command has signed, and reports whether its keeper is a registry.
func (g *global) finishRegistry(ctx context.Context, c *api.Client, signed api.KeeperCheckRequest) (isRegistry bool, _ error) {
	s, r := &g.signing, &g.signing.registry
	if r.isSkipped || r.namespace+r.named == "" {
		return false, nil
	}
	former, wasClaimed := r.named, r.isClaimed
	err := r.readClaims(ctx, c)
	if err == nil && s.endsClaim() && r.named != former {
		g.announceEnd(ctx, c, former)
		return true, nil
	}
	if err == nil && r.isClaimed && !wasClaimed { // the command has just claimed it
		if err := g.catchUp(ctx, c); err != nil {
			return true, fmt.Errorf("%w: the claim is signed, but %w", errPartial, err)
		}
	}
	if err == nil {
		err = g.chooseRegistry(ctx, c)
	}
	switch {
	case err == nil && r.namespace == "":
		return false, nil
	case err == nil && !r.isClaimed && former != r.namespace:
		g.warn("%s", r.unclaimedError())
		return false, nil
	case err == nil && !r.isClaimed:
		g.announceEnd(ctx, c, r.namespace)
		return true, nil
	case err == nil:
		err = g.uploadSigned(ctx, c, signed)
	}
	if err != nil {
		return true, notKeptError(ctx, cmp.Or(r.namespace, r.named), err)
	}
	return true, g.reportKept(ctx, c, signed)
}

// uploadSigned uploads the log. Before that, it uploads the content of the command's entries, unless a publish has.
func (g *global) uploadSigned(ctx context.Context, c *api.Client, signed api.KeeperCheckRequest) error {
	u := g.newUpload(c, g.signing.registry.namespace)
	if signed.Image == "" {
		req := api.MissingUploadsRequest{Only: api.OnlyLog, From: signed.From, To: logSize(ctx, c)}
		list, err := u.list(ctx, req)
		if err != nil {
			return err
		}
		if refusal, err := u.content(ctx, req, list); err != nil || refusal != nil {
			return cmp.Or(err, refusal)
		}
	}
	return u.log(ctx)
}

// reportKept prints "Kept by" if a reader gets what the command has signed, and names the releases that the registry lacks.
func (g *global) reportKept(ctx context.Context, c *api.Client, signed api.KeeperCheckRequest) error {
	s, r := &g.signing, &g.signing.registry
	check, err := g.checkKept(ctx, c, signed)
	me, authorErr := c.Author(ctx, "me")
	switch {
	case me.Frozen != "" && s.cmd.revokes:
		g.warn("%s has the revocation, but your log is frozen: %s. Run dockchain author recover", r.namespace, me.Frozen)
		return nil
	case me.Frozen != "":
		return fmt.Errorf("readers refuse your newest entries: %w: %s", api.ErrOwnFrozen, me.Frozen)
	case err != nil || authorErr != nil:
		return notKeptError(ctx, r.namespace, cmp.Or(err, authorErr))
	}
	if check.Unlisted != "" {
		g.warn("it is unknown whether %s still has your earlier releases: %s", r.namespace, oneLine(check.Unlisted))
	}
	lacks := cmp.Or(
		health.RegistryLacks(r.namespace, check.Lacking),
		health.RegistryLacksDocuments(r.namespace, check.LackingDocuments),
	)
	if lacks != nil {
		g.warn("%s; %s", lacks.Text, lacks.Fix)
	}
	refusal, isRestoring := r.refusal, r.isRestoring
	r.refusal, r.isRestoring = nil, false // a claim gets here again while it waits for its proof
	if refusal != nil && isRestoring {
		return &nameError{
			fmt.Errorf("%w: %s has your log, but not all releases: %v", errPartial, r.namespace, refusal),
			"repeat the command. If the registry keeps refusing that release, revoke it",
		}
	}
	if refusal != nil {
		g.warn("%s", oneLine(refusal.Error()))
	}
	if s.leavesContent() {
		g.ui.note("%s has the entry. Only this node has its content, so keep it running.", r.namespace)
	} else {
		g.ui.note("Kept by %s.", r.namespace)
	}
	return nil
}

// checkKept has the node compare the log with the registry. A revocation or a change of keys is kept with the log, which
// has been read back. So it waits only briefly to learn of other releases.
func (g *global) checkKept(ctx context.Context, c *api.Client, signed api.KeeperCheckRequest) (api.KeeperCheck, error) {
	signed.Namespace = g.signing.registry.namespace
	defer g.newUpload(c, signed.Namespace).showWait()()
	if !g.signing.isUrgent() {
		return c.CheckKeeper(ctx, signed)
	}
	ctx, cancel := context.WithTimeout(ctx, keyChangePatience)
	defer cancel()
	check, err := c.CheckKeeper(ctx, signed)
	if err != nil {
		check.Unlisted = err.Error()
	}
	return check, nil
}

// notKeptError returns the error of a command whose entries may not have reached namespace, because of cause.
func notKeptError(ctx context.Context, namespace string, cause error) error {
	if ctx.Err() != nil {
		return uploadError(namespace, fmt.Errorf("%w: it is signed, but not kept by %s", errInterrupted, namespace))
	}
	return uploadError(namespace, fmt.Errorf("%w: it is signed, but not kept: %w", errPartial, cause))
}

// explainInterruption returns err, unless the interrupted command has signed something that its registry may lack.
func (g *global) explainInterruption(ctx context.Context, c *api.Client, err error) error {
	s := g.signing
	if s.from == 0 || !s.registry.isUsed() || logSize(context.WithoutCancel(ctx), c) <= s.from {
		return err
	}
	return notKeptError(ctx, s.registry.namespace, err)
}
