package config

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/sealing"
)

// WitnessRule reads the configured witness policy, if there is one. The policy says which witnesses must cosign a log.
func (c Config) WitnessRule() (policy.Rule, error) {
	r := policy.Rule{Required: c.RequireWitnesses, MaxAge: c.WitnessMaxAge, Now: c.Now}
	if c.Policy == "" {
		return r, nil
	}
	b, err := typed.ReadFile(c.Policy, policy.MaxSize)
	if err != nil {
		return r, err
	}
	r.Policy, err = policy.Parse(b)
	if err != nil {
		return r, fmt.Errorf("reading %s: %w", c.Policy, err)
	}
	return r, nil
}

// Trustees returns who shares the key of the journal's copies.
func (c Config) Trustees() api.Trustees {
	return api.Trustees{Trustees: c.JournalTrustees, Need: c.JournalNeed}
}

func (c Config) validateTrustees() error {
	err := sealing.ValidateTrustees(c.Trustees())
	if err == nil && len(c.JournalTrustees) > 0 && len(c.JournalCopy) == 0 {
		err = errors.New("trustees decrypt copies of the journal, so name a node with --journal-copy too")
	}
	if err != nil {
		return fmt.Errorf("journal-trustees: %w", err)
	}
	return nil
}

func (c Config) validateJournalCopies() error {
	errs := []error{c.validateTrustees()}
	for _, to := range c.JournalCopy {
		if err := journalcopies.CheckPeer(to); err != nil {
			errs = append(errs, fmt.Errorf("journal-copy: %w", err))
		}
	}
	return errors.Join(errs...)
}
