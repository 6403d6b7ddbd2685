name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "v[0-9]+.[0-9]+.[0-9]+-*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/checks.yml

  publish:
    needs: checks
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
      packages: write
      id-token: write # cosign signs as this workflow, so there is no key to keep
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
          cache: false
      - uses: sigstore/cosign-installer@v4.1.2
      - name: Build the packages and the chart
        run: go run ./cmd/release -version "$GITHUB_REF_NAME"
      - name: Sign the checksums
        run: cosign sign-blob --yes --bundle dist/SHA256SUMS.sigstore.json dist/SHA256SUMS
      - name: Build, push and sign the image
        env:
          REGISTRY: ghcr.io
          TOKEN: ${{ github.token }}
        run: |
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          image="$REGISTRY/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          helm_command=$(go run ./cmd/release/image -version "$GITHUB_REF_NAME" -push "$image")
          cosign sign --yes "${helm_command##*image=}" # with the digest, because a tag can move
      - name: Publish the packages and the chart
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --prerelease="$PRERELEASE" \
            --notes "Changes: $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md"

  # A new package is private until its owner makes it public. This job has no login, like a user. If it fails for that
  # reason, change the package's visibility and run only this job again.
  verify:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions: {}
    steps:
      - uses: sigstore/cosign-installer@v4.1.2
      - name: Verify the image anonymously
        env:
          REGISTRY: ghcr.io
        run: |
          cosign verify --certificate-oidc-issuer https://token.actions.githubusercontent.com \
            --certificate-identity "$GITHUB_SERVER_URL/$GITHUB_WORKFLOW_REF" \
            "$REGISTRY/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
