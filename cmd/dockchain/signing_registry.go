package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/revision"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
)

// This file has the steps that precede signing if the keeper is a registry. The node imports the registry's log, and the
// command uploads the content of entries that are new there. A publish then uploads its own (cmd_publish_stage.go), the
// node signs as it does without a keeper, and the command uploads the log (signing_kept.go).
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

	claimed     string // the name that the command claims, if it does
	isRestoring bool   // the command is a claim that has uploaded all that namespace lacked
	refusal     error  // why the upload of an earlier release has failed
}

// isUsed reports whether the command's keeper is a registry.
func (r registryKeeper) isUsed() bool { return !r.isSkipped && r.namespace != "" }

// isMoving reports whether the command changes from one registry to another.
func (r registryKeeper) isMoving() bool { return r.isUsed() && r.named != "" && r.named != r.namespace }

// isChanging reports whether the log needs an entry to name the command's registry, or to end the one that it names.
func (r registryKeeper) isChanging() bool {
	return !r.isSkipped && r.named != r.namespace && (r.namespace == "" || r.isClaimed)
}

// isUrgent reports whether the command must sign although the registry fails.
func (s signing) isUrgent() bool {
	return s.cmd.revokes || s.cmd.changesKeys || s.endsClaim()
}

func (s signing) endsClaim() bool { return s.cmd.claimsName && s.has("end") }

// prepareRegistry imports the entries that only a registry has. Unless the command is urgent, it also uploads what is new
// there, and fails if the registry does.
func (g *global) prepareRegistry(ctx context.Context, c *api.Client) error {
	s, r := &g.signing, &g.signing.registry
	if r.isSkipped {
		return nil
	}
	answers, err := g.readRegistries(ctx, c)
	if err != nil {
		return err
	}
	if err := answers[r.named].err; err != nil && r.named != r.namespace && !s.isUrgent() {
		return unsignedError(r.formerError(fmt.Errorf("your former keeper may have newer entries: %v", err), ""))
	}
	if r.isMoving() && s.isUrgent() { // a move may take long, and readers ask the registry that the log names
		r.namespace, r.isClaimed = r.named, true
	}
	if r.namespace == "" {
		return nil
	}
	missing, err := answers[r.namespace].missing, answers[r.namespace].err
	r.isShared = missing.Shared
	switch {
	case errors.Is(err, api.ErrBadRequest):
		return &nameError{err, "name another keeper with dockchain config set keeper, or add --keeper none"}
	case s.isUrgent(), s.cmd.claimsName && !r.isClaimed:
		return nil
	case !r.isClaimed:
		if author, _ := c.Author(ctx, "me"); author.Frozen != "" { // the freeze may have voided her claim
			return fmt.Errorf("%w: %s", api.ErrOwnFrozen, author.Frozen)
		}
		return r.unclaimedError()
	case err != nil:
		return unreadError(r.namespace, err)
	case r.named != r.namespace:
		if err := checkSoleKey(ctx, c); err != nil {
			return err
		}
	}
	if err := g.catchUp(ctx, c); err != nil {
		return unsignedError(err)
	}
	if missing.Current || r.named != r.namespace {
		return nil
	}
	if err := g.newUpload(c, r.namespace).log(ctx); err != nil {
		return uploadError(r.namespace, unsignedError(fmt.Errorf("an earlier upload could not be completed: %w", err)))
	}
	g.ui.note("Updated %s, which was behind.", r.namespace)
	return nil
}

// catchUp uploads the content that is new to the command's registry, and for a claim of that registry all that it lacks.
// A refused release blocks nothing but a move, after which readers could not get it from the former keeper either.
func (g *global) catchUp(ctx context.Context, c *api.Client) error {
	r := &g.signing.registry
	req, u := api.MissingUploadsRequest{Only: api.OnlyNew}, g.newUpload(c, r.namespace)
	switch {
	case r.isMoving():
		req.Former, u = r.named, g.newUpload(c, r.namespace, registrykeeper.Repository(r.named))
	case r.claimed == r.namespace:
		req.Only, r.isRestoring = "", true
	}
	list, err := u.list(ctx, req)
	if errors.Is(err, api.ErrUnproven) {
		return &nameError{err, "if the namespace is yours, run dockchain author claim " + r.namespace}
	}
	if err == nil {
		r.refusal, err = u.content(ctx, req, list)
	}
	if failure := cmp.Or(err, r.refusal); failure != nil && r.isMoving() {
		cause := fmt.Errorf("your releases could not be copied from %s to %s: %w", r.named, r.namespace, failure)
		return r.formerError(cause, loginHint(r.namespace, failure)+"if a registry keeps refusing one release, revoke that, and ")
	}
	if err != nil {
		return &nameError{
			fmt.Errorf("%s could not be brought up to date: %w", r.namespace, err),
			loginHint(r.namespace, err) + "repeat the command",
		}
	}
	return nil
}

// formerError returns the error of a command that cannot leave the registry that the log names. remedy begins the hint.
func (r *registryKeeper) formerError(cause error, remedy string) error {
	return &nameError{
		cause,
		remedy + "try again later. If " + r.named + " is gone for good, run dockchain author claim " + r.named +
			" --end on the machine that has signed last. Your old links then need a peer",
	}
}

// A registryAnswer is the result of reading the log in a registry.
type registryAnswer struct {
	missing api.MissingUploads
	err     error
}

// readRegistries has the node import the logs of the command's registry, and of the one that the log names. An import
// may name a further one, to which another machine has moved.
func (g *global) readRegistries(ctx context.Context, c *api.Client) (map[string]registryAnswer, error) {
	s, r, answers := &g.signing, &g.signing.registry, map[string]registryAnswer{}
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
		if r.named+r.namespace != "" && len(answers) == 0 {
			if err := requireRevision(ctx, c, revision.KeeperComparison); err != nil {
				return nil, err
			}
		}
		switch {
		case isUnread(r.named):
			answers[r.named] = g.readRegistry(ctx, c, r.named)
		case isUnread(r.namespace):
			answers[r.namespace] = g.readRegistry(ctx, c, r.namespace)
		default:
			return answers, nil
		}
	}
}

func (g *global) readRegistry(ctx context.Context, c *api.Client, namespace string) registryAnswer {
	if g.signing.isUrgent() {
		limited, cancel := context.WithTimeout(ctx, keyChangePatience)
		defer cancel()
		ctx = limited
	}
	missing, err := g.newUpload(c, namespace).list(ctx, api.MissingUploadsRequest{Only: api.OnlyLog})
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
	repository := registrykeeper.Repository(namespace)
	hint := "try again later. If you have deleted " + repository + ", run dockchain author claim " + namespace
	if strings.Contains(err.Error(), api.ErrMalformed.Error()) { // the API has no code for it
		hint = "delete the tag log of " + repository + ", and try again on the machine that has signed last"
	}
	return &nameError{unsignedError(fmt.Errorf("your keeper may have newer entries: %v", err)), hint}
}

func unsignedError(cause error) error { return fmt.Errorf("nothing was signed, because %w", cause) }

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
	return g.chooseRegistry(ctx, c)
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
