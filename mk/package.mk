# Release archives, written to out/.

help::
	@echo 'make dist         out/kassay-$(VERSION).tar.gz, from the last commit'
	@echo 'make deb          a Debian package in out/ (needs dpkg-dev)'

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
