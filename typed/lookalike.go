package typed

import "strings"

// confusables writes letters that the eye takes for others in one way. What two letters together
// look like is written as these two, so that no order of them matters.
var confusables = strings.NewReplacer("1", "l", "i", "l", "|", "l", "0", "o", "m", "rn", "w", "vv", "-", "", "_", "", ".", "")

// Shape is the same for names of images and registries that the eye takes for each other:
// 1 and l and i, 0 and o, rn and m, vv and w are alike in it, and "-", "_" and "." are
// missing. It is no name itself.
//
//	Shape("docker.io/1ibrary/postgres") == Shape("docker.io/library/postgres")
func Shape(name string) string { return confusables.Replace(strings.ToLower(name)) }
