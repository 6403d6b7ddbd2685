package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/typed"
)

// expandShortIDs replaces a short author id in any part of a name: ID, ID/*, or localhost:5000/ID/app:1.
func (g *global) expandShortIDs(ctx context.Context, name string) (_ string, err error) {
	parts := strings.Split(name, "/")
	for i, part := range parts {
		if _, _, marked, _ := typed.ShortID(part); marked || i == 0 {
			if parts[i], err = g.expandNameLocally(ctx, shortAuthor, part); err != nil {
				return "", err
			}
		}
	}
	return strings.Join(parts, "/"), nil
}

// expandArg expands an abbreviated image name or author id in arg. kind says which abbreviations the argument accepts.
func (g *global) expandArg(ctx context.Context, kind nameKind, arg string) (string, error) {
	if kind == plainName || kind == notAName {
		return arg, nil
	}
	if kind != shortAuthor && kind.mayBeShort(arg) {
		return g.expandNameLocally(ctx, kind, arg)
	}
	return g.expandShortIDs(ctx, arg)
}

// expandFlags replaces short author ids in the named flags.
func (g *global) expandFlags(cmd *cobra.Command, names []string) error {
	for _, name := range names {
		if f := cmd.Flags().Lookup(name); f.Changed {
			if err := g.expandFlag(cmd.Context(), f.Value); err != nil {
				return fmt.Errorf("--%s: %w", name, err)
			}
		}
	}
	return nil
}

func (g *global) expandFlag(ctx context.Context, value pflag.Value) (err error) {
	list, ok := value.(pflag.SliceValue)
	if !ok {
		full, err := g.expandShortIDs(ctx, value.String())
		if err != nil {
			return err
		}
		return value.Set(full)
	}
	names := slices.Clone(list.GetSlice())
	for i := range names {
		if names[i], err = g.expandShortIDs(ctx, names[i]); err != nil {
			return err
		}
	}
	return list.Replace(names)
}
