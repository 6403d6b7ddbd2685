package trustpolicy

import (
	"context"
	"fmt"
	"path"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/upstream"
)

// checkLocalName applies the rules for name, which the image s has in Docker or in a file, and which may be empty. A
// known author's app:1 is hers, not Docker Hub's, so her names count only if they spell out a host.
func (ap *Approver) checkLocalName(ctx context.Context, s fetch.Subject, name string) ledger.Reason {
	allowed := ledger.Reason{Rule: RuleTrusted, OK: true}
	_, _, hasHost := typed.CutHost(name)
	if isKnown, _ := ap.deps.Catalog.Trusts(s.Author); name == "" || (isKnown && !hasHost) {
		return allowed
	}
	u, repository := useOf(s), ap.repositoryOf(name)
	trust, changes, _ := ap.file.read()
	if trust == nil || repository == "" || repository == u.Repositories[0] {
		return allowed // the check of the image's own name decides
	}
	u.Repositories = append(u.Repositories, repository)
	for _, r := range matchingRules(trust, Use{Domains: append(ap.domainNames([]string{repository}), repository)}) {
		if a := ap.evaluateRule(ctx, trust, changes, r, u); !a.Enough() {
			text := fmt.Sprintf("Under the name %s, your rule for %s applies. %s "+
				"To keep the image, give it another name, as with --load-as.", name, r.Images, a.Text())
			return ledger.Reason{Rule: RuleTrusted, Text: text}
		}
	}
	return allowed
}

// repositoryOf returns the AUTHOR-ID/REPO or HOST/REPO that a name in Docker stands for, or "" if it is invalid.
func (ap *Approver) repositoryOf(name string) string {
	if t, err := ap.deps.Catalog.ParseTarget(name); err == nil {
		return authorlog.RepoName(t)
	}
	ref, err := upstream.ParseRef(qualifyName(ap.deps.Catalog.Normalize(name)))
	if err != nil {
		return ""
	}
	return ref.Repository()
}

func useOf(s fetch.Subject) Use {
	u := Use{Repositories: []string{path.Join(string(s.Author), s.Repo)}, Digest: s.Digest, Publisher: s.Author}
	if s.Author == "" {
		u.Outside = s.Repo
	}
	if s.Index != "" {
		u.Inside = []digest.Digest{s.Index}
	}
	return u
}
