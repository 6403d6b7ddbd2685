package authorlog

import (
	"context"
	"errors"
	"sync"

	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// ExplainPolicy parses a witness policy. With req.Ask it also asks each witness to cosign this node's newest
// checkpoint, and stores the cosignatures of witnesses in this node's own policy.
func (witnesses *Witnesses) ExplainPolicy(ctx context.Context, req api.PolicyRequest) (api.PolicyStatus, error) {
	p := witnesses.deps.Validator.Rule.Policy
	if req.Text != "" {
		var err error
		if p, err = policy.Parse([]byte(req.Text)); err != nil {
			return api.PolicyStatus{}, err
		}
	}
	if p == nil {
		return api.PolicyStatus{}, api.ErrNoPolicy
	}
	out := api.PolicyStatus{Witnesses: []api.PolicyWitness{}, Groups: []api.PolicyGroup{}, Logs: []string{}, Quorum: p.Quorum}
	for _, w := range p.Witnesses {
		out.Witnesses = append(out.Witnesses, api.PolicyWitness{Name: w.Name, Key: w.Key.String(), URL: w.URL})
	}
	for _, g := range p.Groups {
		out.Groups = append(out.Groups, api.PolicyGroup{Name: g.Name, Threshold: g.Threshold, Members: g.Members})
	}
	for _, l := range p.Logs {
		out.Logs = append(out.Logs, l.Key.String())
	}
	if !req.Ask {
		return out, nil
	}
	if !witnesses.deps.Net.IsOnline() {
		return api.PolicyStatus{}, api.ErrOffline
	}
	return out, witnesses.probeAll(ctx, p, out.Witnesses)
}

// probeAll asks each witness in p to cosign this node's head, and records the outcomes in answers.
func (witnesses *Witnesses) probeAll(ctx context.Context, p *policy.Policy, answers []api.PolicyWitness) error {
	head, err := witnesses.deps.Ledger.Head(witnesses.deps.Me.ID)
	if err != nil {
		return err
	}
	asking, cancel := context.WithTimeout(ctx, cosignTimeout)
	defer cancel()
	slots := make(chan struct{}, peers.MaxParallelQueries)
	var wg sync.WaitGroup
	for i, w := range p.Witnesses {
		if w.URL == "" {
			continue
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			answers[i].Answer, answers[i].Why = witnesses.probe(asking, w, head.Checkpoint)
		})
	}
	wg.Wait()
	return ctx.Err()
}

func (witnesses *Witnesses) probe(ctx context.Context, w policy.Witness, checkpoint []byte) (answer, why string) {
	t, err := transportTo(w.URL, witnesses.deps.Net, witnesses.deps.Sockets)
	if err != nil {
		return api.AnswerNone, err.Error()
	}
	n, err := witness.Collect(ctx, checkpoint, witnesses.proveGrowth(witnesses.deps.Me.ID), []*witness.Client{witness.NewClient(w.Key, t)}, nil)
	switch {
	case err == nil:
		witnesses.deps.Validator.AdoptCosignatures(ctx, witnesses.deps.Me.ID, n.Encode())
		return api.AnswerCosigned, ""
	case isRefusal(err):
		return api.AnswerRefused, err.Error()
	default:
		return api.AnswerNone, err.Error()
	}
}

// isRefusal reports whether err means that a witness responded but declined to cosign.
func isRefusal(err error) bool {
	for _, refusal := range []error{
		witness.ErrAhead, witness.ErrFork, witness.ErrInconsistent, witness.ErrUnknownLog, witness.ErrUntrusted,
	} {
		if errors.Is(err, refusal) {
			return true
		}
	}
	return false
}
