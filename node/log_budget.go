package node

import "errors"

func (c Config) validateLogBudget() error {
	switch {
	case c.LogBudget < 0:
		return errors.New("log-budget must not be negative")
	case c.LogBudget > 0 && c.FullIndex:
		return errors.New("full-index keeps all logs, so it cannot have a log-budget; use limit-total")
	}
	return nil
}
