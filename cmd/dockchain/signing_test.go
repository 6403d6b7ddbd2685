package main

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestOnlyTemporaryHomesOmitTheLog(t *testing.T) {
	t.Parallel()
	publish := command{Command: &cobra.Command{}, traits: traits{onlyPublishes: true}}
	for _, isTemporary := range []bool{false, true} {
		g := &global{signing: signing{cmd: publish}, isHomeTemporary: isTemporary}
		if got := g.mayOmitLog(); got != isTemporary {
			t.Errorf("temporary home: %t, but omits the log: %t", isTemporary, got)
		}
	}
}
