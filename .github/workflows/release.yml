name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash # Naming the shell turns on pipefail, so a failed push is not signed.
env:
  # The workflow's token is valid only for GitHub's own registry.
  REGISTRY: ghcr.io
  VERSION: ${{ github.ref_name }}
jobs:
  test:
    uses: ./.github/workflows/test.yml
  release:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 120
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    env:
      SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - name: Choose the image repository, which cannot contain capital letters
        run: echo "REPOSITORY=$REGISTRY/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - run: make release VERSION="$VERSION" REPOSITORY="$REPOSITORY"
      - name: Publish image and charts, and sign them
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          bin/release publish "dist/$VERSION" "$REPOSITORY" | tee published
          xargs cosign sign --yes --recursive < published
      - name: Sign the checksums
        run: cosign sign-blob --yes --bundle "dist/$VERSION/checksums.txt.sigstore.json" "dist/$VERSION/checksums.txt"
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        # On most of GitHub's plans, only a public repository can store attestations.
        if: ${{ !github.event.repository.private }}
        with:
          subject-checksums: dist/${{ github.ref_name }}/checksums.txt
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          prerelease=false
          if [[ $VERSION == *-* ]]; then prerelease=true; fi
          find "dist/$VERSION" -maxdepth 1 -type f -print0 |
            xargs -0 gh release create "$VERSION" --verify-tag --prerelease="$prerelease" --notes-file "dist/$VERSION/notes.md"
  # This is a job of its own, so that a maintainer can make the packages public and re-run only this check.
  anonymous-pull:
    needs: release
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - run: make bin/release
      - run: bin/release check-public "$VERSION" "$REGISTRY/${GITHUB_REPOSITORY_OWNER,,}"
