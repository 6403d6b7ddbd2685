package registry

import (
	"errors"
	"net/http"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/views"
)

// deleteManifest deletes a tag, or a manifest with all its tags. A release by this node's author stays in the ledger,
// but this registry no longer serves it. A gateway refuses that.
func (r *Registry) deleteManifest(x *requestState) error {
	ref, err := parseReference(x.last)
	if err != nil {
		return err
	}
	_, _, err = r.findManifest(x, ref)
	isOwnRevoked := x.repo.owner == ownMine && errors.Is(err, api.ErrRejected) // it may still take space
	if err != nil && !isOwnRevoked {
		return err
	}
	if err := r.refuseDeletion(x, ref); err != nil {
		return err
	}
	mine := x.repo.owner == ownMine
	e := event{action: views.ActionDelete, tag: ref.tag, digest: ref.digest}
	var ok bool
	if ref.tag != "" {
		ok, err = r.repositories.untag(x.repo.name, ref.tag, mine)
	} else if err = r.untagReleases(x, ref.digest); err == nil {
		ok, err = r.repositories.remove(x.repo.name, ref.digest, mine)
	}
	if err != nil {
		return err
	}
	if !ok && !mine { // a concurrent request deleted it
		return noManifest(ref.String())
	}
	r.observe(x, e)
	writeAccepted(x)
	return nil
}

// untagReleases hides the tags under which this node's author released image d. Clients that delete by digest, as
// skopeo does, expect the tags to disappear too.
func (r *Registry) untagReleases(x *requestState, d digest.Digest) error {
	if x.repo.owner != ownMine {
		return nil
	}
	tags, err := r.Lists.TagsOf(x.req.Context(), x.repo.name, d)
	for _, tag := range tags {
		if err != nil {
			break
		}
		var pushed tagRecord // another image may have been pushed there since
		known := false
		err = r.repositories.bucket.View(func(tx kv.Txn) (err error) {
			known, err = load(tx, tagKey(x.repo.name, tag), &pushed)
			return err
		})
		if err == nil && (!known || pushed.Digest == d) {
			_, err = r.repositories.untag(x.repo.name, tag, true)
		}
	}
	return err
}

// Released tells the registry that this node's author has published image d as name (REPO:TAG). It removes any
// deletion markers for that tag and image, which would otherwise keep the registry from serving them.
func (r *Registry) Released(name string, d digest.Digest) error {
	name, tag, ok := strings.Cut(name, ":")
	if !ok {
		return nil
	}
	name = ownPrefix + name
	return r.repositories.writes.update(func(tx kv.Txn) error {
		return errors.Join(tx.Delete(tombstoneKey(name, tombstoneTag, tag)), tx.Delete(tombstoneKey(name, tombstoneManifest, d.String())))
	})
}

// deleteBlob unlinks a blob from one repository. Other repositories are not affected.
func (r *Registry) deleteBlob(x *requestState) error {
	d, err := parseDigest(x.last)
	if err != nil {
		return err
	}
	if _, close, err := r.findBlob(x, d); err != nil {
		return err
	} else if err := close(); err != nil {
		return err
	}
	if err := r.refuseDeletion(x, reference{digest: d}); err != nil {
		return err
	}
	mine := x.repo.owner == ownMine
	ok, err := r.repositories.unlink(x.repo.name, d, mine)
	if err != nil {
		return err
	}
	if !ok && !mine {
		return noBlob(d.String())
	}
	setDigest(x.w.Header(), d)
	r.observe(x, event{action: views.ActionDelete, digest: d})
	writeAccepted(x)
	return nil
}

func writeAccepted(x *requestState) {
	x.w.Header().Set("Content-Length", "0")
	x.w.WriteHeader(http.StatusAccepted)
}
