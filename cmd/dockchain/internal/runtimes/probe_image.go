package runtimes

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"

	"github.com/opencontainers/go-digest"
)

// probeArchive returns a "docker save" archive of an image that exits with code 0. Its layer contains name, so that
// the snapshotter has to unpack it.
func probeArchive(name string) ([]byte, error) {
	program, err := exitProgram()
	if err != nil {
		return nil, err
	}
	layer, err := tarOf(map[string][]byte{"true": program, "name": []byte(name)})
	if err != nil {
		return nil, err
	}
	const config = `{"os":"linux","architecture":%q,"config":{"Cmd":["/true"]},"rootfs":{"type":"layers","diff_ids":[%q]}}`
	return tarOf(map[string][]byte{
		"layer.tar":     layer,
		"config.json":   fmt.Appendf(nil, config, runtime.GOARCH, digest.FromBytes(layer)),
		"manifest.json": fmt.Appendf(nil, `[{"Config":"config.json","RepoTags":[%q],"Layers":["layer.tar"]}]`, name),
	})
}

func tarOf(files map[string][]byte) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for name, content := range files {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(content))}); err != nil {
			return nil, err
		}
		if _, err := w.Write(content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return b.Bytes(), err
}

// exitProgram returns a static ELF executable that calls exit(0).
func exitProgram() ([]byte, error) {
	var machine elf.Machine
	var code string
	switch runtime.GOARCH {
	case "amd64": // xor edi, edi; mov eax, 60; syscall
		machine, code = elf.EM_X86_64, "\x31\xff\xb8\x3c\x00\x00\x00\x0f\x05"
	case "arm64": // mov x0, 0; mov x8, 93; svc 0
		machine, code = elf.EM_AARCH64, "\x00\x00\x80\xd2\xa8\x0b\x80\xd2\x01\x00\x00\xd4"
	default:
		return nil, fmt.Errorf("%w on %s", errors.ErrUnsupported, runtime.GOARCH)
	}
	const base, headerSize, segmentSize = 0x400000, 64, 56
	size := uint64(headerSize + segmentSize + len(code))
	headers, err := binary.Append(nil, binary.LittleEndian, struct {
		File    elf.Header64
		Segment elf.Prog64
	}{
		elf.Header64{
			Ident:     [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
			Type:      uint16(elf.ET_EXEC),
			Machine:   uint16(machine),
			Version:   uint32(elf.EV_CURRENT),
			Entry:     base + headerSize + segmentSize,
			Phoff:     headerSize,
			Ehsize:    headerSize,
			Phentsize: segmentSize,
			Phnum:     1,
		},
		elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: base, Filesz: size, Memsz: size},
	})
	return append(headers, code...), err
}
