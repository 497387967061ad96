# Proxy mode. Both targets need a JDK 17 and Maven.

help::
	@echo 'make check-proxy  the suite, clients and a rolling restart through the proxy, on a three-broker Kafka'
	@echo 'make bench-proxy  CPU per MB of the proxy against haproxy and Kroxylicious, with limits'

.PHONY: check-proxy bench-proxy
check-proxy: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-proxy.sh

bench-proxy: all
	@fixtures/packages/install.sh --ask haproxy
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-proxy.sh
