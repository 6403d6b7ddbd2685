package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) endorse(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Node.Endorse)
}

func (s *server) attest(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Node.Attest)
}

func (s *server) vouch(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Signer.Vouch)
}

func (s *server) transfer(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Signer.Transfer)
}

func (s *server) proposeKeys(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Signer.ProposeKeys)
}

func (s *server) appendProposal(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, func(ctx context.Context, req api.AppendRequestBody) (api.Said, error) {
		return s.ViaKeeper.AppendProposal(ctx, req.Proposal, wayOf(r))
	})
}

func (s *server) accept(w http.ResponseWriter, r *http.Request) {
	handleJSON(w, r, s.backend.Signer.AcceptRepository)
}
