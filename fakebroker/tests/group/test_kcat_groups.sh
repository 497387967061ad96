#!/bin/bash
# Consumer groups with Debian's librdkafka.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

start --nodes 3 --threads 2 --port 0 --set num.partitions=2 || exit 1
fixtures/clients/kcat_app.sh "$bootstrap" -X heartbeat.interval.ms=100 -X fetch.wait.max.ms=10 -X log_level=3
equal 'kcat subscribes, resumes and rebalances' $? 0
stop "$pid"
finish
