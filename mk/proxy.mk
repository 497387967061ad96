# Proxy mode. Both targets need a JDK 17 and Maven.

.PHONY: check-proxy bench-proxy
check-proxy: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-proxy.sh

bench-proxy: all
	@fixtures/packages/install.sh --ask haproxy
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-proxy.sh
