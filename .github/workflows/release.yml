# For a tag such as v0.3.0: builds the packages, the archive and the images, and attaches them to a draft release.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    # The archive needs the glibc that it is built with, or a newer one.
    container: debian:12
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git python3
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: grep -F "project(waybill VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: packaging/install-toolchain /
      - run: scripts/release --out dist
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - name: Run the tour from the archive, on another distribution
        run: |
          tar -xf dist/waybill-*-linux-*.tar.gz -C "$RUNNER_TEMP"
          ./quickstart --once --bin "$RUNNER_TEMP/waybill-${GITHUB_REF_NAME#v}" --dir "$RUNNER_TEMP/tour"
      - name: Build the images from the package
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -t "waybill:$version" -t waybill --build-context package=dist .
          docker build -t "waybill-zookeeper:$version" -t waybill-zookeeper --target zookeeper .
          cd dist
          docker save waybill waybill-zookeeper | gzip > "images-$version.tar.gz"
          sha256sum "images-$version.tar.gz" >> SHA256SUMS
          sha256sum --check SHA256SUMS
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --notes "See CHANGELOG.md."
