package doctor

import (
	"context"
)

// checkRevoked confirms that no local image was revoked.
func checkRevoked(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil // reported by another check
	}
	s, err := p.Node.Status(ctx)
	if err != nil || len(s.Revoked) > 0 || (s.News != nil && len(s.News.RevokedRunning) > 0) {
		return nil // reported by another check, or by knownProblems
	}
	return ok("images", "none of the images here was revoked")
}
