package store

import (
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
)

const aliasPrefix = "alias/" // + alias -> aliasRecord

// maxAliases is the maximum number of aliases on a node.
const maxAliases = 10_000

// ErrBadAlias means that an alias is invalid; see [CheckAlias].
var ErrBadAlias = sentinel.ErrBadAlias

// Alias is a short name that the user chose for an author. It is local to this node.
type Alias struct {
	Name   string          `json:"name"`
	Author ledger.AuthorID `json:"author"`
	Added  time.Time       `json:"added"`
}

type aliasRecord struct {
	Author ledger.AuthorID `json:"author"`
	Added  time.Time       `json:"added"`
}

var aliasRegexp = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)
})

// CheckAlias returns ErrBadAlias unless name is a valid alias: 1 to 64 of a-z, 0-9, ".", "_" and "-", beginning with a
// letter or digit. Author ids and "me" (this node's author) are not allowed.
func CheckAlias(name string) error {
	switch _, err := ledger.ParseAuthorID(name); {
	case !aliasRegexp().MatchString(name):
		return fmt.Errorf("%w: %q: use 1 to 64 of a-z 0-9 . _ - and begin with a letter or digit", ErrBadAlias, name)
	case name == "me":
		return fmt.Errorf("%w: %q is this node's own author", ErrBadAlias, name)
	case err == nil:
		return fmt.Errorf("%w: %q is an author id", ErrBadAlias, name)
	}
	return nil
}

// SetAlias points the alias name at author, replacing any previous target. It returns ErrBadAlias if [CheckAlias]
// rejects the name.
func (s *Store) SetAlias(name string, author ledger.AuthorID) error {
	if err := CheckAlias(name); err != nil {
		return err
	}
	if _, err := ledger.ParseAuthorID(string(author)); err != nil {
		return fmt.Errorf("naming %s: %w", name, err)
	}
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.update(func(txn *badger.Txn) error {
		if known, err := exists(txn, aliasPrefix+name); err != nil {
			return err
		} else if !known && count(txn, aliasPrefix) >= maxAliases {
			return fmt.Errorf("naming %s: %w: at most %d aliases", name, ErrInvalid, maxAliases)
		}
		return putJSON(txn, aliasPrefix+name, aliasRecord{author, time.Now().UTC().Truncate(time.Second)})
	})
}

// Alias returns the author that an alias points to, or ErrNotFound.
func (s *Store) Alias(name string) (ledger.AuthorID, error) {
	var r aliasRecord
	if err := s.get(aliasPrefix+name, &r); err != nil {
		return "", fmt.Errorf("alias %q: %w", name, err)
	}
	return r.Author, nil
}

// Aliases returns all aliases, sorted by name.
func (s *Store) Aliases() ([]Alias, error) {
	all := []Alias{}
	err := s.view(func(txn *badger.Txn) error {
		for name, item := range each(txn, aliasPrefix, "", true) {
			var r aliasRecord
			if err := item.Value(func(b []byte) error { return decode(aliasPrefix+name, b, &r) }); err != nil {
				return err
			}
			all = append(all, Alias{name, r.Author, r.Added})
		}
		return nil
	})
	return all, err
}

// NamesOf returns an author's aliases, sorted.
func (s *Store) NamesOf(author ledger.AuthorID) ([]string, error) {
	all, err := s.Aliases()
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, a := range all {
		if a.Author == author {
			names = append(names, a.Name)
		}
	}
	return names, nil
}

// DeleteAlias deletes an alias, or returns ErrNotFound.
func (s *Store) DeleteAlias(name string) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.update(func(txn *badger.Txn) error {
		if known, err := exists(txn, aliasPrefix+name); err != nil {
			return err
		} else if !known {
			return fmt.Errorf("alias %q: %w", name, ErrNotFound)
		}
		return txn.Delete([]byte(aliasPrefix + name))
	})
}

func count(txn *badger.Txn, prefix string) int {
	n := 0
	for range each(txn, prefix, "", false) {
		n++
	}
	return n
}
