# draftmill - `make help` lists what can be made.
#
# There are two builds: build/ for use, and build/test/ with sanitizers and failpoints.
# Wildcards find all files, so a new source or test needs no line here.
# V=1 shows the commands, WERROR=1 stops at a warning, CC=clang takes another compiler.

VERSION := 0.1.0
PREFIX  := /usr/local
BUILD   := build
CC      := gcc
Q       := $(if $(V),,@)

ifeq ($(MAKELEVEL),0)
MAKEFLAGS := -j$(shell nproc) $(MAKEFLAGS)
endif

# `once` runs a command at its first use, because install-packages may have to run before it.
once = $(eval $(1) := $$(shell $(2)))$($(1))
PACKAGES = libuv rdkafka libcurl libmicrohttpd json-c libpq libpcre2-8 \
	libutf8proc libcmark yaml-0.1 libcrypto libseccomp
PKG_CFLAGS = $(call once,PKG_CFLAGS,pkg-config --cflags $(PACKAGES))
PKG_LIBS   = $(call once,PKG_LIBS,pkg-config --libs $(PACKAGES))
DESCRIBE   = $(call once,DESCRIBE,git describe --always --dirty --exclude '*' 2>/dev/null)

# Only the files that use these two macros are compiled again after a commit or for a new PREFIX.
STATED    = -DDRAFTMILL_VERSION=\"$(VERSION)$(addprefix +,$(DESCRIBE))\" \
	-DDRAFTMILL_DATADIR=\"$(PREFIX)/share/draftmill\"
STATED_C := $(shell grep -rlsE 'DRAFTMILL_(VERSION|DATADIR)' src tests --include=*.c)

WARNINGS := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wwrite-strings \
	-Wvla -Wno-unused-parameter $(if $(filter 1,$(WERROR)),-Werror)
CFLAGS   := -O2 -g
HARDEN   := -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fPIE
LDFLAGS  := -pie -Wl,-z,relro,-z,now
SANITIZE := -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=all

CC_C11       = $(CC) -std=c11 -D_GNU_SOURCE $(PKG_CFLAGS) $(WARNINGS)
COMPILE      = $(CC_C11) $(CFLAGS) $(HARDEN) -Iinclude -Isrc
COMPILE_TEST = $(CC_C11) $(SANITIZE) -DDRAFTMILL_FAILPOINTS -Iinclude -Isrc
COMPILE_TOOL = $(CC_C11) $(CFLAGS) -pthread
LIBS         = -Wl,--as-needed $(PKG_LIBS) -pthread -lm
# With 2,000 jobs in flight, glibc's malloc() took a fifth of the worker's time. The sanitizers of
# the test build bring their own allocator.
ALLOCATOR    = -ljemalloc

# Sources, and the objects and programs made of them.
MAIN_C := src/cmd/main.c
MODULE_C := $(filter-out $(MAIN_C),$(wildcard src/*/*.c src/*/*/*.c))
TEST_C := $(wildcard tests/unit/*.c tests/trace/*.c tests/property/*.c tests/fuzz/*.c)
TOOL_C := $(wildcard tests/lib/*.c)

T := $(BUILD)/test
objects = $(patsubst %.c,$(1)/obj/%.o,$(2))
OBJECTS  := $(call objects,$(BUILD),$(MODULE_C) $(MAIN_C))
TEST_OBJ := $(call objects,$T,$(MODULE_C) $(MAIN_C) $(TEST_C))
TOOLS    := $(patsubst tests/lib/%.c,$T/lib/%,$(TOOL_C))
programs  = $(patsubst tests/%.c,$T/%,$(wildcard $(1)))
UNIT     := $(call programs,tests/unit/test_*.c)
TRACE    := $(call programs,tests/trace/run_trace.c)
PROPERTY := $(call programs,tests/property/*.c)
FUZZ     := $(call programs,tests/fuzz/*.c)
# The other files of tests/unit are helpers and fakes. A test that includes "fake_x.h" is linked
# with fake_x.c, which then replaces the real module.
FAKE_C   := $(filter-out $(wildcard tests/unit/test_*.c),$(wildcard tests/unit/*.c))
FAKES    := $(call objects,$T,$(FAKE_C))
included  = $(shell sed -n 's/^\#include "\([a-z_]*\)\.h".*/\1/p' $(1))
fakes_of  = $(filter $(FAKES),$(patsubst %,$T/obj/tests/unit/%.o,$(call included,$(1))))

.PHONY: all test test-all test-slow test-kafka test-model test-debian check bench demo format \
	install deb test-package clean help objects tools unit trace property corpus smoke fuzz \
	guided e2e crash kafka debian FORCE
.DELETE_ON_ERROR:

all: $(BUILD)/draftmill ## the program, build/draftmill

test: ## the quick suite: units, traces, properties, the fuzz corpus, the main end-to-end tests
	scripts/install-packages --test
	+tests/run

test-all: ## make test, then the test targets below
	+scripts/support/run-stages test test-slow test-kafka test-model test-package test-debian

test-slow: ## the other end-to-end tests, all crash tests, random and guided fuzzing
	scripts/install-packages
	+tests/run guided fuzz e2e crash

test-kafka: ## on Apache Kafka: a batch, a kill, a take-over, and what only a real broker shows
	scripts/install-packages --kafka
	+KAFKA=4.4.0 tests/run kafka

test-package: deb ## installs the package on a fresh Debian 12 and 13, and writes a mail there
	scripts/install-packages --all
	+tests/run debian

test-debian: ## make demo and make test on a fresh Debian of the other release (12 or 13)
	scripts/install-packages --all
	timeout --foreground 25m scripts/support/try-other-debian

test-model: ## 24 jobs on a small real model: one shot and loop, with and without a schema
	scripts/install-packages
	+$(MAKE) all tools
	BUILD=$(BUILD) timeout --foreground -k 60 20m tests/model/run

check: ## the rules of the house: rooms, style, purity, words, format, warnings, the manuals
	scripts/install-packages
	+scripts/check

bench: ## CPU time a job and jobs a second, beside the last figures; RECORD=1 keeps the new ones
	scripts/install-packages --test
	+$(MAKE) all tools $(BUILD)/bench/bench_step $(BUILD)/bench/bench_check
	BUILD=$(BUILD) tests/bench/run $(if $(RECORD),--record)

demo: ## a batch on a private database, a mock broker and a scripted model; see scripts/demo
	scripts/install-packages --demo
	+$(MAKE) all tools
	MODEL='$(MODEL)' UI='$(UI)' scripts/demo

format: ## rewrites the C files in the committed style
	find src include tests -name '*.[ch]' -exec clang-format -i {} +

PROGRAM := $(BUILD)/draftmill
install: all ## into PREFIX (/usr/local), below DESTDIR if that is set
	install -D -m 755 $(PROGRAM) $(DESTDIR)$(PREFIX)/bin/draftmill
	install -d $(DESTDIR)$(PREFIX)/share/draftmill $(DESTDIR)$(PREFIX)/share/man/man1 \
		$(DESTDIR)$(PREFIX)/share/bash-completion/completions \
		$(DESTDIR)$(PREFIX)/lib/systemd/system
	$(PROGRAM) help --man >$(DESTDIR)$(PREFIX)/share/man/man1/draftmill.1
	$(PROGRAM) help --bash >$(DESTDIR)$(PREFIX)/share/bash-completion/completions/draftmill
	cp -R config sql $(DESTDIR)$(PREFIX)/share/draftmill/
	sed 's,/usr/local,$(PREFIX),' config/systemd/draftmill.service \
		>$(DESTDIR)$(PREFIX)/lib/systemd/system/draftmill.service

deb: ## the Debian package, in build/deb
	scripts/install-packages --deb
	rm -rf $(BUILD)/deb $(BUILD)/package
	+$(MAKE) $(BUILD)/package/draftmill
	+$(MAKE) -s -o all install PREFIX=/usr PROGRAM=$(BUILD)/package/draftmill \
		DESTDIR=$(BUILD)/package/root
	config/package/pack $(BUILD)/package/root $(VERSION) $(BUILD)/deb

clean: ## removes what was built
	rm -rf $(BUILD)

help: ## this list
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/make \1\t\2/p' Makefile | expand -t 19

# What the tests of each kind need; tests/run asks for these.
unit:     $(UNIT)
trace:    $(TRACE)
property: $(PROPERTY)
corpus fuzz: $(FUZZ)
guided: # scripts/fuzz builds it, with clang
tools debian: $(TOOLS)
smoke e2e crash: $(BUILD)/draftmill $T/draftmill $(TOOLS)
kafka: e2e # and a second program, with a librdkafka newer than the system's
	scripts/build-librdkafka $(BUILD)/librdkafka
	+PKG_CONFIG_PATH=$(abspath $(BUILD)/librdkafka/lib/pkgconfig) $(MAKE) BUILD=$(BUILD)/newer
objects:  $(OBJECTS) $(call objects,$(BUILD),$(TEST_C) $(TOOL_C))

say = @mkdir -p $(@D); echo "$(1) $@"

$(BUILD)/draftmill: $(OBJECTS)
	$(call say,LD)
	$(Q)$(CC) $(LDFLAGS) -o $@ $^ $(ALLOCATOR) $(LIBS)

# Debian 13 has another soname for utf8proc. With that library built in, one package fits 12 and 13.
$(BUILD)/package/draftmill: private PREFIX := /usr
$(BUILD)/package/draftmill: $(filter src/%,$(STATED_C)) \
		$(filter-out $(call objects,$(BUILD),$(STATED_C)),$(OBJECTS))
	$(call say,LD)
	$(Q)$(COMPILE) $(STATED) $(LDFLAGS) -o $@ $^ $(ALLOCATOR) $(subst -lutf8proc,-l:libutf8proc.a,$(LIBS))

$(BUILD)/bench/%: $(BUILD)/obj/tests/bench/%.o $(BUILD)/modules.a
	$(call say,LD)
	$(Q)$(CC) $(LDFLAGS) -o $@ $^ $(ALLOCATOR) $(LIBS)

$T/draftmill: $(call objects,$T,$(MAIN_C)) $T/modules.a
	$(call say,LD)
	$(Q)$(CC) $(SANITIZE) -o $@ $^ $(LIBS)

# A thin archive: it names the objects, and a test links only those that it needs.
$(BUILD)/modules.a: $(call objects,$(BUILD),$(MODULE_C))
$T/modules.a: $(call objects,$T,$(MODULE_C))
$(BUILD)/modules.a $T/modules.a:
	@rm -f $@
	$(Q)ar rcsT $@ $^

$(TRACE): $(call objects,$T,$(wildcard tests/trace/*.c)) $T/modules.a
	$(call say,LD)
	$(Q)$(CC) $(SANITIZE) -o $@ $^ $(LIBS)

$(UNIT) $(PROPERTY) $(FUZZ): $T/%: $T/obj/tests/%.o $(FAKES) $T/modules.a
	$(call say,LD)
	$(Q)$(CC) $(SANITIZE) -o $@ $< $(call fakes_of,tests/$*.c) $(filter %.a,$^) \
		$(LIBS) -lcmocka $(FUZZ_ENGINE)

# These programs play the outside world in tests. Each is one file and uses no code of src/.
$(TOOLS): $T/lib/%: tests/lib/%.c $T/flags
	$(call say,LD)
	$(Q)$(COMPILE_TOOL) -MMD -MP -MF $@.d -o $@ $< $(LIBS)

$(BUILD)/obj/%.o: %.c $(BUILD)/flags
	$(call say,CC)
	$(Q)$(COMPILE) $(if $(filter $<,$(STATED_C)),$(STATED)) -MMD -MP -c -o $@ $<

$T/obj/%.o: %.c $T/flags
	$(call say,CC)
	$(Q)$(COMPILE_TEST) $(if $(filter $<,$(STATED_C)),$(STATED)) -MMD -MP -c -o $@ $<

# The files that base/embed.h builds into a source file's objects.
embedder = $(call objects,$(BUILD),src/$(1)) $(call objects,$T,src/$(1))
$(call embedder,check/text/language.c): src/check/text/language.data
$(call embedder,db/migrate.c): $(wildcard sql/*.sql sql/*/*.sql)
$(call embedder,config/profiles.c): config/schema/job.schema.json
$(call embedder,worker/cases.c): config/schema/decision.schema.json
$(call embedder,worker/sandbox/sandbox.c): src/worker/sandbox/sandbox.sh
$(call embedder,cmd/report.c): sql/report.sql
$(call embedder,ui/files.c): $(filter-out %.c %.h,$(wildcard src/ui/*/*))
$(call embedder,cmd/verify/trail.c): sql/invariants.sql

# These files hold the command lines, so that a change of flags rebuilds the objects.
remember = @mkdir -p $(@D); echo '$(1)' | cmp -s - $@ || echo '$(1)' >$@
$(BUILD)/flags $T/flags: FORCE
	$(call remember,$(COMPILE) $(COMPILE_TEST) $(COMPILE_TOOL))
$(BUILD)/stated: FORCE
	$(call remember,$(STATED))
$(call objects,$(BUILD),$(STATED_C)) $(call objects,$T,$(STATED_C)): $(BUILD)/stated

# If a header has been removed, this rule rebuilds its users instead of failing.
%.h: ;

-include $(OBJECTS:.o=.d) $(TEST_OBJ:.o=.d) $(TOOLS:=.d)
