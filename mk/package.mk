# Installation, and release archives in out/.

.PHONY: install
# Man pages come from running the programs; MANPAGES= skips them when cross-compiling.
MANPAGES ?= $(BINS:=.1)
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
	cp -r conformance/cases conformance/requirements conformance/profiles conformance/mutants fixtures/scenarios fixtures/incidents \
		fixtures/launchers fixtures/java fixtures/schemas fixtures/api fixtures/helpers fixtures/plugins \
		$(DESTDIR)$(PREFIX)/share/kassay/
	sed -i 's|"fixtures/|"$(PREFIX)/share/kassay/|' $(DESTDIR)$(PREFIX)/share/kassay/scenarios/*.json
	install -D -t $(DESTDIR)$(PREFIX)/share/kassay/scripts fixtures/scripts/certificates.sh
	install -D -m 644 conformance/diff/produce.json $(DESTDIR)$(PREFIX)/share/kassay/diff/produce.json
	ln -sf ../share/kassay/launchers/kafka.sh $(DESTDIR)$(PREFIX)/bin/kassay-kafka
	$(if $(MANPAGES),install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man1 $(MANPAGES))
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/kassay README.md CONTRIBUTING.md
	cp -r docs $(DESTDIR)$(PREFIX)/share/doc/kassay/
	ln -sfn ../../kassay $(DESTDIR)$(PREFIX)/share/doc/kassay/fixtures

.PHONY: dist deb
dist:
	@mkdir -p out
	git archive --prefix=kassay-$(VERSION)/ -o out/kassay-$(VERSION).tar.gz HEAD

deb:
	@mkdir -p out
	rm -rf $(BUILD)/deb
	$(MAKE) install PREFIX=/usr DESTDIR=$(BUILD)/deb/debian/kassay
	fixtures/packages/deb.sh $(BUILD)/deb $(VERSION) out

$(BUILD)/%.1: $(BUILD)/% fixtures/packages/man-page.sh
	$(call say,GEN,$@)
	$(Q)fixtures/packages/man-page.sh $< >$@.new && mv $@.new $@

# Client properties files, with Kafka's Java client and with kassay.
.PHONY: check-credentials
check-credentials: $(BUILD)/conformance $(BUILD)/loadgen
	@python3 fixtures/credentials/check.py $(BUILD)
