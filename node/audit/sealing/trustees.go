package sealing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/sealed"
)

func splitNames(names []string) []string {
	return strings.FieldsFunc(strings.Join(names, ","), func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
}

// ValidateTrustees checks the number of trustees and the threshold.
func ValidateTrustees(t api.Trustees) error {
	return checkTrusteeCount(t, len(slices.Compact(slices.Sorted(slices.Values(splitNames(t.Trustees))))))
}

func checkTrusteeCount(t api.Trustees, n int) error {
	switch {
	case n > sealed.MaxTrustees:
		return fmt.Errorf("%d trustees are named, the limit is %d", n, sealed.MaxTrustees)
	case t.Need < 0:
		return fmt.Errorf("the number of trustees needed cannot be negative: %d", t.Need)
	case t.Need > n:
		return fmt.Errorf("too few trustees: %d named, and %d needed", n, t.Need)
	}
	return nil
}

func (s *Sealer) trustees(t api.Trustees) (all []ledger.AuthorID, need int, err error) {
	if all, err = s.resolveAuthors(t.Trustees); err != nil {
		return nil, 0, err
	}
	if err := checkTrusteeCount(t, len(all)); err != nil {
		return nil, 0, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return all, min(cmp.Or(t.Need, len(all)/2+1), len(all)), nil
}

// splitKey splits key among trustees, so that any seal.Need of them can recover it. secret(i) returns the share of
// trustee i. It stores the shares in seal, each encrypted to its trustee, along with the lock that combines them.
func (s *Sealer) splitKey(seal *sealed.Seal, trustees []ledger.AuthorID, key []byte, secret func(i int) []byte) error {
	recipients, err := s.recipients(trustees)
	if err != nil || len(trustees) == 0 {
		return err
	}
	parts := make([][]byte, len(trustees))
	for i, a := range trustees {
		parts[i] = secret(i)
		box, err := sealed.Encrypt(parts[i], recipients[i])
		if err != nil {
			return err
		}
		seal.Trustees = append(seal.Trustees, sealed.Trustee{Author: a, Recipient: recipients[i], Box: box})
	}
	seal.Lock = sealed.NewLock(key, parts, seal.Need, seal.Context(s.deps.Me.ID))
	return nil
}

// ownPart decrypts this author's share of the key to an encrypted document. For a journal it returns the seed from
// which the daily shares derive. It returns nil if this author holds no share.
func (s *Sealer) ownPart(of seal) ([]byte, error) {
	i := of.TrusteeIndex(s.deps.Me.ID)
	if i < 0 {
		return nil, nil
	}
	part, err := s.decrypt(of.Trustees[i].Box)
	if err == nil && !of.Lock.VerifyPart(i, part, of.Context(of.at.Author)) {
		err = fmt.Errorf("%w: your part in entry %d of %s is wrong, or belongs to something else",
			api.ErrSealed, of.at.Index, s.deps.Catalog.NameOf(of.at.Author))
	}
	return part, err
}

func (s *Sealer) decrypt(box []byte) ([]byte, error) {
	id, err := s.identity()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrNoReaderKey, err)
	}
	b, err := sealed.Decrypt(box, id)
	if err != nil {
		return nil, fmt.Errorf("%w: it is not for the key in %s", api.ErrNoReaderKey, s.cfg.KeyFile)
	}
	return b, nil
}
