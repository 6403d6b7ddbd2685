package authorlog

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
)

// Default and maximum length of WitnessStatus.Cosigned.
const (
	defaultCosigned = 100
	maxCosigned     = 1000
)

// CosignedRequest selects a page of the logs that this node has cosigned.
type CosignedRequest struct {
	After string // list logs whose name sorts after this one; "" for the first page
	Limit int    // maximum number of logs to list; default 100, at most 1,000
}

// WitnessStatus describes this node's role as a witness, and its own witness policy.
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

// WitnessStatus returns this node's witness key and address, and the logs that it has cosigned.
func (witnesses *Witnesses) WitnessStatus(ctx context.Context, req CosignedRequest) (WitnessStatus, error) {
	s := WitnessStatus{Cosigned: []Cosigned{}}
	if witnesses.deps.Witness == nil {
		return s, fmt.Errorf("%w: this node is not a witness", errdefs.ErrNotFound)
	}
	limit := defaultCosigned
	if req.Limit > 0 {
		limit = min(req.Limit, maxCosigned)
	}
	s.Key = witnesses.deps.Witness.Key().String()
	if witnesses.deps.Net != nil {
		s.Address = PeerScheme + witnesses.deps.Net.ID().String()
	}
	if witnesses.deps.Validator.Rule.Policy != nil {
		s.Policy = string(witnesses.deps.Validator.Rule.Policy.Encode())
	}
	records, err := witnesses.deps.Store.Witness().Records(ctx, req.After, limit)
	for _, r := range records {
		s.Cosigned = append(s.Cosigned, Cosigned{
			Origin: r.Origin, Author: witnesses.authorOf(r.Origin), Size: r.Record.Size, Root: base64.StdEncoding.EncodeToString(r.Record.Root[:]),
			Time: time.Unix(r.Record.Time, 0).UTC(),
		})
	}
	return s, err
}

// authorOf returns the display name of the author in a checkpoint origin, or "" if there is none.
func (witnesses *Witnesses) authorOf(origin string) string {
	_, name, _ := strings.Cut(origin, "/l/")
	author, err := ledger.ParseAuthorID(name)
	if err != nil {
		return ""
	}
	return witnesses.deps.Catalog.NameOf(author)
}
