package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
)

func newWitnessPolicyCommand(g *global) command {
	ask := true
	cmd := &cobra.Command{
		Use:   "policy [FILE]",
		Short: "Explain a witness policy, and test its witnesses",
		Long: `Explain a witness policy, and test its witnesses. FILE is a C2SP tlog-policy; - is standard input.
Without FILE, the command uses the node's own policy.

A running node asks each witness with an address to cosign the newest checkpoint of your log.
"cosigned" means that the witness works. "refused" means that it answers but did not sign, with
the reason; it may not have heard of your log yet. If some did not cosign, the exit code is 3.`,
		Example: `  dockchain witness policy
  dockchain witness policy ./policy
  dockchain witness policy ./policy --ask=false -o json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			req := api.PolicyRequest{Ask: ask}
			if len(args) == 1 {
				text, err := loadPolicy(cmd.InOrStdin(), args[0])
				if err != nil {
					return fmt.Errorf("reading the policy: %w", err)
				}
				req.Text = text
			}
			return runWitnessPolicy(cmd.Context(), g, req)
		},
	}
	cmd.Flags().BoolVar(&ask, "ask", true, "contact the witnesses")
	return declare(cmd, onWholeNode, signsNothing, traits{
		args:     []nameKind{notAName},
		complete: offerFiles,
		spinner:  true,
	})
}

// maxPolicySize is the maximum size of a witness policy in bytes. A policy must fit into one API request.
const maxPolicySize = 512 << 10

func loadPolicy(stdin io.Reader, name string) (string, error) {
	in, err := openFile(stdin, name)
	if err != nil {
		return "", err
	}
	defer in.Close()
	b, err := typed.Read(in, maxPolicySize)
	if err == nil && len(b) == 0 {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", policy.ErrMalformed, name, err)
	}
	return string(b), nil
}

func runWitnessPolicy(ctx context.Context, g *global, req api.PolicyRequest) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.ExplainPolicy(ctx, req)
		if errors.Is(err, api.ErrOffline) && req.Ask {
			g.ui.note("no node is running, so the witnesses were not asked")
			req.Ask = false
			res, err = c.ExplainPolicy(ctx, req)
		}
		if err != nil {
			return fmt.Errorf("explaining the policy: %w", err)
		}
		if err := g.ui.print(policyView(res)); err != nil {
			return err
		}
		var silent []string
		for _, w := range res.Witnesses {
			if w.Answer != "" && w.Answer != api.AnswerCosigned {
				silent = append(silent, oneLine(w.Name))
			}
		}
		if len(silent) > 0 {
			return fmt.Errorf("%w: these witnesses did not cosign: %s", errPartial, strings.Join(silent, ", "))
		}
		return nil
	})
}

func policyView(p api.PolicyStatus) view {
	v := view{value: p, list: anyList(p.Witnesses), header: []string{"WITNESS", "ANSWER", "ADDRESS", "KEY"}}
	for _, w := range p.Witnesses {
		v.names = append(v.names, oneLine(w.Name))
		v.rows = append(v.rows, []string{oneLine(w.Name), orDash(w.Answer), orDash(oneLine(w.URL)), w.Key})
	}
	for _, l := range p.Logs {
		v.lines = append(v.lines, "only this log counts: "+oneLine(l))
	}
	for _, g := range p.Groups {
		v.lines = append(v.lines, "group "+oneLine(g.Name)+": "+strconv.Itoa(g.Threshold)+" of "+oneLine(strings.Join(g.Members, ", ")))
	}
	switch p.Quorum {
	case "none":
		v.lines = append(v.lines, "quorum: none; no witness is needed")
	default:
		v.lines = append(v.lines, "quorum: "+oneLine(p.Quorum))
	}
	for _, w := range p.Witnesses {
		if w.Why != "" {
			v.lines = append(v.lines, oneLine(w.Name)+": "+oneLine(w.Why))
		}
	}
	return v
}
