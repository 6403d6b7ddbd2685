package registry

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// A revocation also ends the pushed copy of a release, in the repository that released it. A later push overrides that,
// unless the digest itself is revoked. No clock can order a push and a revocation, which may be signed on another
// machine. So the records of a push name the revocations that the node knew then, and any other one ends the push.

// overridden identifies the revocations that a push has overridden. It is the digest of their reasons, or "".
type overridden string

func overriding(reasons string) overridden {
	if reasons == "" {
		return ""
	}
	return overridden(digest.FromString(reasons))
}

// overrides holds what a push overrides for its manifest, and for each of its tags.
type overrides struct {
	manifest overridden
	tags     map[string]overridden
}

// revocationOf returns why the manifest m, which was pushed to the repository name and found as tag, is no longer
// served, or "". tag may be "".
func (r *Registry) revocationOf(ctx context.Context, name, tag string, m manifestInfo) (string, error) {
	if tag != "" {
		why, err := r.Releases.TagRevocation(ctx, name, tag, m.digest)
		if err != nil || (why != "" && overriding(why) != m.tagOverrides) {
			return why, err
		}
	}
	why, err := r.Releases.Revocation(ctx, name, m.digest)
	if overriding(why) == m.Overrides {
		return "", err
	}
	return why, err
}

// findInPlaceOfRevoked answers a request for a pushed manifest that a revocation has ended, for the reason why. A tag
// may have been released again since, with another image.
func (r *Registry) findInPlaceOfRevoked(x *requestState, ref reference, why string) (manifestInfo, error) {
	if ref.tag != "" {
		m, err := r.pull(x, ref)
		if e := toRegistryError(err); e == nil || e.Code != "MANIFEST_UNKNOWN" {
			return m, err
		}
	}
	return manifestInfo{}, fmt.Errorf("%w: this image's release in %s is no longer valid: %s",
		api.ErrRejected, x.repo.requested, clip(why))
}

// overridesOf returns the revocations that p overrides.
func (r *Registry) overridesOf(ctx context.Context, p push) (overrides, error) {
	why, err := r.Releases.Revocation(ctx, p.name, p.digest)
	if err != nil {
		return overrides{}, err
	}
	o := overrides{manifest: overriding(why), tags: map[string]overridden{}}
	for _, tag := range p.tags {
		why, err := r.Releases.TagRevocation(ctx, p.name, tag, p.digest)
		if err != nil {
			return overrides{}, err
		}
		o.tags[tag] = overriding(why)
	}
	return o, nil
}

// refuseRevoked returns an error if p repeats a revoked release that it cannot override, in its own format or converted.
// That is a revoked digest, or a revoked tag where p would be queued.
func (r *Registry) refuseRevoked(x *requestState, p push) error {
	ctx := x.req.Context()
	publishes, err := r.publishesOnPush(x.repo)
	if err != nil {
		return err
	}
	originals, err := r.Releases.ConvertedFrom(ctx, p.name, p.document)
	if err != nil {
		return err
	}
	for _, d := range append(originals, p.digest) {
		if r.Releases.IsDigestRevoked(d) {
			why, err := r.Releases.Revocation(ctx, p.name, d)
			if why != "" || err != nil {
				return cmp.Or(err, denied("the digest %s is revoked: %s", d, clip(why)))
			}
		}
		if !publishes || p.awaited {
			continue
		}
		for _, tag := range p.tags {
			why, err := r.Releases.TagRevocation(ctx, p.name, tag, d)
			if why != "" || err != nil {
				return cmp.Or(err, denied("%s; to release this image again, run: dockchain publish blobs:%s --as %s:%s",
					clip(why), d, p.name, tag))
			}
		}
	}
	return nil
}

func denied(format string, args ...any) error {
	return newError(http.StatusForbidden, "DENIED", fmt.Sprintf(format, args...))
}

// withoutRevoked returns the list of the pushed tags of the repository name that no revocation has ended.
func (r *Registry) withoutRevoked(ctx context.Context, name string, pushed sortedLister) sortedLister {
	return func(after string, limit int) (served []string, _ error) {
		for len(served) < limit {
			want := limit - len(served)
			tags, err := pushed(after, want)
			if err != nil {
				return nil, err
			}
			served = append(served, slices.DeleteFunc(slices.Clone(tags), func(tag string) bool {
				m, _, _, _ := r.repositories.manifest(name, reference{tag: tag}) // a pull reports errors
				why, _ := r.revocationOf(ctx, name, tag, m)
				return why != ""
			})...)
			if len(tags) < want {
				break
			}
			after = tags[want-1]
		}
		return served, nil
	}
}
