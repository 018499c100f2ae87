# A tag such as v0.1.0 builds and tests a release on both processors, and publishes it. Started by hand, it publishes nothing.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: |
          grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml ||
            { echo "::error::Cargo.toml does not have the version of the tag"; exit 1; }
      - uses: mamba-org/setup-micromamba@v3
      - run: packaging/release
      - name: Allow user namespaces, which Ubuntu restricts
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo env "PATH=$PATH" tests/release/trials
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: dist

  publish:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: built
      - name: Join the files of both processors
        run: |
          mkdir dist
          # Both have the template for GitLab, and one `cp` refuses to overwrite a file that it has just made.
          for folder in built/*; do cp --force "$folder"/vaultquake* dist; done
          sort --unique --key 2 built/*/SHA256SUMS > dist/SHA256SUMS
          cd dist
          sha256sum --check --strict SHA256SUMS
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'See CHANGELOG.md and docs/install.md.' dist/*
      - name: Push the image
        # The repository's variable IMAGE is HOST/PATH, without a tag.
        if: vars.IMAGE != ''
        env:
          IMAGE: ${{ vars.IMAGE }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
        run: |
          version=${GITHUB_REF_NAME#v}
          docker login --username "$REGISTRY_USER" --password-stdin "${IMAGE%%/*}" <<< "$REGISTRY_TOKEN"
          for processor in x86_64 aarch64; do
            docker load --input "dist/vaultquake-image-$processor.tar.gz"
            docker tag "vaultquake:$version" "$IMAGE:$version-$processor"
            docker push "$IMAGE:$version-$processor"
          done
          docker buildx imagetools create --tag "$IMAGE:$version" --tag "$IMAGE:latest" "$IMAGE:$version-"{x86_64,aarch64}
