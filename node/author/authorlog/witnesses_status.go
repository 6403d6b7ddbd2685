package authorlog

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Default and maximum length of WitnessStatus.Cosigned.
const (
	defaultCosigned = 100
	maxCosigned     = 1000
)

// WitnessStatus returns this node's witness key and address, and the logs that it has cosigned.
func (witnesses *Witnesses) WitnessStatus(ctx context.Context, req api.CosignedRequest) (api.WitnessStatus, error) {
	s := api.WitnessStatus{Cosigned: []api.Cosigned{}}
	if witnesses.deps.Witness == nil {
		return s, fmt.Errorf("%w: this node is not a witness", api.ErrNotFound)
	}
	limit := defaultCosigned
	if req.Limit > 0 {
		limit = min(req.Limit, maxCosigned)
	}
	s.Key = witnesses.deps.Witness.Key().String()
	if witnesses.deps.Net.IsOnline() {
		s.Address = PeerScheme + witnesses.deps.Net.ID().String()
	}
	if witnesses.deps.Validator.Rule.Policy != nil {
		s.Policy = string(witnesses.deps.Validator.Rule.Policy.Encode())
	}
	records, err := witnesses.deps.Store.Witness().Records(ctx, req.After, limit)
	for _, r := range records {
		s.Cosigned = append(s.Cosigned, api.Cosigned{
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
