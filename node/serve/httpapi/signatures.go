package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

func (s *server) attachProof(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, req api.AttachRequestBody) (out api.AttachedProof, err error) {
		p, err := s.backend.Logs.ProveSignatures(ctx, req.Ref)
		if err != nil {
			return out, err
		}
		subject, err := authorlog.ProvedImage(p)
		if err != nil {
			return out, err
		}
		name, _, _ := strings.Cut(p.Ref, ":")
		d, err := s.ViaKeeper.AttachProof(ctx, name, subject, []byte(p.Proof), wayOf(r))
		return api.AttachedProof{Ref: p.Ref, Subject: subject.Digest.String(), Digest: d.String(), Size: len(p.Proof)}, err
	})
}
