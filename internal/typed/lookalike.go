package typed

import "strings"

// confusables maps look-alike characters to one spelling. It expands "m" and "w" instead of contracting "rn" and "vv",
// so that the order of replacements does not matter.
var confusables = strings.NewReplacer("1", "l", "i", "l", "|", "l", "0", "o", "m", "rn", "w", "vv", "-", "", "_", "", ".", "")

// Shape returns a comparison key that is equal for image or registry names that look alike. It equates 1, l and i; 0
// and o; rn and m; vv and w; and drops "-", "_" and ".". The result is not a usable name.
//
//	Shape("docker.io/1ibrary/postgres") == Shape("docker.io/library/postgres")
func Shape(name string) string { return confusables.Replace(strings.ToLower(name)) }
