package doctor

import "context"

// checkReaders warns about missing encryption keys of the readers and trustees of sealed documents.
func checkReaders(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // node errors are reported by another check
	for _, problem := range s.MissingKeys {
		lines = append(lines, warn("readers", "a reader's or trustee's key is missing", problem, "dockchain author reader-key makes and announces one")...)
	}
	return lines
}
