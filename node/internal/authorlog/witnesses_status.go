package authorlog

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// Bounds of the list in WitnessStatus.
const (
	defaultCosigned = 100
	maxCosigned     = 1000
)

// CosignedRequest asks for a part of what this node cosigned.
type CosignedRequest struct {
	After string // origin; "": from the first
	Limit int    // default 100, at most 1,000
}

// WitnessStatus is this node as a witness, and the witnesses that it asks.
type WitnessStatus struct {
	Key      string     `json:"key"`              // C2SP vkey, as in a policy
	Address  string     `json:"address"`          // as a policy has it; empty without a network
	Policy   string     `json:"policy,omitempty"` // this node's own policy
	Cosigned []Cosigned `json:"cosigned"`         // by origin
}

// Cosigned is the newest checkpoint of a log that this node cosigned.
type Cosigned struct {
	Origin string    `json:"origin"`
	Author string    `json:"author,omitempty"` // your name for the author of the log
	Size   uint64    `json:"size"`
	Root   string    `json:"root"` // base64, as in checkpoints
	Time   time.Time `json:"time"`
}

// WitnessStatus tells what others need to make this node their witness, and what
// it cosigned.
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

// authorOf is the author of a log as this user calls them, "" where the origin
// names none.
func (witnesses *Witnesses) authorOf(origin string) string {
	_, name, _ := strings.Cut(origin, "/l/")
	author, err := ledger.ParseAuthorID(name)
	if err != nil {
		return ""
	}
	return witnesses.deps.Catalog.NameOf(author)
}
