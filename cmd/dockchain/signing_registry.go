package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
)

// This file has the steps of a signing command whose keeper is a registry. The node signs as it does without a keeper.
// Before that, it imports the registry's log. Afterwards, the command uploads what the registry lacks.
//
// Readers poll the registry that the author's log names. So a command without the setting uploads there too, and only
// a setting that names another keeper, or none, ends it.

const ciKeysWarning = "keys for CI still work at your former keeper, and a job would freeze your log. " +
	"End them with dockchain author rotate"

// registryKeeper is the part of [signing] for a registry.
type registryKeeper struct {
	namespace string // the keeper of this command; "" if that is no registry
	named     string // the keeper that the log names; "" if none
	isClaimed bool   // the log claims namespace
	isSkipped bool   // the command has --keeper none, or a key for CI
	isShared  bool   // see api.MissingUploads.Shared
}

// isChanging reports whether the log needs an entry to name the command's registry, or to end the one that it names.
func (r registryKeeper) isChanging() bool {
	return !r.isSkipped && r.named != r.namespace && (r.namespace == "" || r.isClaimed)
}

// isUrgent reports whether the command must sign although the registry fails.
func (s signing) isUrgent() bool {
	return s.cmd.revokes || s.cmd.changesKeys || s.endsClaim()
}

func (s signing) endsClaim() bool { return s.cmd.claimsName && s.has("end") }

// prepareRegistry imports the entries that only a registry has. Unless the command is urgent, it also completes an
// earlier upload, and fails if it cannot.
func (g *global) prepareRegistry(ctx context.Context, c *api.Client) error {
	s, r := &g.signing, &g.signing.registry
	if r.isSkipped {
		return nil
	}
	answers, err := s.readRegistries(ctx, c)
	if err != nil {
		return err
	}
	if err := answers[r.named].err; err != nil && r.named != r.namespace && !s.isUrgent() {
		return &nameError{
			fmt.Errorf("nothing was signed, because your former keeper may have newer entries: %v", err),
			"try again later. If it is gone for good, run dockchain author claim " + r.named +
				" --end on the machine that has signed last",
		}
	}
	if r.namespace == "" {
		return nil
	}
	missing, err := answers[r.namespace].missing, answers[r.namespace].err
	r.isShared = missing.Shared
	switch {
	case errors.Is(err, api.ErrBadRequest):
		return &nameError{err, "name another keeper with dockchain config set keeper, or add --keeper none"}
	case s.isUrgent(), s.cmd.claimsName && (!r.isClaimed || errors.Is(err, api.ErrUnproven)): // it pushes her proof
		return nil
	case !r.isClaimed:
		if author, _ := c.Author(ctx, "me"); author.Frozen != "" { // the freeze may have voided her claim
			return fmt.Errorf("%w: %s", api.ErrOwnFrozen, author.Frozen)
		}
		return r.unclaimedError()
	case errors.Is(err, api.ErrUnproven):
		return &nameError{err, "if the namespace is yours, run dockchain author claim " + r.namespace}
	case err != nil:
		return unreadError(r.namespace, err)
	case r.named != r.namespace:
		return checkSoleKey(ctx, c)
	case missing.Current:
		return nil
	}
	if _, err := g.newUpload(c, r.namespace).all(ctx, api.MissingUploadsRequest{}); err != nil {
		return uploadError(r.namespace, fmt.Errorf("completing an earlier upload: %w", err))
	}
	g.ui.note("Updated %s, which was behind.", r.namespace)
	return nil
}

// A registryAnswer is the result of reading the log in a registry.
type registryAnswer struct {
	missing api.MissingUploads
	err     error
}

// readRegistries has the node import the logs of the command's registry, and of the one that the log names. An import
// may name a further one, to which another machine has moved.
func (s *signing) readRegistries(ctx context.Context, c *api.Client) (map[string]registryAnswer, error) {
	r, answers := &s.registry, map[string]registryAnswer{}
	isUnread := func(namespace string) bool {
		_, isRead := answers[namespace]
		return namespace != "" && !isRead
	}
	for {
		if err := r.readClaims(ctx, c); err != nil {
			return nil, err
		}
		if s.keeper == "" {
			r.namespace, r.isClaimed = r.named, r.named != ""
		}
		switch {
		case isUnread(r.named):
			answers[r.named] = s.readRegistry(ctx, c, r.named)
		case isUnread(r.namespace):
			answers[r.namespace] = s.readRegistry(ctx, c, r.namespace)
		default:
			return answers, nil
		}
	}
}

func (s *signing) readRegistry(ctx context.Context, c *api.Client, namespace string) registryAnswer {
	if s.isUrgent() {
		limited, cancel := context.WithTimeout(ctx, keyChangePatience)
		defer cancel()
		ctx = limited
	}
	missing, err := c.MissingUploads(ctx, api.MissingUploadsRequest{Namespace: namespace})
	return registryAnswer{missing, err}
}

func (r *registryKeeper) readClaims(ctx context.Context, c *api.Client) error {
	claims, err := c.Claims(ctx)
	if err != nil {
		return fmt.Errorf("listing your claims: %w", err)
	}
	r.named, r.isClaimed = "", false
	for _, claim := range claims {
		r.isClaimed = r.isClaimed || claim.Name == r.namespace
		if claim.Keeper {
			r.named = claim.Name
		}
	}
	return nil
}

func (r *registryKeeper) unclaimedError() error {
	return &nameError{
		fmt.Errorf("%s cannot be your keeper, because you do not claim it", r.namespace),
		"run dockchain author claim " + r.namespace + ", or dockchain config set keeper none",
	}
}

// checkSoleKey returns an error if this machine cannot sign the entry that names a keeper by itself.
func checkSoleKey(ctx context.Context, c *api.Client) error {
	author, err := c.Author(ctx, "me")
	if err != nil || author.Threshold <= 1 {
		return err
	}
	return &nameError{
		errors.New("your author needs several signatures, and a registry cannot order what several machines sign"),
		"use a node as your keeper: dockchain config set keeper HOST",
	}
}

func unreadError(namespace string, err error) error {
	return &nameError{
		fmt.Errorf("nothing was signed, because your keeper may have newer entries: %v", err),
		fmt.Sprintf("try again once everybody can read %s/dockchain; if its tag log is damaged, delete it. "+
			"If no other machine signs for you, you can start a node, sign with --keeper none, and upload later", namespace),
	}
}

// applyKeeperChoice makes the log name the command's registry, or none, and tells the one that it has named before.
func (g *global) applyKeeperChoice(ctx context.Context, c *api.Client) error {
	s, r := &g.signing, &g.signing.registry
	if !r.isChanging() {
		return nil
	}
	former := r.named
	choice := api.KeeperChoice{Namespace: cmp.Or(r.namespace, former), End: r.namespace == "", Way: api.Way{Keeper: s.keeper}}
	if _, err := c.ChooseKeeper(ctx, choice); err != nil {
		return fmt.Errorf("recording your keeper in your log: %w", err)
	}
	r.named = r.namespace
	if r.isShared && former == "" {
		g.warn("if you have made any, %s", ciKeysWarning)
	}
	if former != "" {
		g.announceEnd(ctx, c, former)
	}
	return nil
}

// announceEnd gives a registry the log that no longer names it.
func (g *global) announceEnd(ctx context.Context, c *api.Client, former string) {
	g.ui.note("%s is no longer your keeper, so readers stop downloading from there.", former)
	if err := g.newUpload(c, former).log(ctx, 0); err != nil {
		g.warn("its readers do not know that: %s. Delete %s/dockchain:log, so that they stop relying on it", oneLine(err.Error()), former)
	}
}

// finishRegistry uploads what the command has signed, and reports whether its keeper is a registry. The entries in the
// range of again are uploaded even if they should be there.
func (g *global) finishRegistry(ctx context.Context, c *api.Client, again api.MissingUploadsRequest) (isRegistry bool, _ error) {
	r := &g.signing.registry
	if r.isSkipped || r.namespace+r.named == "" {
		return false, nil
	}
	former := r.named
	err := r.readClaims(ctx, c)
	if err == nil && g.signing.endsClaim() && r.named != former {
		g.announceEnd(ctx, c, former)
		return true, nil
	}
	if err == nil {
		err = g.applyKeeperChoice(ctx, c)
	}
	switch {
	case err == nil && r.namespace == "":
		return false, nil
	case err == nil && !r.isClaimed && former != r.namespace:
		g.warn("%s", r.unclaimedError())
		return false, nil
	case err == nil && !r.isClaimed:
		g.announceEnd(ctx, c, r.namespace)
	case err == nil:
		err = g.uploadSigned(ctx, c, again)
	}
	if err != nil {
		return true, uploadError(cmp.Or(r.namespace, r.named), fmt.Errorf("%w: it is signed, but not kept: %w", errPartial, err))
	}
	return true, nil
}

func (g *global) uploadSigned(ctx context.Context, c *api.Client, again api.MissingUploadsRequest) error {
	upload := g.newUpload(c, g.signing.registry.namespace)
	if g.signing.isUrgent() { // upload the log first, without waiting for pending layers
		if err := upload.log(ctx, 0); err != nil {
			return err
		}
	}
	absent, err := upload.all(ctx, again)
	if err != nil {
		return err
	}
	absent = slices.Compact(absent)
	if len(absent) > 0 {
		g.warn("%s lacks %s that this machine does not have or has blocked, such as %s. To upload one, fetch and publish it again",
			upload.namespace, plural(len(absent), "release"), strings.Join(absent[:min(len(absent), 3)], ", "))
	}
	if g.signing.leavesContent() {
		g.ui.note("%s has the entry. Only this node has its content, so keep it running.", upload.namespace)
	} else {
		g.ui.note("Kept by %s.", upload.namespace)
	}
	return nil
}

// refuseRegistryForCI returns an error if the command's keeper is a registry. It ends one that only the log still names.
func (g *global) refuseRegistryForCI(ctx context.Context, c *api.Client) error {
	s, r := &g.signing, &g.signing.registry
	if err := r.readClaims(ctx, c); err != nil {
		return err
	}
	if r.namespace != "" || (r.named != "" && !s.hasKeeper()) {
		return &nameError{
			fmt.Errorf("your keeper %s is a registry, which cannot make jobs take turns, so two of them would freeze your log",
				cmp.Or(r.namespace, r.named)),
			"let jobs push plain images, and publish those from this machine; or use a node as your keeper",
		}
	}
	if r.named == "" {
		return nil
	}
	if err := g.beforeSigning(ctx, c); err != nil {
		return err
	}
	return g.applyKeeperChoice(ctx, c)
}

// leaveNodeKeeper prepares the change of the setting keeper to a registry. If it names a node now, this machine takes
// the entries that jobs have signed there.
func (g *global) leaveNodeKeeper(ctx context.Context, sources configSources, network string) {
	file, _ := sources.read() // saving reports the error
	values, isList := file.values["keeper"].([]any)
	if !isList {
		values = []any{file.values["keeper"]}
	}
	for _, value := range values {
		setting, _ := value.(string)
		normal, err := keeper.NormalizeSetting(setting)
		of, address := keeper.SplitSetting(normal)
		if err != nil || of != network || !keeper.IsNode(address) {
			continue
		}
		if _, err := g.syncWith(ctx, network, address); err != nil {
			g.warn("this machine may lack entries that were signed at %s: %s", keeper.HostOf(address), oneLine(err.Error()))
		}
		g.warn("%s", ciKeysWarning)
	}
}
