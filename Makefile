# draftmill - `make help` lists the targets.
#
# There are two builds: build/ for production, and build/test/ with sanitizers and failpoints.
# Sources and tests are found by wildcard, so new files need no entry here.
#
# CC, CPPFLAGS, CFLAGS, LDFLAGS, LDLIBS, AR, PKG_CONFIG, PREFIX and DESTDIR have their usual
# meanings, in the environment or on the command line. In addition:
#   V=1          prints the commands
#   WERROR=1     turns warnings into errors
#   JEMALLOC=0   does not link jemalloc, and JEMALLOC=1 requires it; by default it is used if found

VERSION    := 0.8.0
BUILD      := build
PREFIX     ?= /usr/local
CFLAGS     ?= -O2 -g
PKG_CONFIG ?= pkg-config
Q          := $(if $(V),,@)

# scripts/install-packages puts the Python packages there.
export PATH := $(CURDIR)/.venv/bin:$(PATH)

# Searching the built-in rules for each source and header takes seconds.
MAKEFLAGS += --no-builtin-rules
ifeq ($(MAKELEVEL),0)
MAKEFLAGS := -j$(shell nproc) $(MAKEFLAGS)
endif

# `once` defers a command until its first use, because install-packages may have to run first.
once = $(eval $(1) := $$(shell $(2)))$($(1))
PACKAGES = libuv rdkafka libcurl libmicrohttpd json-c libpq libpcre2-8 \
	icu-uc icu-i18n libpsl gmp libcmark-gfm yaml-0.1 libcrypto libseccomp zlib gmime-3.0 \
	glib-2.0 libsystemd libzip expat
PKG_CFLAGS = $(call once,PKG_CFLAGS,$(PKG_CONFIG) --cflags $(PACKAGES))
PKG_LIBS   = $(call once,PKG_LIBS,$(PKG_CONFIG) --libs $(PACKAGES))
DESCRIBE   = $(call once,DESCRIBE,git describe --always --dirty --exclude '*' 2>/dev/null)

# Only the files that use these two macros are recompiled after a commit or a change of PREFIX.
BUILD_INFO = -DDRAFTMILL_VERSION=\"$(VERSION)$(addprefix +,$(DESCRIBE))\" \
	-DDRAFTMILL_DATADIR=\"$(PREFIX)/share/draftmill\"
BUILD_INFO_C := $(shell grep -rlsE 'DRAFTMILL_(VERSION|DATADIR)' src tests --include=*.c)

WARNINGS := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wwrite-strings \
	-Wvla -Wno-unused-parameter $(if $(filter 1,$(WERROR)),-Werror)
SANITIZE := -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=all

# _FORTIFY_SOURCE needs optimization, and the user may have chosen a level already.
OPTIMIZED := $(filter-out -O0,$(lastword $(filter -O%,$(CFLAGS))))
FORTIFY   := $(if $(findstring _FORTIFY_SOURCE,$(CPPFLAGS) $(CFLAGS)),,-D_FORTIFY_SOURCE=2)
# Each of these is used if the compiler has it for the target. The last two are for x86 and arm64.
GUARDS    := -fstack-clash-protection -fcf-protection -mbranch-protection=standard
probe      = $(CC) $(filter -m% --target=%,$(CFLAGS)) -Werror $(1) -c -o /dev/null -x c /dev/null \
	2>/dev/null && echo $(1);
SUPPORTED  = $(call once,SUPPORTED,$(foreach flag,$(GUARDS),$(call probe,$(flag))))
HARDEN     = $(if $(OPTIMIZED),$(FORTIFY)) -fstack-protector-strong -fPIE -fno-plt $(SUPPORTED)
HARDEN_LD := -pie -Wl,-z,relro,-z,now

# scripts/coverage sets COVERAGE_DIR. With %c, the counters are mapped to a file there, so they
# survive SIGKILL. With %m, all processes of a program share that file, hence the atomic updates.
ifdef COVERAGE_DIR
override CC     := clang-22
override CFLAGS := -O1
SANITIZE        := -O1
COVER_LD        := -fprofile-instr-generate=$(COVERAGE_DIR)/%m%c.profraw
COVER := $(COVER_LD) -fcoverage-mapping -fprofile-update=atomic -mllvm -runtime-counter-relocation
endif

# The user's flags come last, so they can override ours. The test build leaves out the ones that
# would interfere with SANITIZE.
C23          = -std=c23 -D_GNU_SOURCE $(PKG_CFLAGS) $(WARNINGS)
INCLUDES     = -Iinclude -Isrc --embed-dir=.
for_test     = $(filter-out -O% -g -D_FORTIFY_SOURCE%,$(1))
COMPILE      = $(CC) $(C23) $(HARDEN) $(INCLUDES) $(CPPFLAGS) $(CFLAGS)
COMPILE_TEST = $(CC) $(C23) $(SANITIZE) -DDRAFTMILL_FAILPOINTS $(INCLUDES) -iquote tests/unit \
	$(call for_test,$(CPPFLAGS) $(CFLAGS))
COMPILE_TOOL = $(CC) $(C23) $(HARDEN) -pthread $(CPPFLAGS) $(CFLAGS)
LINK         = $(CC) $(HARDEN_LD) $(COVER_LD) $(CFLAGS) $(LDFLAGS)
LINK_TEST    = $(CC) $(SANITIZE) $(COVER_LD) $(call for_test,$(CFLAGS)) $(LDFLAGS)
LIBS         = -Wl,--as-needed $(PKG_LIBS) -pthread -lm $(LDLIBS)

# With 2,000 jobs in flight, glibc's malloc() took a fifth of the worker's time. The sanitizers of
# the test build bring their own allocator.
FOUND_JEMALLOC = $(call once,FOUND_JEMALLOC,$(PKG_CONFIG) --silence-errors --libs jemalloc)
ALLOCATOR = $(if $(filter 0,$(JEMALLOC)),,$(or $(FOUND_JEMALLOC),$(if $(JEMALLOC),-ljemalloc)))

# Sources, objects and programs.
MAIN_C := src/cmd/main.c
SOURCE_C := $(wildcard src/*/*.c src/*/*/*.c src/*/*/*/*.c)
UNIT_C := $(wildcard tests/unit/test_*.c tests/unit/*/*.c tests/unit/*/*/*.c)
GENERATED_C := $(addprefix $(BUILD)/,queries.c sql_files.c builtin_files.c)
MODULE_C := $(filter-out $(MAIN_C),$(SOURCE_C)) $(GENERATED_C) $(BUILD)/ui_files.c
FAKE_C := $(filter-out $(UNIT_C),$(wildcard tests/unit/*.c))
TEST_C := $(UNIT_C) $(FAKE_C) $(wildcard tests/trace/*.c tests/property/*.c tests/fuzz/*.c)
UPGRADE_C := tests/upgrade/next_version.c
TOOL_C := $(wildcard tests/lib/*.c)
BENCH_C := $(wildcard tests/bench/*.c)

T := $(BUILD)/test
objects = $(patsubst %.c,$(1)/obj/%.o,$(2))
OBJECTS  := $(call objects,$(BUILD),$(MODULE_C) $(MAIN_C))
TEST_OBJ := $(call objects,$T,$(MODULE_C) $(MAIN_C) $(TEST_C) $(UPGRADE_C))
TOOLS    := $(patsubst tests/lib/%.c,$T/lib/%,$(TOOL_C))
programs  = $(patsubst tests/%.c,$T/%,$(wildcard $(1)))
UNIT     := $(call programs,$(UNIT_C))
TRACE    := $(call programs,tests/trace/run_trace.c)
PROPERTY := $(call programs,tests/property/*.c)
FUZZ     := $(call programs,tests/fuzz/*.c)
# The other files in tests/unit are helpers and fakes. A test that includes "fake_x.h" is linked
# with fake_x.c, which then replaces the real module.
FAKES    := $(call objects,$T,$(FAKE_C))
included  = $(shell sed -n 's/^\#include "\([a-z_]*\)\.h".*/\1/p' $(1))
# Every test gets runner.c, and golden.c, which it calls.
helpers   = $(sort runner golden $(call included,$(1)))
fakes_of  = $(filter $(FAKES),$(patsubst %,$T/obj/tests/unit/%.o,$(call helpers,$(1))))

.PHONY: all test test-all test-external test-e2e test-weekly test-alone test-fuzz test-kafka test-model \
	test-vendors test-debian \
	golden check bench bench-quality coverage demo local format install deb test-package clean help lint \
	tools unit trace property corpus smoke fuzz e2e weekly crash kafka vendors debian FORCE \
	test-container container requirements
.DELETE_ON_ERROR:
ifneq ($(filter clean,$(MAKECMDGOALS)),)
.NOTPARALLEL: # for `make clean all`
endif

SIMULATOR := $(filter %/model_sim,$(TOOLS))
all: $(BUILD)/draftmill $(SIMULATOR) ## build the program, build/draftmill

test: ## run the quick suite: unit, trace, property, fuzz corpus and main end-to-end tests
	scripts/install-packages --test
	+tests/run

test-all: ## run make test and the test targets below, except test-debian
	scripts/install-packages --all
	+SANITIZE_COMMANDS=1 NEW_SEEDS=1 scripts/support/run-stages test test-e2e test-weekly \
		test-alone test-fuzz test-external

# The tests against other software mostly wait. `smoke` builds the files that they share.
test-external: smoke
	+scripts/support/run-stages test-vendors test-package test-container test-model \
		--meanwhile test-kafka

test-e2e: ## run the remaining end-to-end tests, the crash tests and the costliest unit tests
	scripts/install-packages
	+tests/run costly e2e crash

test-weekly: ## run the few end-to-end tests that CI leaves out, such as further seeds
	scripts/install-packages
	+tests/run weekly

test-alone: ## run 50 end-to-end tests, picked at random, each on its own
	scripts/install-packages
	+tests/run --alone 50 smoke e2e

test-fuzz: ## run the fuzzers on random mutations
	scripts/install-packages --test
	+tests/run fuzz

test-kafka: ## run the tests that need a real Apache Kafka broker
	scripts/install-packages --all
	+KAFKA=4.4.0 tests/run kafka

test-package: deb ## install and try the package on a fresh system of this Debian release
	$(if $(DISPOSABLE_SYSTEM),,scripts/install-packages --all)
	+tests/run debian

test-container: ## build both images with Podman, and run a batch and the compose file in them
	scripts/install-packages --container
	@echo "Not run: Docker's engine, Docker Desktop, Kubernetes, and other CPU architectures."
	+tests/run container

test-debian: ## run make demo, test and test-package on the other Debian release (12 or 13)
	scripts/install-packages --all
	timeout --foreground 45m scripts/support/try-other-debian

test-model: ## test the calls to a real llama.cpp server, with a tiny model
	scripts/install-packages --test
	+$(MAKE) all tools
	BUILD=$(BUILD) timeout --foreground -k 60 20m tests/model/run

test-vendors: ## test requests against the vendors' SDKs, and batches against the ogx server
	scripts/install-packages --test
	+tests/run vendors

golden: ## accept the new text that failed tests left behind for their golden files
	@BUILD=$(BUILD) scripts/support/accept-golden

check: ## check formatting, lint, types, module layering, purity and the manuals
	scripts/install-packages --check
	+$(MAKE) --no-print-directory lint
	+scripts/check

coverage: ## run the tests and report line coverage by module; KINDS="unit e2e"
	scripts/install-packages --clang
	+BUILD=$(BUILD)/coverage scripts/coverage $(KINDS)

bench: ## time every command and page at two sizes; ROWS=n, SEED=n; or a worker's CASE=name
	scripts/install-packages --bench
ifeq ($(CASE)$(RECORD),)
	+$(MAKE) all tools
	BUILD=$(BUILD) tests/bench/interfaces $(if $(SEED),--seed $(SEED)) $(ROWS)
else
	+$(MAKE) all tools $(BUILD)/bench/bench_step $(BUILD)/bench/bench_check
	BUILD=$(BUILD) tests/bench/run $(if $(RECORD),--record) $(filter-out all,$(CASE))
endif

bench-quality: ## compare the loop with resampling on a real model; JOBS=n, RECORD=1
	scripts/install-packages --test
	+$(MAKE) all
	BUILD=$(BUILD) MODEL='$(MODEL)' tests/bench/quality $(if $(JOBS),--jobs $(JOBS)) \
		$(if $(RECORD),--record)

demo: ## run a batch of emails end to end; scripts/demo lists the options
	@scripts/install-packages --demo
	+@BUILD=$(BUILD) scripts/support/demo-build
	@BUILD=$(BUILD) MODEL='$(MODEL)' UI='$(UI)' PROFILE='$(PROFILE)' scripts/demo

local: ## run PostgreSQL, Apache Kafka, a worker and a simulated model until Ctrl-C
	@scripts/install-packages --local
	+@BUILD=$(BUILD) scripts/support/demo-build
	@exec $(BUILD)/draftmill local --simulate

format: ## format the C files with clang-format, and the Python files with Black
	scripts/install-packages --check
	find src include tests -name '*.[ch]' -exec clang-format-22 -i {} +
	scripts/checks/python --write

# Users keep passwords and exports in config/, so only the files on a list are installed. The list is
# in .dockerignore, because a container's build can read no other.
SHIPPED = $(wildcard $(filter config/% sql/% scripts/local/% %.md %.png NOTICE, \
	$(or $(shell sed -n 's/^!//p' .dockerignore),$(error .dockerignore is missing))))
PROGRAM := $(BUILD)/draftmill
install: all ## install into PREFIX (/usr/local), under DESTDIR if set
	install -D -m 755 $(PROGRAM) $(DESTDIR)$(PREFIX)/bin/draftmill
	install -D -m 755 $(SIMULATOR) $(DESTDIR)$(PREFIX)/lib/draftmill/model_sim
	install -d $(DESTDIR)$(PREFIX)/share/draftmill $(DESTDIR)$(PREFIX)/share/man/man1 \
		$(DESTDIR)$(PREFIX)/share/bash-completion/completions \
		$(DESTDIR)$(PREFIX)/lib/systemd/system
	$(PROGRAM) help --man >$(DESTDIR)$(PREFIX)/share/man/man1/draftmill.1
	$(PROGRAM) help --bash >$(DESTDIR)$(PREFIX)/share/bash-completion/completions/draftmill
	cp --parents $(SHIPPED) $(DESTDIR)$(PREFIX)/share/draftmill/
	scripts/support/unlink-missing $(DESTDIR)$(PREFIX)/share/draftmill $(filter %.md,$(SHIPPED))
	for unit in draftmill.service draftmill-send.service; do \
		sed 's,/usr/local,$(PREFIX),' config/deploy/systemd/$$unit \
			>$(DESTDIR)$(PREFIX)/lib/systemd/system/$$unit || exit; done

deb: ## build the package for this Debian release in build/deb
	scripts/install-packages --deb
	rm -rf $(BUILD)/deb $(BUILD)/package
	+$(MAKE) $(BUILD)/package/draftmill $(SIMULATOR)
	+$(MAKE) -s -o all install PREFIX=/usr PROGRAM=$(BUILD)/package/draftmill \
		DESTDIR=$(BUILD)/package/root
	config/deploy/debian/pack $(BUILD)/package/root $(VERSION) $(BUILD)/deb

clean: ## remove the build directory
	rm -rf $(BUILD) compile_commands.json

help: ## show this list
	@sed -n 's/^\([a-z_.-]*\):.*## \(.*\)/make \1\t\2/p' Makefile | expand -t 28

# Prerequisites for each kind of test, built on behalf of tests/run.
unit:     $(UNIT)
trace:    $(TRACE)
property: $(PROPERTY)
corpus fuzz: $(FUZZ)
tools debian container: $(TOOLS)
smoke e2e crash vendors: $(BUILD)/draftmill $T/draftmill $(TOOLS)
e2e: $T/draftmill-next
weekly: e2e
kafka: e2e # plus a second binary with a newer librdkafka; they compile faster without optimization
	OPTIMIZE=0 scripts/build-librdkafka $(BUILD)/librdkafka
	+PKG_CONFIG_PATH=$(abspath $(BUILD)/librdkafka/lib/pkgconfig) $(MAKE) BUILD=$(BUILD)/newer \
		CFLAGS=-O0

# Checks the formatting, and runs clang-tidy, which includes clang's warnings, on the program and on
# the tests that scripts/checks/exempt.txt does not list. It also checks that clang compiles all
# tests and each header on its own. gcc's warnings come from the regular builds, which CI runs with
# WERROR=1. clang-tidy gets one file at a time, because its va_list check goes wrong from the second
# file on.
LINT_FLAGS   = $(C23) $(INCLUDES) -iquote tests/unit $(CPPFLAGS) $(BUILD_INFO)
FIND_TEST_C  = find tests -name '*.c' ! -path 'tests/data/*'
IN_PARALLEL  = xargs -P $(shell nproc)
SYNTAX_CHECK = $(IN_PARALLEL) -n 16 clang-22 $(LINT_FLAGS) -Werror -fsyntax-only
lint:
	$(Q)find src include tests -name '*.[ch]' -exec clang-format-22 --dry-run -Werror {} +
	$(Q){ printf '%s\n' $(SOURCE_C); $(FIND_TEST_C) | scripts/support/drop-exempt; } | \
		$(IN_PARALLEL) -I {} clang-tidy-22 --quiet {} -- $(LINT_FLAGS) -fno-caret-diagnostics
	$(Q)$(FIND_TEST_C) | $(SYNTAX_CHECK)
	$(Q)find src include -name '*.h' | $(SYNTAX_CHECK) -Wno-unused-function -x c

say    = @mkdir -p $(@D); echo "$(1) $@"
quote  = '$(subst ','\'',$(1))'
INPUTS = $(filter %.c %.o %.a,$^)

$(BUILD)/draftmill: $(OBJECTS) $(BUILD)/link-flags
	$(call say,LD)
	$(Q)$(LINK) -o $@ $(INPUTS) $(ALLOCATOR) $(LIBS)

# The packaged program looks for its data under /usr.
$(BUILD)/package/draftmill: private override PREFIX := /usr
$(BUILD)/package/draftmill: $(filter src/%,$(BUILD_INFO_C)) \
		$(filter-out $(call objects,$(BUILD),$(BUILD_INFO_C)),$(OBJECTS)) $(BUILD)/link-flags
	$(call say,LD)
	$(Q)$(COMPILE) $(BUILD_INFO) $(HARDEN_LD) $(LDFLAGS) -o $@ $(INPUTS) $(ALLOCATOR) $(LIBS)

# For scripts/checks/link, and never run. The objects are in no archive, so all of them must link.
WORKER_MODULES := base core mapping io revision worker
WORKER_C := $(filter $(foreach module,$(WORKER_MODULES),src/$(module)/%),$(SOURCE_C))
$(BUILD)/worker-alone: $(call objects,$(BUILD),$(WORKER_C) $(GENERATED_C)) FORCE
	$(call say,LD)
	$(Q)$(LINK) -Wl,--defsym=main=worker_run -o $@ $(INPUTS) $(LIBS)

$(BUILD)/bench/%: $(BUILD)/obj/tests/bench/%.o $(BUILD)/modules.a
	$(call say,LD)
	$(Q)$(LINK) -o $@ $(INPUTS) $(ALLOCATOR) $(LIBS)

$T/draftmill: $(call objects,$T,$(MAIN_C)) $T/modules.a
	$(call say,LD)
	$(Q)$(LINK_TEST) -o $@ $(INPUTS) $(LIBS)

# The next version, for tests/e2e/database/test_upgrade_unfinished_jobs.py. A test file replaces a
# function F of the program by defining __wrap_F.
wraps = $(shell sed -n 's/^[a-z].*[ *]__wrap_\([a-z_]*\)[^a-z_;].*/-Wl,--wrap=\1/p' $(1))
$T/draftmill-next: $(call objects,$T,$(MAIN_C) $(UPGRADE_C)) $T/modules.a
	$(call say,LD)
	$(Q)$(LINK_TEST) $(call wraps,$(UPGRADE_C)) -o $@ $(INPUTS) $(LIBS)

# A thin archive, from which each test links only the objects that it needs.
$(BUILD)/modules.a: $(call objects,$(BUILD),$(MODULE_C))
$T/modules.a: $(call objects,$T,$(MODULE_C))
$(BUILD)/modules.a $T/modules.a: $(BUILD)/link-flags
	@rm -f $@
	$(Q)$(AR) rcsT $@ $(INPUTS)

$(TRACE): $(call objects,$T,$(wildcard tests/trace/*.c)) $T/modules.a
	$(call say,LD)
	$(Q)$(LINK_TEST) $(call wraps,tests/trace/run_trace.c) -o $@ $(INPUTS) $(LIBS)

$(UNIT) $(PROPERTY) $(FUZZ): $T/%: $T/obj/tests/%.o $(FAKES) $T/modules.a
	$(call say,LD)
	$(Q)$(LINK_TEST) -o $@ $< $(call fakes_of,tests/$*.c) $(filter %.a,$^) \
		$(call wraps,tests/$*.c tests/unit/runner.c) $(LIBS) -lcmocka $(FUZZ_ENGINE)

# Its fakes replace single functions of the real modules.
$T/property/test_run: private LIBS += -Wl,--allow-multiple-definition

# Simulators of external services. Each is a single C file that uses no code from src/.
$(TOOLS): $T/lib/%: tests/lib/%.c $(BUILD)/flags $(BUILD)/link-flags
	$(call say,LD)
	$(Q)$(COMPILE_TOOL) $(HARDEN_LD) $(LDFLAGS) -MMD -MP -MF $@.d -o $@ $< $(LIBS)

# Tests are instrumented too, only to give each program its own %m. Otherwise programs that link the
# same objects in another order share a file, and all but the first lose their counts. Fakes are
# left out, because their functions would count as the real ones.
cover_of = $(if $(filter $(FAKE_C) tests/property/test_run.c,$(1)),,$(COVER))
flags_of = $(if $(filter $(1),$(BUILD_INFO_C)),$(BUILD_INFO)) $(call cover_of,$(1))
$(BUILD)/obj/%.o: %.c $(BUILD)/flags
	$(call say,CC)
	$(Q)$(COMPILE) $(call flags_of,$<) -MMD -MP -c -o $@ $<

$T/obj/%.o: %.c $T/flags
	$(call say,CC)
	$(Q)$(COMPILE_TEST) $(call flags_of,$<) -MMD -MP -c -o $@ $<

$(BUILD)/queries.c: scripts/support/embed-queries $(wildcard sql/queries/*.sql)
	$(call say,SQL)
	$(Q)awk -f $^ >$@

# The tables of base/core/embed.h. The compiler tracks the contents of their files, and the
# directories show when one is added or removed.
define embed # TABLE, what a name omits of its path, FILES
$$(BUILD)/$(1).c: scripts/support/embed-files $(sort $(dir $(3)))
	$$(call say,GEN)
	$$(Q)awk -f $$< $(1) '$(2)' $(3) >$$@
endef
SQL_FILES     := $(filter-out sql/queries/%,$(wildcard sql/*.sql sql/*/*.sql sql/*/*/*.sql))
BUILTIN_FILES := $(wildcard $(addprefix config/prompts/builtin/,*.txt */*.txt */*.json))
$(eval $(call embed,sql_files,.*/|[.]sql,$(SQL_FILES)))
$(eval $(call embed,builtin_files,.*builtin/|[.].*,$(BUILTIN_FILES)))
$(eval $(call embed,ui_files,.*/,$(filter-out %.c %.h,$(wildcard src/ui/*/*))))

# `entries` prints one JSON object for each of the sources $(2), which are compiled by $(1).
json    = $(call quote,$(subst ",\",$(subst \,\\,$(strip $(1)))))
entries = for file in $(2); do \
	printf '{"directory": "%s", "file": "%s", "command": "%s -c %s"}\n' \
		$(call json,$(CURDIR)) $$file $(call json,$(1) $(BUILD_INFO)) $$file; done
compile_commands.json: FORCE ## write the compilation database for clangd and other tools
	$(call say,GEN)
	$(Q){ $(call entries,$(COMPILE),$(SOURCE_C) $(BENCH_C)); \
		$(call entries,$(COMPILE_TEST),$(TEST_C) $(UPGRADE_C)); \
		$(call entries,$(COMPILE_TOOL),$(TOOL_C)); \
	} | sed '1s/^/[/; $$!s/$$/,/; $$s/$$/]/' >$@

# Before the first file is compiled, this names everything that is missing or too old.
$(BUILD)/flags $T/flags $(BUILD)/link-flags: | requirements
requirements:
	$(Q)CC=$(call quote,$(CC)) PKG_CONFIG=$(call quote,$(PKG_CONFIG)) \
		scripts/support/find-missing cc pkg-config glibc $(PACKAGES)

# These files record the command lines, so that a change of flags recompiles or relinks.
remember = @mkdir -p $(@D); line=$(call quote,$(strip $(1))); \
	[ "$$line" = "$$(cat $@ 2>/dev/null)" ] || printf '%s\n' "$$line" >$@
$(BUILD)/flags: FORCE
	$(call remember,$(COMPILE) $(COVER))
$T/flags: FORCE
	$(call remember,$(COMPILE_TEST) $(COVER))
$(BUILD)/link-flags: FORCE
	$(call remember,$(AR) $(LINK) $(ALLOCATOR) $(LIBS))
$(BUILD)/build-info: FORCE
	$(call remember,$(BUILD_INFO))
$(call objects,$(BUILD),$(BUILD_INFO_C)) $(call objects,$T,$(BUILD_INFO_C)): $(BUILD)/build-info

# If a header has been removed, this rule rebuilds its users instead of failing.
%.h: ;

-include $(OBJECTS:.o=.d) $(TEST_OBJ:.o=.d) $(TOOLS:=.d)
