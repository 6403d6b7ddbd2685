# Short names for the commands in CONTRIBUTING.md. To check fewer packages: make test PACKAGES=./ledger/...

export CGO_ENABLED = 0

.PHONY: build test lint e2e

build:
	go build -trimpath ./cmd/dockchain

# With the long tests: make test TAGS=long
test:
	go test -trimpath -vet=off -timeout 40m -tags=$(TAGS) $(or $(PACKAGES),./...)

# Needs Debian's shellcheck, eslint and node-typescript.
lint:
	.ci/lint $(PACKAGES)

# Needs Debian, root and a Docker Engine.
e2e:
	go test -trimpath -vet=off -tags e2e,long -timeout 40m $(or $(PACKAGES),./...)
