package registry

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// Clients show the message of a 403, but retry a 500 and hide its cause.
func TestLostDomainIsRefusedWithReason(t *testing.T) {
	for _, cause := range []error{api.ErrChangedHands, api.ErrUnproven} {
		err := fmt.Errorf("%w: alice.example", cause)
		want := Error{Status: http.StatusForbidden, Code: "DENIED", Message: err.Error(), verdict: true}
		if got := toRegistryError(err); got == nil || *got != want {
			t.Errorf("toRegistryError(%v) = %#v, want %#v", err, got, want)
		}
	}
}
