package node

import "testing"

func TestValidateServe(t *testing.T) {
	t.Parallel()
	cfg := Loopback(t.TempDir())
	cfg.Serve = []string{"203.0.113.0/24"}
	if err := cfg.Validate(); err == nil {
		t.Error("a public range is accepted without --serve-public")
	}
	cfg.ServePublic = true
	if err := cfg.Validate(); err != nil {
		t.Errorf("with --serve-public: %v", err)
	}
	cfg.OnlyThisMachine = true
	if err := cfg.Validate(); err == nil {
		t.Error("only this machine, and others too")
	}
}
