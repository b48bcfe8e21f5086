# SPDX-License-Identifier: Apache-2.0
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container: debian:12
    env:
      # The image is built by the runner's engine, which may refuse the API version of Debian 12's client.
      DOCKER_API_VERSION: "1.44"
    steps:
      - name: Install git, whose commit dates the files
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: ./dev install docker.io
      - run: ./dev release
      - uses: actions/upload-artifact@v5
        with:
          name: ${{ matrix.runner }}
          path: build/packages
          if-no-files-found: error
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container: debian:12
    permissions:
      contents: write
    steps:
      - name: Install GitHub's command
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates gh git
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          path: build/architectures
      - run: .ci/draft "$GITHUB_REF_NAME" build/architectures/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
