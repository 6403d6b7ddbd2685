package site

import (
	"testing"
	"testing/synctest"
)

// AskAll includes a neighbour in its cooldown, unless it sent corrupt data.
func TestAskAll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		v := newSimulation(t, 1, 2, 1000)
		v.bad(1, BlobComplete, 0, lies)
		w := v.all[v.ids()[1]].site.Want(v.blob, termsWith(nil), nil)
		holder := w.candidates()[0]
		w.markStalled(holder)
		if w.OpenFromNeighbour(t.Context(), 0) != nil {
			t.Fatal("the cooldown was ignored")
		}
		w.AskAll()
		p := w.OpenFromNeighbour(t.Context(), 0)
		if p == nil {
			t.Fatal("the neighbour was not asked")
		}
		defer p.Close()
		w.site.health.markCorrupt(holder, corruptCooldown)
		if w.OpenFromNeighbour(t.Context(), 0) != nil {
			t.Error("a neighbour with corrupt data was asked")
		}
	})
}
