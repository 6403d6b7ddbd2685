package api

import (
	"context"
	"time"
)

// Sighted shows which witnesses of this node's policy have cosigned a release or an author's log.
//
// See [Client.Sighting].
type Sighted struct {
	Author    string            `json:"author"`
	Entry     *uint64           `json:"entry,omitempty"` // the release's log index; absent for a whole log
	LogSize   uint64            `json:"log_size"`        // number of entries on this node
	Size      uint64            `json:"size"`            // number of cosigned entries
	Time      *time.Time        `json:"time,omitempty"`  // median time of the cosignatures
	Policy    bool              `json:"policy"`          // this node has a witness policy
	Required  bool              `json:"required"`        // content without these cosignatures is refused
	Asked     int               `json:"asked"`           // number of the quorum's witnesses that have cosigned
	Of        int               `json:"of"`              // number of witnesses in the quorum
	Unknown   int               `json:"unknown"`         // cosignatures by other witnesses, which do not count
	Quorum    bool              `json:"quorum"`          // there are enough recent cosignatures
	Why       string            `json:"why"`             // why the cosignatures suffice or not, in one sentence
	Witnesses []SightingWitness `json:"witnesses"`       // all witnesses of the policy, in its order
}

// SightingWitness is the cosigning status of one witness of the policy.
type SightingWitness struct {
	Name string     `json:"name"`           // the witness's name in the policy
	Key  string     `json:"key"`            // the witness's public key, as a C2SP verifier key
	Time *time.Time `json:"time,omitempty"` // time of the cosignature, if there is one
}

// PolicyRequest asks to explain a policy of witnesses.
//
// See [Client.ExplainPolicy]. Set Text to the policy, or leave it empty for the node's own. Set Ask to also test
// whether the witnesses cosign.
type PolicyRequest struct {
	Text string `json:"text,omitempty"` // text of the witness policy; empty means this node's own
	Ask  bool   `json:"ask,omitempty"`  // also test whether the witnesses cosign
}

// PolicyStatus is a parsed witness policy.
//
// See [Client.ExplainPolicy].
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

// CosignedRequest selects a page of the logs that this node has cosigned.
//
// See [Client.WitnessStatus]. The zero value selects the first page. Set After and Limit for further pages.
type CosignedRequest struct {
	After string `query:"after=ORIGIN"` // list logs whose name sorts after this one; "" for the first page
	Limit int    `query:"limit=100"`    // maximum number of logs to list; default 100, at most 1,000
}

// WitnessStatus describes this node's role as a witness, and its own witness policy.
//
// See [Client.WitnessStatus].
type WitnessStatus struct {
	Key      string     `json:"key"`              // this node's public witness key, as a C2SP verifier key for policies
	Address  string     `json:"address"`          // URL to use in a policy; empty when offline
	Policy   string     `json:"policy,omitempty"` // this node's own policy
	Cosigned []Cosigned `json:"cosigned"`         // the logs that this node has cosigned, sorted by origin
}

// Cosigned is the newest checkpoint of a log that this node cosigned.
type Cosigned struct {
	Origin string    `json:"origin"`
	Author string    `json:"author,omitempty"` // your name for the author of the log
	Size   uint64    `json:"size"`
	Root   string    `json:"root"` // the log's Merkle root hash, in base64
	Time   time.Time `json:"time"`
}

// WitnessStatus reports which logs the node has cosigned as a witness, and which witnesses cosign the node's own log.
func (c *Client) WitnessStatus(ctx context.Context, req CosignedRequest) (WitnessStatus, error) {
	return call(ctx, c, RouteWitness, req)
}

// Sighting reports what the witnesses have cosigned of an author's log. target names the author or one of the author's
// releases.
func (c *Client) Sighting(ctx context.Context, target string) (Sighted, error) {
	return call(ctx, c, RouteSighting, TargetParams{target})
}

// ExplainPolicy parses and describes a witness policy, and optionally queries its witnesses.
func (c *Client) ExplainPolicy(ctx context.Context, req PolicyRequest) (PolicyStatus, error) {
	return call(ctx, c, RouteExplainPolicy, req)
}
