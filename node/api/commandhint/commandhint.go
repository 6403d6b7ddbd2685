// Package commandhint adapts the commands that a message suggests to the network that the message is about.
//
// Hints are written as if the node had one network. Typed on a node with several, they would fail, or act in another
// network. So the code that prints or sends a message calls [InNetwork].
package commandhint

import (
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

var (
	// commandRegexp matches the start of a command whose result depends on --network, with its name as the group. A test in
	// cmd/dockchain checks the list. It also matches quoted text, which may be a peer's or an argument, and so stays as it is.
	commandRegexp = lazyregexp.New(`"(?:[^"\\]|\\.)*"|(?:^|[\s(])dockchain (?:--home \S+ )?(` +
		`accept|alias|attest|author|block|diff|disclose|doctor|endorse|fetch|fetches|gc|images|index|` +
		`judgement|ledger|load|network invite|network rm|news|open|peers|pin|preheat|publish|pulls|rebuild|repo|restore|` +
		`revoke|rm|save|search|share|show|standing|stats|status|talk|transfer|trust|unblock|unpin|unshare|verify|vouch)\b`)
	// endRegexp matches text that cannot belong to the command before it.
	endRegexp = lazyregexp.New(`[;.,] | dockchain `)
	// exemptRegexp matches a command that needs no network, or has chosen one.
	exemptRegexp = lazyregexp.New(`^author create\b| --(?:network|home|help)\b`)
)

// InNetwork returns text with --network in each command that needs it. The flag goes before the command's name, because
// prose does not show where the arguments end. Suggested names get it too. If network is "", text is unchanged.
func InNetwork(text, network string) string {
	if network == "" {
		return text
	}
	text = strings.Replace(text, "; similar names: ", "; similar names with --network "+network+": ", 1)
	var b strings.Builder
	written := 0
	for _, match := range commandRegexp().FindAllStringSubmatchIndex(text, -1) {
		start := match[2]
		if start < 0 {
			continue
		}
		command := endRegexp().Split(text[start:], 2)[0]
		if !exemptRegexp().MatchString(command) {
			b.WriteString(text[written:start] + "--network " + network + " ")
			written = start
		}
	}
	return b.String() + text[written:]
}
