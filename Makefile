# The commands of the project. `make demo` shows what it does, `make test` proves it; both start from Debian 12 or 13 with GCC 16,
# CMake 4.4 and Node.js 26.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
JOBS ?= $(shell nproc)
MINUTES ?= 10
RUNS ?= 10000
FUZZ_SECONDS ?= 0
SLOW_SYNC_MS ?=
# The releases name some libraries otherwise; on another system the list is empty, and `deps` says so.
DEBIAN := $(shell . /etc/os-release && echo "$$ID-$$VERSION_ID")
PACKAGES := $(shell cat packaging/debian-packages.txt packaging/$(DEBIAN)-packages.txt 2>/dev/null | grep -v '^\#')
# Docker's own containerd.io has a runc, and Debian's package would remove it.
WORKLOAD_PACKAGES := $(filter-out $(if $(shell command -v runc),runc),$(shell grep -v '^\#' packaging/workload-packages.txt))
TEST_PACKAGES := $(shell grep -v '^\#' packaging/test-packages.txt) $(WORKLOAD_PACKAGES)
MORE_TEST_PACKAGES := $(shell grep -v '^\#' packaging/more-test-packages.txt)
# Debian 12's Compose is too old. Debian 13's is not needed beside Docker's own plugin.
MORE_TEST_PACKAGES += $(if $(filter debian-13,$(DEBIAN)),$(shell docker compose version >/dev/null 2>&1 || echo docker-compose))
LINT_PACKAGES := $(shell grep -v '^\#' packaging/lint-packages.txt)
BENCH_PACKAGES := $(shell grep -v '^\#' packaging/bench-packages.txt) $(WORKLOAD_PACKAGES)
# Debian's own interpreter, for which the packages above are; another python3 may stand before it in PATH.
export PYTHON := /usr/bin/python3
export CMAKE_BUILD_PARALLEL_LEVEL := $(JOBS)

.PHONY: help deps deps-test deps-more quick test-more deps-bench build everything deb bundle image check test test-stock-host test-full test-packages test-systemd test-reproducible test-image test-release test-warnings test-sanitized test-debian13 test-postgres18 test-mysql test-bench test-readme demo demo-app demo-workload demo-gitea deps-gitea test-gitea demo-wordpress deps-wordpress test-wordpress demo-kubernetes deps-kubernetes test-kubernetes demo-succession demo-cluster soak-cluster soak-life fuzz asan tsan bench soak format lint tidy clean

help:
	@echo 'make demo [KEEP=1]     install, make the quick build, and show the main story; KEEP=1 leaves the server running; TOUR=1 shows everything'
	@echo 'make demo-app          an app to click through whose people live in Holdfast, and its support desk; CONFINED=1 confines its backend, as root'
	@echo 'make demo-workload [KEEP=1]   a stock Django site and its PostgreSQL, confined by an agreement; as root'
	@echo 'make demo-kubernetes [KEEP=1]   the same site in a Kubernetes cluster whose only exit is the gateway; as root, with micromamba'
	@echo 'make demo-gitea [KEEP=1] [CLEAN_UP=0]   export and erasure of rows and uploads in an unmodified Gitea; as root, with micromamba'
	@echo 'make demo-wordpress    export, erasure, tickets and a restore in an unmodified WordPress with MariaDB; as root, with micromamba'
	@echo 'make demo-succession   a refused rollback, a handover to another trustee, and a recovery from escrow'
	@echo 'make demo-cluster      three servers on a Ceph cluster on this machine; one server and one OSD are killed under load'
	@echo 'make test              the unit tests, and one end-to-end path through each capability that needs neither Ceph nor a cluster'
	@echo 'make test-more         the other end-to-end tests, and Ceph; HOLDFAST_FULL=1 adds fault campaigns and planted bugs'
	@echo 'make test-sanitized    the unit tests and network tests under sanitizers, and each fuzzer on its corpus'
	@echo '                       These three take ONLY=AREA (a library such as ledger, or a folder such as imports), and FAILED=1 to repeat failures.'
	@echo 'make check             the unit tests and the tutorial'
	@echo 'make test-full         all of these, the optimised build with large sizes, long campaigns, packages and fresh Debian systems; resumes after a failure; as root'
	@echo 'make test-release      every test on the optimised build, and those of the Debian packages'
	@echo 'make test-warnings     compiles the program and its tests with g++, and fails on a warning'
	@echo 'make test-kubernetes   the Kubernetes demo, a Helm chart, and the deployer under faults; as root, with micromamba'
	@echo 'make test-gitea        the Gitea demo, with and without the clean-up, a tracker, and two changes of trustee; as root, with micromamba'
	@echo 'make test-wordpress    the WordPress demo; as root, with micromamba'
	@echo 'make test-bench        each group of make bench once, at a small size; as root'
	@echo 'make test-packages     test-reproducible (compiles twice; CACHED=1 uses the compiler cache) and test-image (under runc); as root'
	@echo 'make test-systemd      an upgrade from the last release, reboots and renewals under systemd; EARLIER_DEB= and DEB= name packages; as root'
	@echo 'make test-stock-host   the bundle in an emulated Debian 13 with AppArmor and ufw, and a power cut; as root'
	@echo 'make test SLOW_SYNC_MS=4   the same on a slow disk: every sync takes so much longer'
	@echo 'make test-readme       make demo and make test in a minimal Debian 12 beneath build/; CACHED=1 uses the compiler cache; as root'
	@echo 'make test-debian13     build and test on Debian 13, in a folder beneath build/; as root'
	@echo 'make quick             build/quick/bin/holdfast, unoptimised: for trials and tests'
	@echo 'make build             build/release/bin/holdfast, optimised and hardened: for production and measurements'
	@echo 'make deb               build/release/holdfast_VERSION_ARCH.deb, reproducibly, and its .buildinfo'
	@echo 'make bundle            build/release/holdfast_VERSION_ARCH.tar.gz, with its libraries, for other distributions; DEB= names the package'
	@echo 'make image [RADOS=1]   build/release/holdfast_VERSION_ARCH.image.tar, a container image; RADOS=1 adds the Ceph engine'
	@echo 'make deps              install the Debian packages that building needs'
	@echo 'make asan              the unit tests under the address and undefined-behaviour sanitizers of g++'
	@echo 'make tsan              the same under the thread sanitizer, and the whole server under load for a minute'
	@echo 'make fuzz MINUTES=10   every fuzz target for that long'
	@echo 'make bench             every figure beside its peer: nginx, PostgreSQL, SHA-256; ONLY=read,deposit ROUNDS=1 SECONDS_EACH=1'
	@echo 'make bench AGAINST=COMMIT ONLY=read   those rows as ratios to the program of an earlier commit, which is built once'
	@echo 'make soak RUNS=10000    the server under faults of disk, power, clock, memory and clients; SEED=n plays it again'
	@echo 'make soak-cluster RUNS=200   three servers on Ceph, killed, stalled and cut off; as root'
	@echo 'make soak-life RUNS=50   random lives of a mirrored app under runc: releases, kills, full disks, restores and handovers; as root'
	@echo 'make lint              linters and format checks on new code (CI runs it too); clang-tidy takes recent changes, or with ALL=1 every file'
	@echo 'make format tidy clean'

# Asks dpkg, so that a machine that has everything needs neither root nor a network.
define INSTALL
missing=(); for package in $(1); do \
  dpkg-query -W -f='$${Status}' "$$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$$package"); done; \
if (( $${#missing[@]} )); then \
  echo "installing $${missing[*]}"; \
  as_root=(); if (( EUID )); then as_root=(sudo); fi; \
  "$${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get update -q; \
  "$${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$${missing[@]}"; \
fi
endef

# $(call REQUIRE,NAME,VERSION,COMMAND): Debian's own releases of these tools are too old, so they are not installed from it.
define REQUIRE
found=$$($(3) 2>/dev/null | grep -Eom1 '[0-9]+(\.[0-9]+)+' || true); \
printf '%s\n' $(2) "$$found" | sort -CV || { \
  echo "Holdfast needs $(1) $(2) or newer, but PATH has $${found:-none}. See 'Build tools' in CONTRIBUTING.md." >&2; exit 1; }
endef

# Debian 12's libphonenumber-dev wants its Boost 1.74, which does not go beside the 1.81 that Holdfast needs. The library
# itself does, and so its headers alone are taken out of that package.
define PHONE_HEADERS
if [[ $(DEBIAN) == debian-12 && ! -e /usr/local/include/phonenumbers ]]; then \
  echo 'taking the headers out of libphonenumber-dev, into /usr/local/include/phonenumbers'; \
  as_root=(); if (( EUID )); then as_root=(sudo); fi; \
  work=$$(mktemp -d); cd "$$work"; \
  apt-get download -q libphonenumber-dev || { "$${as_root[@]}" apt-get update -q; apt-get download -q libphonenumber-dev; }; \
  dpkg -x libphonenumber-dev_*.deb .; cd - >/dev/null; \
  "$${as_root[@]}" cp -r "$$work/usr/include/phonenumbers" /usr/local/include/; \
  rm -r "$$work"; \
fi
endef

deps:
	@[[ -f packaging/$(DEBIAN)-packages.txt ]] || echo 'This is $(DEBIAN). Holdfast is built on Debian 12 and 13: besides the packages below' \
	  'install what is in packaging/debian-13-packages.txt, by the names that this system has for it.' >&2
	@$(call REQUIRE,GCC,16,g++ -dumpfullversion)
	@$(call REQUIRE,CMake,4.4,cmake --version)
	@$(call INSTALL,$(PACKAGES))
	@$(PHONE_HEADERS)

deps-test: deps
	@$(call REQUIRE,Node.js,26,node --version)
	@$(call INSTALL,$(TEST_PACKAGES))

deps-more: deps-test
	@$(call INSTALL,$(MORE_TEST_PACKAGES))

# The bench starts a PostgreSQL of its own and leaves alone the one that Debian's package sets up.
deps-bench: deps
	@$(call INSTALL,$(BENCH_PACKAGES))

# Before a first build, so that nobody wonders whether it goes on: minutes of two cores.
FIRST = @[[ -e build/$(1)/build.ninja ]] || echo 'Compiling takes some $(2) minutes the first time, with 2 cores; [done/all] shows how far it is.'

# CMake configures again by itself when one of its files has changed, except for the presets.
build/%/build.ninja: CMakePresets.json | deps
	cmake --preset $* --log-level=WARNING >/dev/null
	@touch $@

quick: build/quick/build.ninja
	@[[ -e build/quick/bin/holdfast ]] || echo 'Compiling takes 5 to 8 minutes the first time, with 2 cores; [done/all] shows how far it is.'
	cmake --build build/quick --target holdfast holdfast-sealed-worker $(ALSO)

build: deps
	$(call FIRST,release,17)
	cmake --preset release
	cmake --build --preset release --target holdfast holdfast-sealed-worker

# With what benchmarks and the example run.
everything: deps
	$(call FIRST,release,19)
	cmake --preset release
	cmake --build --preset release --target all more_tests mutants

test-full:
	@MAKE='$(MAKE)' tests/stages.sh --resume build/test-full test test-more 'test-sanitized HOLDFAST_FULL=1 FUZZ_SECONDS=60' \
	  test-warnings 'test-release HOLDFAST_FULL=1' 'lint ALL=1' 'soak RUNS=500 SEED=1' tsan 'soak-cluster HOLDFAST_FULL=1' \
	  'soak-life SEED=1' 'test-kubernetes HOLDFAST_FULL=1' test-gitea test-wordpress test-postgres18 test-mysql test-bench test-systemd test-stock-host test-image test-reproducible test-readme test-debian13
	@echo 'make test-full: no test failed'

# Before a ctest: what it runs syncs as slowly as SLOW_SYNC_MS says.
SLOWLY := $(if $(SLOW_SYNC_MS),HOLDFAST_SLOW_SYNC_MS=$(SLOW_SYNC_MS) LD_PRELOAD=$(CURDIR)/build/slow_sync.so)
SLOW_SYNC := $(if $(SLOW_SYNC_MS),build/slow_sync.so)

build/slow_sync.so: tests/fault/slow_sync.cc
	mkdir -p build
	g++ -std=c++23 -O1 -shared -fPIC -o $@ $<

# With one test for each core, the cores are idle for about 30 % of the time.
TEST_JOBS := $(shell echo $$(( (3 * $(JOBS) + 1) / 2 )))

# $(call RUN_TESTS,BUILD,LEVEL) builds what the level needs, and runs it.
RUN_TESTS = @$(SLOWLY) $(PYTHON) -B tests/levels.py build/$(1) $(2) --jobs $(TEST_JOBS) --only '$(ONLY)' $(if $(FAILED),--failed)

test: deps-test build/quick/build.ninja $(SLOW_SYNC)
	$(call RUN_TESTS,quick,quick)

check: ONLY = unit,e2e_readme
check: test

test-more: deps-more build/quick/build.ninja $(SLOW_SYNC)
	$(call RUN_TESTS,quick,more)

test-sanitized: export HOLDFAST_FUZZ_SECONDS = $(FUZZ_SECONDS)
test-sanitized: deps-more build/sanitized/build.ninja $(SLOW_SYNC)
	$(call RUN_TESTS,sanitized,all)

# Every test, on the programs as they are shipped. Only this build has the packages' tests.
test-release: deps-more build/release/build.ninja $(SLOW_SYNC)
	$(call RUN_TESTS,release,all)

# clang's builds leave four warnings to g++. An object that is up to date prints none, so each one is fetched from the cache again.
test-warnings: deps-more build/release/build.ninja
	tests/no_warnings.sh build/warnings.log cmake --build --preset release --clean-first --target all more_tests mutants unit_tests

# The tests' harness uses the quick build unless it is told otherwise.
ON_RELEASE := test-kubernetes test-image demo-workload demo-kubernetes demo-cluster soak soak-cluster soak-life
$(ON_RELEASE): export HOLDFAST_BINARY := $(CURDIR)/build/release/bin/holdfast
$(ON_RELEASE): export HOLDFAST_FAULTY_FS := $(CURDIR)/build/release/tests/libfaulty_fs.so

# These files are not named test_*.py, so that ctest does not run them with the rest of their folder.
PYTEST := $(PYTHON) -B -m pytest -q -p no:cacheprovider

# The folder is outside the checkout, which may be closed to the user postgres.
test-postgres18: quick deps-more
	@command -v micromamba >/dev/null || { echo 'This needs micromamba, to install PostgreSQL 18 from conda-forge.' >&2; exit 1; }
	prefix=$$(mktemp -d); trap 'rm -r "$$prefix"' EXIT; chmod 755 "$$prefix"; micromamba create -q -y -p "$$prefix/env" -c conda-forge postgresql=18; \
	  HOLDFAST_FULL= HOLDFAST_POSTGRES=$$prefix/env/bin tests/in_memory.sh $(PYTEST) tests/e2e/imports/test_mirror*.py

# test-release has Debian 12's MariaDB 10.11, and test-debian13 has MariaDB 11.8.
MYSQL_VERSIONS ?= 8.4 9.6
test-mysql: quick deps-more
	@command -v micromamba >/dev/null || { echo 'This needs micromamba, to install MySQL from conda-forge.' >&2; exit 1; }
	prefix=$$(mktemp -d); trap 'rm -r "$$prefix"' EXIT; for version in $(MYSQL_VERSIONS); do \
	  micromamba create -q -y -p "$$prefix/$$version" -c conda-forge mysql-server=$$version mysql-client=$$version; \
	  HOLDFAST_FULL= HOLDFAST_MYSQL=$$prefix/$$version/bin tests/in_memory.sh $(PYTEST) -k mysql tests/e2e/imports; \
	  HOLDFAST_FULL=1 HOLDFAST_MYSQL=$$prefix/$$version/bin $(PYTEST) tests/e2e/workloads/test_*mysql*.py; done

test-kubernetes: build deps-kubernetes
	$(PYTEST) -x tests/kubernetes

test-gitea: deps-test deps-gitea
	$(PYTEST) -x tests/gitea

test-wordpress: deps-test deps-wordpress
	$(PYTEST) -x tests/wordpress

test-packages:
	@$(MAKE) --no-print-directory test-image
	@$(MAKE) --no-print-directory test-reproducible

LAST_RELEASE := f1b85e0d
EARLIER_DEB ?= build/systemd/holdfast-$(LAST_RELEASE).deb
TESTED_DEB = $(or $(DEB),build/release/holdfast_$(PACKAGE_SUFFIX).deb)

# The unoptimised package of a commit.
build/systemd/holdfast-%.deb:
	mkdir -p build/systemd/$*
	git archive $* | tar -x -C build/systemd/$*
	$(MAKE) -C build/systemd/$* quick
	tests/packaging/quick_package.sh build/systemd/$* build/systemd/$*/build/quick/bin $@
	rm -r build/systemd/$*

test-systemd: deps-test $(EARLIER_DEB) $(or $(DEB),deb)
	@$(call INSTALL,debootstrap systemd-container docker-registry skopeo pebble)
	tests/packaging/minimal_system.sh build/systemd/debian $(EARLIER_DEB) $(TESTED_DEB)
	EARLIER_DEB=$(EARLIER_DEB) DEB=$(TESTED_DEB) $(PYTEST) -x -vv tests/packaging/check_unattended.py
	DEB=$(TESTED_DEB) $(PYTEST) -s tests/packaging/check_guide.py

test-stock-host: bundle
	@$(call INSTALL,qemu-system-x86 mmdebstrap e2fsprogs)
	tests/packaging/stock_host.sh build/stock-host $(TESTED_DEB:.deb=.tar.gz)

test-image: image
	@$(call INSTALL,$(filter runc umoci,$(WORKLOAD_PACKAGES)) skopeo)
	cmake --build --preset release --target shortvideo_modules
	$(PYTEST) tests/packaging/check_image.py

test-reproducible: deps
	@$(call INSTALL,locales)
	CACHED='$(CACHED)' $(PYTEST) tests/packaging/check_reproducible.py

# In a Debian 13 of its own, which debootstrap makes beneath build/debian13. As root.
test-debian13:
	@$(call INSTALL,debootstrap)
	tests/packaging/in_debian.sh trixie build/debian13 'make deps-more everything; cmake --build --preset release --target unit_tests; \
	  ctest --preset release -R "$(or $(ONLY),.)" -E "^(package|fault_campaign)$$" -j $(TEST_JOBS); \
	  HOLDFAST_FULL=1 HOLDFAST_BINARY=$$PWD/build/release/bin/holdfast $(PYTEST) tests/e2e/workloads/test_*mysql*.py'

# The system is new each time, because a package that an earlier run installed would hide one that the lists lack.
test-readme:
	@$(call INSTALL,debootstrap)
	rm -rf --one-file-system build/debian12
	CACHED='$(CACHED)' tests/packaging/in_debian.sh bookworm build/debian12 'make demo; make test'

asan: deps
	cmake --preset asan
	cmake --build --preset asan --target unit_tests
	ctest --preset asan -L 'unit|plain' -E '^sealed$$' -j $(JOBS)

# This sanitizer ends a child that a process with threads has forked, so those tests are skipped. Most of the RocksDB engine's tests
# fork, and the sanitizer cannot see Debian's RocksDB synchronise.
tsan: export TSAN_OPTIONS := suppressions=$(CURDIR)/tests/fault/tsan.supp detect_deadlocks=0 exitcode=66
tsan: deps-more
	cmake --preset tsan
	cmake --build --preset tsan --target unit_tests holdfast holdfast-sealed-worker
	GTEST_FILTER='-*Kill9*' ctest --test-dir build/tsan -L unit -E '^storage_rocksdb' --output-on-failure -j $(JOBS)
	HOLDFAST_BINARY=$(CURDIR)/build/tsan/bin/holdfast $(PYTHON) tests/fault/races.py 60

fuzz: deps-more
	cmake --preset fuzz
	cmake --build --preset fuzz --target fuzzers canary_fuzz
	HOLDFAST_FUZZ_SECONDS=$$(( $(MINUTES) * 60 )) ctest --test-dir build/fuzz -L fuzz --output-on-failure -j $(JOBS) --timeout 0

# The unit, man pages and completions around the program; the tests are not built for it. CPack copies the umask into the archive.
deb: deps
	cmake --preset release
	cmake --build --preset release --target packaged_files
	cd build/release && umask 022 && cpack -G DEB
	@packaging/buildinfo.sh build/release

# The file names of this version's packages, without those that an earlier version left in the folder. Expanded after `deb` has run.
PACKAGE_SUFFIX = $(shell dpkg-parsechangelog -l build/release/packaging/changelog -S Version)_$(shell dpkg --print-architecture)

bundle: $(if $(DEB),,deb)
	@$(call INSTALL,patchelf)
	@$(PYTHON) -B packaging/bundle.py $(TESTED_DEB) $(TESTED_DEB:.deb=.tar.gz)

image: deb
	@$(PYTHON) -B packaging/image.py build/release/holdfast_$(PACKAGE_SUFFIX).image.tar \
	  $(foreach name,holdfast $(if $(RADOS),holdfast-rados),build/release/$(name)_$(PACKAGE_SUFFIX).deb)

demo: ALSO = shortvideo_views module_trainer module_ranker $(if $(TOUR),shortvideo_modules shortvideo_trainer shortvideo_ranker shortvideo_quality)
demo: quick
	@KEEP='$(KEEP)' TOUR='$(TOUR)' examples/shortvideo/demo.sh build/quick

demo-app: ALSO = shortvideo_views shortvideo_modules
demo-app: quick
	@$(call REQUIRE,Node.js,26,node --version)
	@$(call INSTALL,ffmpeg zip $(if $(CONFINED),$(WORKLOAD_PACKAGES)))
	@CONFINED='$(CONFINED)' examples/shortvideo/app/demo.sh build/quick

# The images are built first, so that the files below build/ do not belong to root.
demo-workload: build
	@$(call INSTALL,$(WORKLOAD_PACKAGES) chromium chromium-driver)
	@$(PYTHON) -B examples/workload/images.py
	@$$( (( EUID == 0 )) || echo sudo ) env KEEP='$(KEEP)' $(PYTHON) -B -u examples/workload/demo.py build/release/bin/holdfast

deps-gitea: quick
	@$(call INSTALL,$(WORKLOAD_PACKAGES) chromium chromium-driver curl ffmpeg python3-aiosmtpd)
	@PYTHONPATH=examples/workload $(PYTHON) -B examples/gitea/gitea_images.py

demo-gitea: deps-gitea
	@$$( (( EUID == 0 )) || echo sudo ) env KEEP='$(KEEP)' CLEAN_UP='$(CLEAN_UP)' PYTHONPATH=examples/workload \
	  $(PYTHON) -B -u examples/gitea/gitea_demo.py build/quick/bin/holdfast

deps-wordpress: quick
	@$(call INSTALL,$(WORKLOAD_PACKAGES) chromium chromium-driver ffmpeg python3-aiosmtpd)
	@PYTHONPATH=examples/workload $(PYTHON) -B examples/wordpress/wordpress_images.py

demo-wordpress: deps-wordpress
	@$$( (( EUID == 0 )) || echo sudo ) env PYTHONPATH=examples/workload \
	  $(PYTHON) -B -u examples/wordpress/wordpress_demo.py build/quick/bin/holdfast

deps-kubernetes:
	@$(call INSTALL,$(WORKLOAD_PACKAGES) skopeo chromium chromium-driver)
	@$(PYTHON) -B examples/workload/kube_cluster.py

demo-kubernetes: build deps-kubernetes
	@$(PYTHON) -B examples/workload/images.py
	@$$( (( EUID == 0 )) || echo sudo ) env KEEP='$(KEEP)' $(PYTHON) -B -u examples/workload/kube_demo.py build/release/bin/holdfast

demo-succession: quick
	@examples/succession/demo.sh build/quick

demo-cluster: build
	@$(call INSTALL,$(filter ceph-%,$(MORE_TEST_PACKAGES)))
	cmake --build --preset release --target holdfast_rados
	@$(PYTHON) -B tests/rados/demo.py

soak-cluster: RUNS = 200
soak-cluster: build
	@$(call INSTALL,$(filter ceph-%,$(MORE_TEST_PACKAGES)) iproute2 nftables)
	cmake --build --preset release --target holdfast_rados faulty_fs
	$(PYTHON) -B tests/rados/failover.py --cuts --runs $(RUNS) $(if $(SEED),--seed $(SEED))

soak-life: RUNS = 50
soak-life: build deps-more
	cmake --build --preset release --target faulty_fs
	tests/in_memory.sh $(PYTHON) -B tests/fault/life/lives.py --runs $(RUNS) $(if $(SEED),--seed $(SEED))

bench: everything deps-bench
	bench/run.sh build/release

test-bench: deps-more
	@$(MAKE) --no-print-directory bench SMALL=1 ROUNDS=1 SECONDS_EACH=1

soak: everything
	$(PYTHON) tests/fault/handover.py --runs $$(( ($(RUNS) + 9) / 10 )) $(if $(SEED),--seed $(SEED))
	$(PYTHON) tests/fault/campaign.py --runs $(RUNS) --processes $(JOBS) $(if $(SEED),--seed $(SEED))

format:
	@$(call INSTALL,$(LINT_PACKAGES))
	git ls-files '*.cc' '*.h' | xargs clang-format -i

# The preset `dev` compiles each file by itself, so it knows the flags of each. Huge pages speed clang-tidy up.
lint: deps
	@$(call REQUIRE,Node.js,26,node --version)
	@$(call INSTALL,$(LINT_PACKAGES))
	cmake --preset dev
	GLIBC_TUNABLES=glibc.malloc.hugetlb=1 $(PYTHON) tests/lint.py build/dev $(if $(ALL),--all) $(if $(TIDY_SECONDS),--seconds $(TIDY_SECONDS))

tidy: deps
	@$(call INSTALL,$(LINT_PACKAGES))
	cmake --preset dev
	git ls-files 'src/*.cc' | grep -Ev '_fuzz\.cc$$' | xargs -P $(JOBS) -n 4 clang-tidy-22 -p build/dev --quiet \
	  --extra-arg=--gcc-install-dir=$$(dirname "$$(g++ -print-libgcc-file-name)")

clean:
	rm -rf build
