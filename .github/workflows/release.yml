name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    env:
      REGISTRY: ${{ vars.REGISTRY }} # the registry host, set as a repository variable
      REPOSITORY: ${{ vars.REGISTRY }}/${{ github.repository_owner }}
      VERSION: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - uses: sigstore/cosign-installer@v3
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
      - uses: actions/attest-build-provenance@v2
        with:
          subject-checksums: dist/${{ github.ref_name }}/checksums.txt
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          find "dist/$VERSION" -maxdepth 1 -type f -print0 |
            xargs -0 gh release create "$VERSION" --verify-tag --notes-file "dist/$VERSION/notes.md"
