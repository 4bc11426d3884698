name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      GOTOOLCHAIN: local # never another Go than the pinned one
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: deploy/go-version
          cache: false # build a release from its sources alone
      - name: Check that this Go applies the logs of earlier releases as they did
        run: make test-replay
      - name: Build the packages and the plain binaries
        run: make packages VERSION="$GITHUB_REF_NAME"
      - name: Attach them to the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'See CHANGELOG.md, and read docs/operate/upgrade.md before you upgrade.'
          # A release has no folders, so the checksums must not name any.
          sed -i 's|  .*/|  |' bin/packages/SHA256SUMS
          find bin/packages -type f \( -name 'meridian*' -o -name '*.zip' -o -name SHA256SUMS \) \
            -exec gh release upload --clobber "$GITHUB_REF_NAME" {} +
