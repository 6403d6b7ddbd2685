package doctor

import "context"

// checkReaders warns if the node lacks the encryption key of someone for whom it encrypts documents: a reader, or a
// trustee who holds a share of the decryption key.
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
