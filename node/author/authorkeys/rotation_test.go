package authorkeys

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

func rotationTo(signing, next ledger.Key) ledger.Draft {
	set := ledger.KeySet{
		Keys:          []ledger.PublicKey{signing.Public()},
		Threshold:     1,
		Next:          []string{next.Public().Fingerprint()},
		NextThreshold: 1,
	}
	return ledger.Draft{Statement: &ledger.Rotate{KeySet: set}, Keys: []ledger.Key{signing}}
}

func TestStagedRotationSurvivesCrash(t *testing.T) {
	t.Parallel()
	for steps, after := range []string{"staging", "the commit", "the first rename"} {
		t.Run("after "+after, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			h := newAuthorHome(t)
			a, d := h.open(t), Dir{h.dir}
			wantNext, err := d.Next()
			check(err)
			abandoned, err := d.Upcoming()
			check(err)
			signing, next, err := d.Stage()
			check(err)
			if steps >= 1 {
				drafts := []ledger.Draft{rotationTo(wantNext, signing), rotationTo(signing, next)}
				_, err := h.log.AppendAll(t.Context(), a.ID, drafts)
				check(err)
				wantNext = next
			}
			if steps >= 2 {
				check(d.rename(stagedSigningKeyFile, signingKeyFile))
			}
			_, err = d.Keyring(h.log, a.ID).Current()
			check(err)

			h.signs(t, h.open(t))
			if got, err := d.Next(); err != nil || got.Public() != wantNext.Public() {
				t.Errorf("next.key is not the key that the log commits to: %v", err)
			}
			if got, err := d.Upcoming(); err != nil || steps >= 1 && got.Public() == abandoned.Public() {
				t.Errorf("the key of an earlier proposal is used again: %v", err)
			}
			if got, _, err := d.Stage(); err != nil || got.Public() == signing.Public() {
				t.Errorf("a staged key is used again: %v", err)
			}
		})
	}
}
