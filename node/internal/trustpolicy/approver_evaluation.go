package trustpolicy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/people"
	"github.com/dockchains/dockchain/node/upstream"
)

// Use is an image that somebody wants to use.
type Use struct {
	// Repositories are the names that lead to it, by their one names: its author's, and
	// those of the authors before. A rule for any of them counts.
	Repositories []string
	Digest       digest.Digest
	Inside       []digest.Digest // indexes that have it in them: who signed them, signed it
	Publisher    ledger.AuthorID // who released it under such a name; "": nobody
	Outside      string          // HOST/REPO as it was asked for in another registry
	// Domains are DOMAIN/REPO for the domains that name its author. A rule may have been written for one before it did.
	Domains []string

	role string // that signatures must have, while they are read for a rule
}

// repositories finds what a target is called by its one names. own: it is this user's, and
// not asked about.
func (ap *Approver) repositories(target string) (u Use, own bool, err error) {
	if ap.deps.ThirdParty != nil && ap.deps.IsThirdParty(target) {
		ref, err := upstream.ParseRef(target)
		if err != nil {
			return u, false, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
		}
		return Use{Repositories: []string{ref.Repository()}, Outside: ref.Name()}, false, nil
	}
	t, err := ap.deps.Catalog.ParseTarget(target)
	if err != nil || t.Magnet != nil {
		return u, false, err
	}
	first := string(t.Author) + "/" + t.Ref.Repo
	if t, err = ap.deps.Catalog.FollowMoves(t); err != nil {
		return u, false, err
	}
	u.Repositories = []string{string(t.Author) + "/" + t.Ref.Repo}
	if u.Repositories[0] != first {
		u.Repositories = append(u.Repositories, first)
	}
	u.Domains = ap.domainNames(u.Repositories)
	return u, t.Author == ap.deps.Me.ID, nil
}

func (ap *Approver) domainNames(repositories []string) (all []string) {
	for _, r := range repositories {
		author, repo, _ := strings.Cut(r, "/")
		for _, n := range ap.deps.Catalog.Claims().NamesOf(ledger.AuthorID(author)) {
			if !n.Registry && !strings.Contains(n.Name, "/") {
				all = append(all, n.Name+"/"+repo)
			}
		}
	}
	return all
}

// matchingRules are those for the names of an image, each once.
func matchingRules(t *people.Trust, u Use) (all []people.Rule) {
	for i, name := range slices.Concat(u.Repositories, u.Domains) {
		for _, r := range t.RulesFor(name) {
			holds := i < len(u.Repositories) || r.Images != "*" // an exception for the author holds
			if holds && !slices.ContainsFunc(all, r.IsSame) {
				all = append(all, r)
			}
		}
	}
	return all
}

// Evaluate says whether the user's rules let an image be used. ok is false where there is
// nothing to say: no rule, and nobody who is trusted signed it.
func (ap *Approver) Evaluate(ctx context.Context, u Use) (reason ledger.Reason, ok bool) {
	trust, changes, broken := ap.file.read()
	if trust == nil {
		return ledger.Reason{Rule: RuleTrusted, Text: fmt.Sprintf("Cannot tell whose signatures it needs: %v.", broken)}, true
	}
	asked := matchingRules(trust, u)
	if len(asked) == 0 {
		return ap.reasonWithoutRule(ctx, trust, u)
	}
	reason = ledger.Reason{Rule: RuleTrusted, OK: true}
	for _, r := range asked {
		a := ap.evaluateRule(ctx, trust, changes, r, u)
		if reason.Text != "" {
			reason.Text += " "
		}
		reason.Text += a.Text()
		reason.OK = reason.OK && a.Enough()
	}
	return reason, true
}

// reasonWithoutRule tells who signed an image of which no rule asks anything.
func (ap *Approver) reasonWithoutRule(ctx context.Context, trust *people.Trust, u Use) (reason ledger.Reason, ok bool) {
	a := ap.knownSigners(ctx, trust, u)
	return ledger.Reason{Rule: RuleTrusted, OK: true, Text: a.Text()}, a.Got > 0
}

// Refusal is the verdict that a reason alone makes.
func Refusal(ref string, reason ledger.Reason) error {
	return &errdefs.RejectedError{Ref: ref, Verdict: ledger.Verdict{Reasons: []ledger.Reason{reason}}}
}

// resolvePublisher notes who released an image under one of its names, or an index that has it.
func (ap *Approver) resolvePublisher(ctx context.Context, u *Use) error {
	for _, d := range u.digests() {
		places, err := ap.deps.Store.ReleasesOfDigest(d)
		if err != nil {
			return err
		}
		for _, at := range places {
			rec, err := ap.deps.Catalog.RecordAt(ctx, at)
			if err == nil && slices.Contains(u.Repositories, string(at.Author)+"/"+rec.Repo) {
				u.Publisher = at.Author
				return nil
			}
		}
	}
	return nil
}

func (u Use) digests() []digest.Digest { return append([]digest.Digest{u.Digest}, u.Inside...) }

// isAttachment tells a signature, an SBOM or a list of them from an image: clients must have it
// to find out who signed, and there is nothing in it to run.
func (ap *Approver) isAttachment(root image.Descriptor, tag string) bool {
	b, err := ap.deps.Seeder.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return false
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil || doc.Subject == nil && !image.IsBesideTag(tag) {
		return false
	}
	return !slices.ContainsFunc(doc.Layers, func(l image.Descriptor) bool { return image.IsLayer(l.MediaType) })
}
