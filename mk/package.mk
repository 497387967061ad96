# Installation, and release archives in out/.

# The folders that are copied to share/kassay, and the files that are copied to share/doc/kassay.
DATA_DIRS := $(addprefix conformance/,cases requirements profiles mutants) \
	$(addprefix fixtures/,scenarios incidents launchers java schemas api helpers plugins demo)
TOP_PAGES := README.md CHANGELOG.md CONTRIBUTING.md
# What the manual links to or uses in other folders. Each file keeps its path.
LINKED_FILES = $(wildcard $(foreach folder,$(PROGRAMS) lib mk,$(folder)/README.md $(folder)/*/README.md)) \
	$(wildcard fixtures/README.md fixtures/tests/README.md fixtures/scripts/*/README.md) \
	$(wildcard conformance/tests/data/kafka-4.4.0-orders-0/*) \
	fixtures/oracle/kafka-mutants/README.md conformance/tests/ledger/unnoticed.txt \
	fixtures/scripts/lint/layers.txt fakebroker/hooks/kassay_observer.h lib/validators/kassay_validator.h lib/wire/batch.h

.PHONY: install uninstall
# Man pages come from running the programs; MANPAGES= skips them when cross-compiling.
MANPAGES ?= $(BINS:=.1)
ZSH_FUNCTIONS ?= site-functions
install: $(BINS) $(LIB_A) $(MANPAGES)
	install -d $(DESTDIR)$(PREFIX)/bin $(DESTDIR)$(PREFIX)/include/kassay $(DESTDIR)$(PREFIX)/lib/pkgconfig \
		$(DESTDIR)$(PREFIX)/share/kassay $(addprefix $(DESTDIR)$(PREFIX)/include/kassay/,$(sort $(dir $(LIB_HEADERS))))
	install -m 755 $(BINS) $(DESTDIR)$(PREFIX)/bin/
	install -m 644 $(HOOKS) $(DESTDIR)$(PREFIX)/include/kassay/
	for header in $(LIB_HEADERS); do install -m 644 $$header $(DESTDIR)$(PREFIX)/include/kassay/$$header || exit; done
	install -m 644 $(BUILD)/gen/kw_messages.h $(DESTDIR)$(PREFIX)/include/kassay/
	install -m 644 $(LIB_A) $(DESTDIR)$(PREFIX)/lib/
	for pc in kassay kassay-wire; do sed -e 's|@PREFIX@|$(PREFIX)|' -e 's|@VERSION@|$(VERSION)|' \
		-e 's|@LIBS@|$(LIB_LIBS)|' fixtures/packages/$$pc.pc.in > $(DESTDIR)$(PREFIX)/lib/pkgconfig/$$pc.pc || exit; done
	rm -rf $(DESTDIR)$(PREFIX)/share/kassay/java/kassay # the agent is compiled from all that is there
	cp -r $(DATA_DIRS) $(DESTDIR)$(PREFIX)/share/kassay/
	sed -i 's|"fixtures/|"$(PREFIX)/share/kassay/|' $(DESTDIR)$(PREFIX)/share/kassay/scenarios/*.json
	install -D -t $(DESTDIR)$(PREFIX)/share/kassay/scripts fixtures/scripts/certificates.sh
	install -D -m 644 conformance/diff/produce.json $(DESTDIR)$(PREFIX)/share/kassay/diff/produce.json
	ln -sf ../share/kassay/launchers/kafka.sh $(DESTDIR)$(PREFIX)/bin/kassay-kafka
	$(if $(MANPAGES),install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man1 $(MANPAGES))
	for program in $(PROGRAMS); do install -D -m 644 fixtures/packages/completion/bash.sh \
		$(DESTDIR)$(PREFIX)/share/bash-completion/completions/$$program || exit; done
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/zsh/$(ZSH_FUNCTIONS) fixtures/packages/completion/_kassay
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/kassay $(TOP_PAGES)
	cp -r docs $(DESTDIR)$(PREFIX)/share/doc/kassay/
	ln -sfn ../../kassay $(DESTDIR)$(PREFIX)/share/doc/kassay/fixtures
	for file in $(LINKED_FILES); do install -D -m 644 $$file $(DESTDIR)$(PREFIX)/share/doc/kassay/$$file || exit; done

# What `install` writes, relative to PREFIX.
installed = $(addprefix bin/,$(PROGRAMS) kassay-kafka) \
	$(addprefix include/kassay/,$(notdir $(HOOKS)) $(LIB_HEADERS) kw_messages.h) \
	$(addprefix lib/,$(notdir $(LIB_A)) pkgconfig/kassay-wire.pc pkgconfig/kassay.pc) \
	$(PROGRAMS:%=share/man/man1/%.1) $(PROGRAMS:%=share/bash-completion/completions/%) \
	share/zsh/$(ZSH_FUNCTIONS)/_kassay share/kassay/scripts/certificates.sh share/kassay/diff/produce.json \
	$(addprefix share/doc/kassay/,$(TOP_PAGES) $(LINKED_FILES) fixtures)
OWN_DIRS := include/kassay share/kassay share/doc/kassay
# $(call remove_copy,FOLDER,DESTINATION): removes the files that `cp -r FOLDER DESTINATION` writes.
remove_copy = (cd $(dir $(1)) && find $(notdir $(1)) ! -type d -printf '$(2)/%p\0') | \
	(cd $(DESTDIR)$(PREFIX)/ && xargs -0 rm -f)

# Removes files by name, so that a user's own cases and profiles stay. The programs have common names, so nothing is
# removed from a prefix without kassay.pc.
uninstall:
	$(if $(word 2,$(DESTDIR)$(PREFIX)/),$(error DESTDIR and PREFIX must not contain spaces))
	@test -e $(DESTDIR)$(PREFIX)/lib/pkgconfig/kassay.pc || \
		{ echo 'kassay is not installed in $(DESTDIR)$(PREFIX); pass the PREFIX of `make install`' >&2; exit 1; }
	$(Q)$(foreach folder,$(DATA_DIRS),$(call remove_copy,$(folder),share/kassay) && ) \
		$(call remove_copy,docs,share/doc/kassay)
	$(Q)cd $(DESTDIR)$(PREFIX)/ && rm -f $(installed)
	$(Q)cd $(DESTDIR)$(PREFIX)/ && for folder in $(OWN_DIRS); do \
		[ ! -d $$folder ] || find $$folder -type d -empty -delete || exit; \
		[ ! -d $$folder ] || echo "kept $$PWD/$$folder, which has files that this source tree does not install"; \
	done

.PHONY: dist deb
dist:
	@mkdir -p out
	git archive --prefix=kassay-$(VERSION)/ -o out/kassay-$(VERSION).tar.gz HEAD

deb:
	@mkdir -p out
	rm -rf $(BUILD)/deb
	$(MAKE) install PREFIX=/usr ZSH_FUNCTIONS=vendor-completions DESTDIR=$(BUILD)/deb/debian/kassay
	fixtures/packages/deb.sh $(BUILD)/deb $(VERSION) out

$(BUILD)/%.1: $(BUILD)/% fixtures/packages/man-page.sh
	$(call say,GEN,$@)
	$(Q)fixtures/packages/man-page.sh $< >$@.new && mv $@.new $@

# ---- bundle and image ------------------------------------------------------------------------------------------------

BUNDLE_NAME := kassay-$(VERSION)-linux-$(shell uname -m)
BUNDLE      := $(BUILD)/bundle/$(BUNDLE_NAME)
IMAGE       ?= kassay:$(VERSION)
# The container engine, with its global options.
ENGINE      ?= $(if $(shell command -v podman),podman,docker)

$(BUILD)/bundle/%: fixtures/packages/bundle/%.c $(BUILD)/FLAGS.words
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) -Os -std=gnu11 -D_GNU_SOURCE $(WARN) -o $@ $< $(HELPER_LINK)
HELPER_LINK := -static -s
$(BUILD)/bundle/runtime_check: HELPER_LINK := -Wl,--no-as-needed -lstdc++

.PHONY: bundle image image-files
bundle: $(BUILD)/bundle/launcher $(BUILD)/bundle/runtime_check
	@command -v patchelf >/dev/null || fixtures/packages/install.sh --ask patchelf
	@mkdir -p out
	rm -rf $(BUNDLE)
	$(MAKE) -s install DESTDIR=$(BUNDLE)/ PREFIX=.
	CC='$(CC)' fixtures/packages/bundle/assemble.sh $(BUNDLE) $(BUILD)/bundle
	tar -C $(BUILD)/bundle --sort=name --owner=0 --group=0 --mode=go+rX,go-w -czf out/$(BUNDLE_NAME).tar.gz $(BUNDLE_NAME)

# Only Docker's image format has a health check.
image:
	BUILDAH_FORMAT=docker $(ENGINE) build -t $(IMAGE) $(if $(BASE),--build-arg BASE=$(BASE)) $(BUILD_FLAGS) .

# The Dockerfile's first stage runs this.
image-files: bundle $(BUILD)/bundle/entrypoint
	rm -rf $(BUILD)/image
	install -d -m 1777 $(BUILD)/image/writable/tmp $(BUILD)/image/writable/work
	install -D -m 644 -t $(BUILD)/image/etc/ssl/certs /etc/ssl/certs/ca-certificates.crt
	install $(BUILD)/bundle/entrypoint $(BUILD)/image/
	tar -C $(BUILD)/image -xpf out/$(BUNDLE_NAME).tar.gz && mv $(BUILD)/image/$(BUNDLE_NAME) $(BUILD)/image/kassay

.PHONY: reference
reference: $(BUILD)/fakebroker
	/usr/bin/python3 fixtures/scripts/reference.py $(BUILD)
