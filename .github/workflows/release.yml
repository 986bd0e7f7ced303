# Publishes the release archives for Linux, macOS and Windows, the static site and the single HTML file for a tag such as v0.1.0.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    strategy:
      matrix:
        include:
          # Linux uploads every .tar.gz and .html file.
          - { os: ubuntu-latest, container: "rust:1-bookworm", files: "locklab-*.[th]*" }
          - { os: macos-latest, container: "", files: "*-macos.tar.gz" }
          - { os: windows-latest, container: "", files: "*-windows.tar.gz" }
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: cargo --locked xtask dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist-${{ matrix.os }}
          path: target/dist/${{ matrix.files }}
          if-no-files-found: error
  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum -- *.tar.gz *.html > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --generate-notes ./*.tar.gz ./*.html SHA256SUMS
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
