package site

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

func TestMembersLearnZones(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrowd()
		a, b := c.add(t, "a", "office", aSecret), c.add(t, "b", "office", aSecret)
		a.cfg.Zone, b.cfg.Zone = "east", filepath.Join(t.TempDir(), "zone")
		if _, err := loadZone(b.cfg.Zone); err != nil {
			t.Errorf("before the file exists: %v", err)
		}
		go a.runZones(t.Context())
		go b.runZones(t.Context())
		if err := a.handshake(t.Context(), "b"); err != nil {
			t.Fatal(err)
		}
		for _, tc := range []struct{ file, zone string }{{"east\n", "east"}, {"west", "west"}, {"east", "east"}, {"a\nb", ""}} {
			if err := os.WriteFile(b.cfg.Zone, []byte(tc.file), 0o600); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * zonePollInterval)
			synctest.Wait()
			if a.members.zones.isRemote("b") != (tc.zone != "east") || b.members.zones.isRemote("a") != (tc.zone == "west") {
				t.Errorf("file %q: the members did not learn each other's zone", tc.file)
			}
			if all, err := a.SiteMembers(t.Context()); err != nil || all[0].Zone != "east" || all[1].Zone != tc.zone {
				t.Errorf("file %q: status %+v, %v", tc.file, all, err)
			}
		}
		a.Disconnected("b")
		if got, err := a.HandleZone(t.Context(), "b", []byte(`{"zone":"east"}`)); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("a peer that is no member got %q, %v", got, err)
		}
	})
}

func TestZoneSetting(t *testing.T) {
	t.Parallel()
	for zone, valid := range map[string]bool{
		"": true, "eu-west-1a": true, filepath.Join(t.TempDir(), "zone"): true,
		"run/zone": false, "a\x1b": false, strings.Repeat("a", maxZone+1): false,
	} {
		if err := (Config{Zone: zone}).Validate(); (err == nil) != valid {
			t.Errorf("%q: %v", zone, err)
		}
	}
}

func FuzzZoneMessage(f *testing.F) {
	f.Add([]byte(`{"zone":"eu-west-1a","region":"eu"}`))
	f.Add([]byte(`{"zone":"\u001b"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, _ := decodeZoneMessage(b); len(m.Zone) > maxZone || strings.ContainsAny(m.Zone, "\x1b\n") {
			t.Errorf("%q is read as %+v", b, m)
		}
	})
}
