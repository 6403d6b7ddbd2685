package doctor

import "context"

// checkReaders looks for keys of readers and trustees that are missing.
func checkReaders(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // another line says why the node does not answer
	for _, problem := range s.MissingKeys {
		lines = append(lines, warn("readers", "a reader's or trustee's key is missing", problem, "dockchain author reader-key makes and announces one")...)
	}
	return lines
}
