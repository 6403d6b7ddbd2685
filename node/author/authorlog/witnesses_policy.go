package authorlog

import (
	"context"
	"errors"
	"sync"

	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// PolicyRequest asks to explain a policy of witnesses.
type PolicyRequest struct {
	Text string `json:"text,omitempty"` // text of the witness policy; empty means this node's own
	Ask  bool   `json:"ask,omitempty"`  // also test whether the witnesses cosign
}

// PolicyStatus is a parsed witness policy.
type PolicyStatus struct {
	Witnesses []PolicyWitness `json:"witnesses"`
	Groups    []PolicyGroup   `json:"groups"`
	Logs      []string        `json:"logs"`   // C2SP vkeys of the covered logs; empty for all logs
	Quorum    string          `json:"quorum"` // the witness or group that must cosign, or "none"
}

// PolicyWitness is a witness of a policy.
type PolicyWitness struct {
	Name   string `json:"name"`
	Key    string `json:"key"` // the witness's public key, as a C2SP verifier key
	URL    string `json:"url,omitempty"`
	Answer string `json:"answer,omitempty"` // cosigned, refused or none; absent if not asked
	Why    string `json:"why,omitempty"`    // why the witness did not cosign
}

// PolicyGroup is a group of witnesses, of which Threshold members must have seen a log.
type PolicyGroup struct {
	Name      string   `json:"name"`
	Threshold int      `json:"threshold"`
	Members   []string `json:"members"`
}

// Values of PolicyWitness.Answer: the outcome of a request to cosign this node's log.
const (
	AnswerCosigned = "cosigned"
	AnswerRefused  = "refused" // the witness responded, but declined to cosign
	AnswerNone     = "none"
)

// ExplainPolicy parses a witness policy. With req.Ask it also asks each witness to cosign this node's newest
// checkpoint, and stores the cosignatures of witnesses in this node's own policy.
func (witnesses *Witnesses) ExplainPolicy(ctx context.Context, req PolicyRequest) (PolicyStatus, error) {
	p := witnesses.deps.Validator.Rule.Policy
	if req.Text != "" {
		var err error
		if p, err = policy.Parse([]byte(req.Text)); err != nil {
			return PolicyStatus{}, err
		}
	}
	if p == nil {
		return PolicyStatus{}, errdefs.ErrNoPolicy
	}
	out := PolicyStatus{Witnesses: []PolicyWitness{}, Groups: []PolicyGroup{}, Logs: []string{}, Quorum: p.Quorum}
	for _, w := range p.Witnesses {
		out.Witnesses = append(out.Witnesses, PolicyWitness{Name: w.Name, Key: w.Key.String(), URL: w.URL})
	}
	for _, g := range p.Groups {
		out.Groups = append(out.Groups, PolicyGroup{g.Name, g.Threshold, g.Members})
	}
	for _, l := range p.Logs {
		out.Logs = append(out.Logs, l.Key.String())
	}
	if !req.Ask {
		return out, nil
	}
	if witnesses.deps.Net == nil {
		return PolicyStatus{}, errdefs.ErrOffline
	}
	return out, witnesses.probeAll(ctx, p, out.Witnesses)
}

// probeAll asks each witness in p to cosign this node's head, and records the outcomes in answers.
func (witnesses *Witnesses) probeAll(ctx context.Context, p *policy.Policy, answers []PolicyWitness) error {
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
		return AnswerNone, err.Error()
	}
	n, err := witness.Collect(ctx, checkpoint, witnesses.proveGrowth(witnesses.deps.Me.ID), []*witness.Client{witness.NewClient(w.Key, t)}, nil)
	switch {
	case err == nil:
		witnesses.deps.Validator.AdoptCosignatures(ctx, witnesses.deps.Me.ID, n.Encode())
		return AnswerCosigned, ""
	case isRefusal(err):
		return AnswerRefused, err.Error()
	default:
		return AnswerNone, err.Error()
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
