# Publishes the book on GitHub Pages. In the repository's settings, the source of Pages must be "GitHub Actions".
name: book

on:
  push:
    branches: [main]
    paths: [docs/**, book.toml]
  workflow_dispatch:

permissions:
  contents: read
  pages: write
  id-token: write

concurrency: book

jobs:
  publish:
    runs-on: ubuntu-24.04
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - run: cargo install --locked mdbook@0.5.2
      - run: mdbook build
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/book
      - id: pages
        uses: actions/deploy-pages@v5
