# Release archives, written to out/.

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
