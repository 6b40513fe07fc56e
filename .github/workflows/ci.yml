name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 3 * * 0"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # The other test targets run every week, and by hand before a release.
        command: >-
          ${{ fromJSON(contains(fromJSON('["schedule", "workflow_dispatch"]'), github.event_name)
          && '["ORDER=random make test-all", "make test-debian"]'
          || '[".ci/run"]') }}
    container:
      image: debian:12
      # --privileged: the tool sandbox needs user namespaces, and the tests on a fresh Debian mount
      # file systems. --init reaps the servers that tests stop. PostgreSQL and Chromium need more
      # shared memory than the default 64 MB.
      options: --privileged --init --shm-size 2g
    steps:
      # Without git, the checkout would be an archive, and the tests need a repository.
      - name: Install git and make
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git make procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      # Ubuntu's kernel restricts user namespaces, and it randomizes addresses more than Debian 12's
      # AddressSanitizer can handle.
      - name: Use Debian's kernel settings
        run: sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 vm.mmap_rnd_bits=28

      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - name: Run the checks and tests
        run: ${{ matrix.command }}

      - name: Fuzz with libFuzzer
        if: github.event_name == 'schedule' && contains(matrix.command, 'test-all')
        run: scripts/install-packages --clang && scripts/fuzz --seconds 60
