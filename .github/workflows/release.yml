# Builds the package, the chart and the image of a tag such as v1.2.3, and attaches them to the run. It publishes nothing.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    defaults:
      run:
        # Naming the shell turns on pipefail.
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Compare the tag with the version
        run: |
          version=$(node -p 'require("./package.json").version')
          if [[ $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has the version $version."
            exit 1
          fi
          echo "VERSION=$version" >>"$GITHUB_ENV"
      - run: npm ci
      - name: Build the package and the chart
        run: |
          mkdir -p build/release
          npm pack --pack-destination build/release
          helm package docs/deploy/helm --destination build/release/chart
      - name: Build the image
        run: |
          docker build -f docs/deploy/docker/Dockerfile -t "nitrostate:$VERSION" .
          docker save "nitrostate:$VERSION" | gzip >"build/release/nitrostate-image-$VERSION.tar.gz"
      - name: Form a cluster from the image
        working-directory: docs/deploy/compose
        run: |
          docker tag "nitrostate:$VERSION" nitrostate
          echo "JOIN_SECRET=$(openssl rand -hex 32)" >.env
          trap 'docker compose logs; docker compose down --volumes' EXIT
          docker compose up --wait
      - uses: actions/upload-artifact@v5
        with:
          name: nitrostate-${{ env.VERSION }}
          path: build/release
          if-no-files-found: error
