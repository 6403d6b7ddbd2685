package layerindex

import "errors"

// Err32Bit means that an image must be unpacked because of its platform.
var Err32Bit = errors.New("it is for a 32-bit platform, whose programs may fail on the inode numbers of mounted files")

// Is32Bit reports whether the architecture in an image's config has 32 bits. It accepts containerd's aliases too.
func Is32Bit(architecture string) bool {
	switch architecture {
	case "386", "i386", "arm", "armel", "armhf", "armbe", "mips", "mipsle", "ppc", "riscv", "s390", "sparc":
		return true
	}
	return false
}
