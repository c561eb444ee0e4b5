# Copy this to .github/workflows/fuzz.yml, and action.yml and run to .github/actions/causalcheck.
# The repository's variable CAUSALCHECK_ARCHIVE says where you keep the archive.
name: fuzz
on: [push]
permissions:
  contents: read
jobs:
  fuzz:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
      # The partitions of a cluster need user namespaces, which Ubuntu 24.04 forbids.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: ./.github/actions/causalcheck
        with:
          archive: ${{ vars.CAUSALCHECK_ARCHIVE }}
          backend: sqlite
          shard: ${{ matrix.shard }}/${{ strategy.job-total }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: shard-${{ matrix.shard }}-try-${{ github.run_attempt }}
          path: causalcheck-out
  verdict:
    needs: fuzz
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          path: causalcheck-out/shards
      - uses: ./.github/actions/causalcheck
        with:
          archive: ${{ vars.CAUSALCHECK_ARCHIVE }}
          merge: causalcheck-out/shards
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: verdict-try-${{ github.run_attempt }}
          path: causalcheck-out
