package transfers

import (
	"strings"
	"testing"
)

func TestLongReasonIsCutNotDropped(t *testing.T) {
	t.Parallel()
	var o TrackedPull
	o.AddReason("short")
	o.AddReason("the registry failed: " + strings.Repeat("x", maxReasonLen))
	if !strings.HasPrefix(o.Why, "short; the registry failed") || len(o.Why) > maxReasonLen {
		t.Errorf("Why = %q", o.Why)
	}
}
