package doctor

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/internal/health"
)

// checkRevoked warns about local images that their authors have revoked, usually for security reasons. It fails if
// such an image is running.
func checkRevoked(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil // reported by another check
	}
	s, err := p.Node.Status(ctx)
	if err != nil {
		return nil // reported by another check
	}
	var lines []Line
	running := map[string]bool{}
	if s.News != nil {
		for _, i := range s.News.RevokedRunning {
			running[i.Digest] = true
			problem := health.RevokedRunning(i.Ref, cmp.Or(i.Reason, i.Text), i.RunsAs, i.Command)
			lines = append(lines, problemLines("images", problem)...)
		}
	}
	for _, r := range s.Revoked {
		if running[r.Digest] {
			continue
		}
		lines = append(lines, warn("images", r.Ref+" was revoked by its author", r.Reason,
			"stop using it; dockchain search finds newer releases")...)
	}
	if len(lines) == 0 {
		return ok("images", "none of the images here was revoked")
	}
	return lines
}
