name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  id-token: write # for the certificate that signs the attestation
  attestations: write

concurrency: release-${{ github.ref }}

jobs:
  tests:
    permissions:
      contents: read
    uses: ./.github/workflows/all.yml

  release:
    needs: tests
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      GOTOOLCHAIN: local # never another Go than the pinned one
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # a patch release is compared with an earlier tag
          persist-credentials: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: deploy/go-version
          cache: false # build a release from its sources alone
      - name: Check that a patch release keeps the feature level
        run: go run ./deploy/release -check-tag "$GITHUB_REF_NAME"
      - name: Check that this Go applies the logs of earlier releases as they did
        run: make test-replay
      - name: Build the packages and the plain binaries
        run: make packages VERSION="$GITHUB_REF_NAME"
      - name: Collect the files
        # A release has no folders, and GitHub renames files with a tilde, which pre-releases have.
        run: |
          mkdir bin/release
          while read -r sum file; do
            name=$(basename "$file" | tr '~' .)
            cp "bin/packages/$file" "bin/release/$name"
            echo "$sum  $name"
          done <bin/packages/SHA256SUMS >bin/release/SHA256SUMS
      - name: Check that the release has no files yet
        id: release
        env:
          GH_TOKEN: ${{ github.token }}
        # This comes before the attestation, so that a moved tag gets none. The count is empty if there is no release.
        run: |
          files=$(gh api --paginate "repos/$GITHUB_REPOSITORY/releases" \
            --jq '.[] | select(.tag_name == env.GITHUB_REF_NAME) | .assets | length')
          if [ "${files:-0}" != 0 ]; then
            echo "::error::$GITHUB_REF_NAME already has files, which are never replaced. Tag a new version, or delete the release if it is still a draft."
            exit 1
          fi
          echo "exists=${files:+true}" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26 # v4.1.0
        with:
          subject-path: bin/release/*
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
          EXISTS: ${{ steps.release.outputs.exists }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          if [ "$EXISTS" = true ]; then
            gh release upload "$GITHUB_REF_NAME" bin/release/*
          else
            gh release create "$GITHUB_REF_NAME" bin/release/* --verify-tag --prerelease="$PRERELEASE" \
              --notes 'See CHANGELOG.md, and read docs/operate/upgrade.md before you upgrade.'
          fi
