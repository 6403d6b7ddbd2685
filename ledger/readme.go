package ledger

// ReadmePredicate is the predicate type of an Attest by which an image's author attaches a README. The entry refers by
// digest to a Markdown document of at most MaxReadme bytes. The latest entry wins. Programs that do not know the type
// treat it as a generic attestation.
const ReadmePredicate = "https://github.com/dockchains/dockchain/readme/v1"

// MaxReadme bounds a README in bytes.
const MaxReadme = 64 << 10

const readmeType = "text/markdown"

// Readme returns the descriptor of the README that s attaches, or false if s is not a valid README attestation.
func (s *Attest) Readme() (document Descriptor, ok bool) {
	if s.PredicateType != ReadmePredicate || s.Content == nil || s.Content.MediaType != readmeType || s.Content.Size < 1 || s.Content.Size > MaxReadme {
		return Descriptor{}, false
	}
	return *s.Content, true
}
