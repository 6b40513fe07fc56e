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
      volumes:
        - /usr/share/miniconda:/usr/share/miniconda # the runner's conda
    steps:
      # Without git, the checkout would be an archive, and the tests need a repository.
      - name: Install what the next steps need
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates curl git libatomic1 make procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      # Ubuntu's kernel restricts user namespaces, and it randomizes addresses more than Debian 12's
      # AddressSanitizer can handle.
      - name: Use Debian's kernel settings
        run: sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 vm.mmap_rnd_bits=28

      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      # Debian 12 has the oldest libraries that we support. The image gcc:16 is Debian 13, and
      # setup-python has builds only for Ubuntu, so conda-forge provides both.
      - name: Install GCC 16 and Python
        run: |
          create="/usr/share/miniconda/bin/conda create --yes --quiet --override-channels -c conda-forge"
          $create --prefix /opt/python "python=$(cat .python-version)"
          ln -s /opt/python/bin/python3 /usr/local/bin/
          $create --prefix /opt/gcc gcc_impl_linux-64=16
          # Build against Debian's headers and libraries, and not conda-forge's.
          rm /opt/gcc/lib/libz*
          printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ "$@"\n' >/usr/local/bin/cc
          chmod +x /usr/local/bin/cc

      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25

      - name: Install Maven
        env:
          RELEASES: https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven
          VERSION: 3.10.3
        run: |
          curl --fail --silent --show-error "$RELEASES/$VERSION/apache-maven-$VERSION-bin.tar.gz" | tar -xz -C /opt
          ln -s "/opt/apache-maven-$VERSION/bin/mvn" /usr/local/bin/

      - uses: actions/setup-node@v7
        with:
          node-version: 26

      - name: Run the checks and tests
        run: ${{ matrix.command }}

      - name: Fuzz with libFuzzer
        if: github.event_name == 'schedule' && contains(matrix.command, 'test-all')
        run: scripts/install-packages --clang && scripts/fuzz --seconds 60
