package trustpolicy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
)

// Verification states of an image. An image with several names gets the worst of their states.
const (
	// Unknown means that no trusted author has released or signed the image.
	Unknown = "unknown"
	// Trusted means that the image passed verification, and either meets one of the user's signature rules or is
	// signed by a trusted person.
	Trusted = "trusted"
	// Unread means that the image could not be read.
	Unread = "unread"
	// Refused means that the image was revoked, does not meet a rule, or has a name whose owner is not known to have
	// released it.
	Refused = "refused"
	// Altered means that the content does not match the image's config and manifest, or the release of the same name.
	Altered = "altered"
)

// statesBySeverity lists the states from least to most severe.
var statesBySeverity = []string{Unknown, Trusted, Unread, Refused, Altered}

const reasonUnknown = "no known author has released or signed it"

// finding is the verification result for an image, under one of its names or overall.
type finding struct {
	state  string
	reason string
	owned  bool // the name is an author's, so releases under other names do not count
	api.Verified
}

func (f finding) worse(than finding) bool {
	if f.state == than.state {
		return than.Ref == "" && f.Ref != ""
	}
	return slices.Index(statesBySeverity, f.state) > slices.Index(statesBySeverity, than.state)
}

// alteredFinding returns a finding that rejects an image because its content does not match.
func alteredFinding(name, why string) finding {
	f := finding{state: Altered, reason: why}
	f.Ref = name
	f.Verdict.Reasons = []ledger.Reason{{Rule: ledger.RuleContent, Text: sentence(why)}}
	return f
}

// refusedFinding returns a finding that rejects an image because it is not known to be a release of its name's owner.
func refusedFinding(name, why string) finding {
	f := alteredFinding(name, why)
	f.state = Refused
	return f
}

func sentence(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + strings.TrimSuffix(s[1:], ".") + "."
}

// evaluate checks img against the releases and signatures for each of its names, and returns the worst finding.
func (vf *Verifier) evaluate(ctx context.Context, img Image) (finding, error) {
	name := img.displayName()
	switch {
	case img.Altered != nil:
		return alteredFinding(name, "its bytes do not match its manifest and config: "+img.Altered.Error()), nil
	case img.Unread != nil:
		return finding{state: Unread, reason: img.Unread.Error(), Verified: api.Verified{Ref: name}}, nil
	}
	same := vf.equivalentDigests(ctx, img)
	out := finding{state: Unknown, reason: reasonUnknown}
	owned := false
	for _, name := range vf.namesToCheck(ctx, img) {
		f, err := vf.checkName(ctx, img, name, same)
		if err != nil {
			return f, fmt.Errorf("verifying %s: %w", name, err)
		}
		if f.worse(out) || (f.owned && out.Ref == "") {
			out = f
		}
		owned = owned || f.owned
	}
	if out.state == Unknown && out.Author == "" && !owned {
		f, err := vf.findTrustedRelease(ctx, img, same)
		if err != nil || f.worse(out) {
			out = f
		}
		return out, err
	}
	return out, nil
}

// displayName returns the image's first name, or else its id or digest.
func (img Image) displayName() string {
	switch {
	case len(img.Names) > 0:
		return img.Names[0]
	case img.ID != "":
		return img.ID.String()
	}
	return img.Root.String()
}

func (vf *Verifier) checkName(ctx context.Context, img Image, name string, same []digest.Digest) (finding, error) {
	p, ok := vf.parseLocation(name)
	if claimed, ok := vf.claimOn(ctx, name, p.full); ok {
		return vf.checkClaimedName(ctx, img, claimed, same)
	}
	// Names in an archive may come from another machine. Loading an image under another author's name does not give it
	// that name.
	repo, id, loaded := fetch.Loaded(vf.deps.Store.Storage(), name)
	if loaded && img.ID != "" && (!ok || p.author == "" || p.author == repo.Author || (!p.viaDomain && !p.viaOwnRegistry)) {
		_, p.tag = splitTag(name)
		p.author, p.repo, p.isOrigin, ok = repo.Author, repo.Name, id == img.ID, true
	}
	switch {
	case !ok:
		return finding{state: Unknown, reason: name + " was pushed here, but not published"}, nil
	case p.author == "":
		return vf.checkRegistryName(ctx, img, name, p.full, same)
	}
	f, err := vf.checkAuthorName(ctx, img, name, p, same)
	if err == nil && loaded {
		f = vf.withRulesOfName(ctx, f, img, name, p)
	}
	if err != nil || !img.InFile || f.state != Unknown {
		return f, err
	}
	// The rules for an author's repository also protect the tags that it does not have.
	if ruled, err := vf.checkRegistryName(ctx, img, name, p.target(), same); err != nil || ruled.state == Refused {
		return ruled, err
	}
	return f, nil
}

// withRulesOfName adds the rules for name to f, the finding for an image that was loaded from the repository of p.
func (vf *Verifier) withRulesOfName(ctx context.Context, f finding, img Image, name string, p imageLocation) finding {
	s := fetch.Subject{Author: p.author, Repo: p.repo, Digest: cmp.Or(digest.Digest(f.Digest), img.Root)}
	if f.state == Refused || f.state == Altered || (f.Author == "" && !p.isOrigin) {
		return f
	}
	if why := vf.deps.Approver.checkLocalName(ctx, s, name); !why.OK {
		f.Ref, f.state, f.reason = cmp.Or(f.Ref, name), Refused, why.Text
		addReason(&f.Verified, why)
	}
	return f
}

// checkRegistryName applies the user's signature rules for full, a HOST/REPO:TAG or AUTHOR-ID/REPO, to img. same
// lists the digests that identify img. name is full as Docker displays it.
func (vf *Verifier) checkRegistryName(ctx context.Context, img Image, name, full string, same []digest.Digest) (finding, error) {
	f := finding{state: Unknown, reason: reasonUnknown}
	why, ok, err := vf.deps.Approver.CheckLocal(ctx, full, same)
	if err != nil || !ok {
		return f, err
	}
	f.Ref, _, _ = strings.Cut(name, "@")
	f.Digest, f.Local = img.Root.String(), true
	f.Verdict = ledger.Verdict{Accepted: true, Reasons: []ledger.Reason{{
		Rule: ledger.RuleContent, OK: true, Text: "Its bytes match its config and manifest.",
	}}}
	addReason(&f.Verified, why)
	f.state, f.reason = Trusted, why.Text
	if !why.OK {
		f.state = Refused
	}
	return f, err
}

// checkAuthorName compares img with the release that its Docker name refers to. p is the author, repository and tag
// parsed from name, and same lists the digests that identify img.
func (vf *Verifier) checkAuthorName(ctx context.Context, img Image, name string, p imageLocation, same []digest.Digest) (finding, error) {
	unknown := finding{state: Unknown, reason: fmt.Sprintf("%s is not known to have released it", vf.deps.Catalog.NameOf(p.author))}
	unknown.owned = p.author != vf.deps.Me.ID && !p.isOrigin
	vf.deps.Syncer.Require(ctx, p.author)
	rec, found, err := vf.releaseOf(ctx, p, same)
	if err != nil {
		return unknown, err
	}
	var now []index.Record
	if p.tag != "" && (!found || rec.Tag != p.tag) {
		t, err := vf.deps.Catalog.MovedTarget(p.target() + ":" + p.tag)
		if err != nil {
			return unknown, err
		}
		if now, err = vf.deps.Catalog.LocalRecords(ctx, t); err != nil {
			return unknown, err
		}
	}
	switch {
	case found && len(now) == 0:
		return vf.checkRelease(ctx, rec, same)
	case found:
		return alteredFinding(name, fmt.Sprintf("%s was released as another image: these are the bytes of %s",
			vf.deps.Catalog.RefOf(rec.Author, rec.Repo, p.tag), vf.deps.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag))), nil
	case !p.viaOwnRegistry && !p.viaDomain && !p.isOrigin && (len(now) == 0 || img.isFrom(name)):
		if claimed, ok := vf.claimOn(ctx, name, qualifyName(name)); ok {
			return vf.checkClaimedName(ctx, img, claimed, same)
		}
		f, err := vf.checkRegistryName(ctx, img, name, qualifyName(name), same)
		f.owned = len(now) > 0
		return f, err
	case len(now) == 0 && p.viaDomain && !p.isOrigin:
		return refusedFinding(name, "the owner of its name is not known to have released it"), nil
	case len(now) == 0:
		return unknown, nil
	}
	configs, err := vf.releaseConfigs(ctx, now[0], img.Configs)
	switch {
	case ctx.Err() != nil:
		return unknown, context.Cause(ctx)
	case err != nil:
		unknown.reason = fmt.Sprintf("it could not be compared with %s: %v", vf.deps.Catalog.RefOf(now[0].Author, now[0].Repo, now[0].Tag), err)
		if p.viaDomain && !p.isOrigin {
			return refusedFinding(name, unknown.reason), nil
		}
		return unknown, nil
	case covers(configs, img.Configs):
		return vf.checkRelease(ctx, now[0], append(same, now[0].Digest))
	case p.isOrigin:
		unknown.reason = fmt.Sprintf("it came from %s, but it is no longer known which release it was", vf.deps.Catalog.RefOf(p.author, p.repo, p.tag))
		return unknown, nil
	}
	return alteredFinding(name, fmt.Sprintf("%s was released as other bytes", vf.deps.Catalog.RefOf(now[0].Author, now[0].Repo, now[0].Tag))), nil
}

// isFrom reports whether Docker pulled the image from, or pushed it to, the repository of name.
func (img Image) isFrom(name string) bool {
	repo := name[:strings.LastIndexByte(name, ':')+1]
	return slices.ContainsFunc(img.Origins, func(origin string) bool {
		of, _, _ := strings.Cut(origin, "@")
		return of+":" == repo
	})
}

// releaseOf returns a release in p's repository that has one of the digests in same. It prefers p's tag, then
// unrevoked releases.
func (vf *Verifier) releaseOf(ctx context.Context, p imageLocation, same []digest.Digest) (rec index.Record, found bool, err error) {
	for _, d := range same {
		t, err := vf.deps.Catalog.MovedTarget(p.target() + "@" + d.String())
		if err != nil {
			return rec, false, err
		}
		records, err := vf.deps.Catalog.LocalRecords(ctx, t)
		if err != nil {
			return rec, false, err
		}
		for _, r := range records {
			better := !found || (rec.Tag != p.tag && r.Tag == p.tag) || (rec.Revoked != "" && r.Revoked == "" && (r.Tag == p.tag || rec.Tag != p.tag))
			if better {
				rec, found = r, true
			}
		}
	}
	return rec, found, nil
}

// checkRelease returns the verification result for a local image that matches the release rec. same lists the digests
// that identify the image; a signature on any of them counts.
func (vf *Verifier) checkRelease(ctx context.Context, rec index.Record, same []digest.Digest) (finding, error) {
	why, said, err := vf.deps.Approver.CheckLocal(ctx, string(rec.Author)+"/"+rec.Repo, same)
	if err != nil {
		return finding{}, err
	}
	return vf.releaseFinding(ctx, rec, why, said)
}

// releaseFinding combines the validity of rec with why and said, the results of [Approver.CheckLocal].
func (vf *Verifier) releaseFinding(ctx context.Context, rec index.Record, why ledger.Reason, said bool) (finding, error) {
	f := finding{}
	rec, err := vf.deps.Catalog.ResolvePinned(ctx, rec)
	if err != nil {
		return f, err
	}
	t, err := vf.deps.Catalog.MovedTarget(rec.Ref())
	if err != nil {
		return f, err
	}
	vf.deps.Syncer.StartLookUp(rec.Author)(ctx)
	f.Verified = vf.describe(t, rec)
	f.Local = true
	p, err := vf.prove(ctx, rec)
	if err != nil {
		return f, err
	}
	f.Verdict = vf.deps.Witnesses.Verdict(ctx, &ledger.Claim{Proved: p, Content: &ledger.Content{Digest: rec.Digest}})
	if said {
		addReason(&f.Verified, why)
	}
	name := vf.deps.Catalog.NameOf(rec.Author)
	switch {
	case !f.Verdict.Accepted:
		f.state, f.reason = Refused, failedReasons(f.Verdict)
	case rec.Author == vf.deps.Me.ID:
		f.state, f.reason = Trusted, "you released it"
	case said:
		f.state, f.reason = Trusted, why.Text
	default:
		f.state, f.reason = Unknown, fmt.Sprintf("released by %s, whom you do not trust", name)
	}
	f.Opinions, err = vf.deps.Catalog.OpinionsOf(rec, vf.deps.Approver.People())
	return f, err
}

// failedReasons joins the texts of the failed checks in v.
func failedReasons(v ledger.Verdict) string {
	var all []string
	for _, r := range v.Reasons {
		if !r.OK {
			all = append(all, r.Text)
		}
	}
	return strings.Join(all, " ")
}

// findTrustedRelease looks for a release with one of the digests in same, under any name, by the user or a trusted
// person. An untrusted author's release does not make the image trusted, nor does that author's revocation make it
// refused.
func (vf *Verifier) findTrustedRelease(ctx context.Context, img Image, same []digest.Digest) (finding, error) {
	out := finding{state: Unknown, reason: reasonUnknown}
	releases, err := vf.releasesMeantBy(ctx, img, same)
	if err != nil {
		return out, err
	}
	for _, rec := range releases {
		if !vf.deps.Approver.Trusts(rec.Author) {
			continue
		}
		f, err := vf.checkRelease(ctx, rec, same)
		if err != nil || f.state == Trusted {
			return f, err
		}
		if f.worse(out) {
			out = f
		}
	}
	i := slices.IndexFunc(releases, func(r index.Record) bool { return r.Revoked == "" })
	if out.Ref != "" || i < 0 {
		return out, nil
	}
	rec := releases[i]
	f, err := vf.checkRelease(ctx, rec, same)
	if f.state == Refused && !isRefusedByRule(f.Verdict) {
		return out, err
	}
	return f, err
}

// releasesMeantBy returns the releases of the digests in same, best first. If an author signed one of img's names for
// them, as after an export, only that release of hers counts. Of several such names, a revoked one does.
func (vf *Verifier) releasesMeantBy(ctx context.Context, img Image, same []digest.Digest) ([]index.Record, error) {
	var all []index.Record
	for _, d := range same {
		records, err := vf.deps.Catalog.LocalRecords(ctx, authorlog.Target{Ref: image.Ref{Digest: d}})
		if err != nil {
			return nil, err
		}
		all = append(all, records...)
	}
	named, seen := map[ledger.AuthorID]uint64{}, map[string]bool{}
	for _, r := range all {
		isSame := func(name string) bool { return qualifyName(name) == qualifyName(r.Repo+":"+r.Tag) }
		if seen[r.Ref()] || !slices.ContainsFunc(img.Names, isSame) {
			continue
		}
		seen[r.Ref()] = true
		meant, err := vf.deps.Catalog.ResolvePinned(ctx, r)
		if err != nil {
			return nil, err
		}
		if named[r.Author] == 0 || meant.Revoked != "" {
			named[r.Author] = meant.Index
		}
	}
	return slices.DeleteFunc(all, func(r index.Record) bool { return cmp.Or(named[r.Author], r.Index) != r.Index }), nil
}

func isRefusedByRule(v ledger.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r ledger.Reason) bool { return r.Rule == RuleTrusted && !r.OK })
}
