name: checks

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  go:
    name: Go ${{ matrix.go }}, ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        go: ["1.26", "1.27"]
        command:
          - make build test TAGS=long
          - .ci/vulncheck
          - CGO_ENABLED=1 go build ./...
          - CGO_ENABLED=0 GOWORK=off go build ./...
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: ${{ matrix.go }}
          check-latest: true
      - run: ${{ matrix.command }}

  # Only a Mac can check that its kernel lists sockets as the parser expects. macOS 27 hides those of other processes.
  macos:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, macos-26]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
      - run: CGO_ENABLED=0 go test ./node/serve/accounts/...

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: golang:1.26-bookworm # for Debian's versions of the linters
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install -y --no-install-recommends eslint node-typescript shellcheck
      - run: .ci/tidy -diff
      - run: make lint
