package doctor

import "context"

// checkAccounts lists the other accounts of this machine that the registry has refused.
func checkAccounts(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil || !p.Running {
		return nil
	}
	s, _ := p.Node.Status(ctx) // checkStore reports the error
	for _, refused := range s.RefusedUsers {
		lines = append(lines, warn("accounts", "the registry has refused the user "+refused.User,
			"other accounts of this machine cannot push, and get only public images",
			"if you trust that user with your logins and your signature, "+refused.Fix)...)
	}
	return lines
}
