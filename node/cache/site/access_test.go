package site

import (
	"testing"

	"github.com/dockchains/dockchain/node/traffic/access"
)

func TestMembersTellOldMarksApart(t *testing.T) {
	t.Parallel()
	fromMember := atMember(publicOrigin)
	for name, c := range map[string]struct {
		said string
		want access.Origin
	}{
		"from the registry":  {originText(publicOrigin), fromMember},
		"from a member":      {originText(fromMember), fromMember},
		"an old mark":        {originText(publicOrigin.FromEarlierVersion()), fromMember.FromEarlierVersion()},
		"an earlier version": {"member public registry.example/app", fromMember.FromEarlierVersion()},
	} {
		if got := atMember(parseOriginText(c.said)); got != c.want {
			t.Errorf("%s: %q means %#v, want %#v", name, c.said, got, c.want)
		}
		if got := atMember(access.ParseOrigin(c.said)); got != fromMember {
			t.Errorf("%s: to an earlier version, %q means %v, want %v", name, c.said, got, fromMember)
		}
	}
}
