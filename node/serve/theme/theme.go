// Package theme holds the style sheet that the node's web page and the guests' pages share.
package theme

import _ "embed" // for CSS

// CSS defines the light and dark colours, the fonts, and the common components. Each page appends its own rules.
//
//go:embed theme.css
var CSS string
