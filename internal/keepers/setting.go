// Package keepers parses what names a keeper: the setting, and the key for CI. A keeper is a node that follows an
// author, and stores each entry and image before the command that signs it succeeds.
//
// Each value of the setting is an address in a form of the setting bootstrap. It applies to the node's first network,
// unless it begins with "NETWORK=".
package keepers

import (
	"errors"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
)

// None in place of an address means to sign without a keeper.
const None = "none"

// Split returns the parts of a value. network is "" for the first one.
func Split(value string) (network, address string) {
	if network, address, ok := strings.Cut(value, "="); ok {
		return strings.ToLower(typed.Word(network)), address
	}
	return "", value
}

// Join is the inverse of [Split].
func Join(network, address string) string { return strings.TrimPrefix(network+"="+address, "=") }

// Normalize returns value with its address as a multiaddr, or as [None].
func Normalize(value string) (_ string, err error) {
	network, address := Split(typed.Word(value))
	if strings.EqualFold(typed.Word(address), None) {
		return Join(network, None), nil
	}
	address, err = typed.JoinAddress(address)
	return Join(network, address), err
}

// Check returns an error if a value is invalid, or two are for the same network.
func Check(values []string) error {
	seen := map[string]bool{}
	for _, value := range values {
		if _, err := Normalize(value); err != nil {
			return err
		}
		network, _ := Split(value)
		if seen[network] {
			return errors.New("a network has one keeper, which orders your log; other servers only need to follow you")
		}
		seen[network] = true
	}
	return nil
}

// For returns the address that values give for a network, or "".
func For(values []string, network string, isFirst bool) string {
	for _, value := range values {
		if name, address := Split(value); (name == "" && isFirst) || (name != "" && name == network) {
			return address
		}
	}
	return ""
}

// Host returns the name or IP address in a multiaddr, for messages.
func Host(address string) string {
	if parts := strings.Split(address, "/"); len(parts) > 2 {
		return parts[2]
	}
	return address
}
