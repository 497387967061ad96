#!/bin/bash
# The authorizer against Kafka's recorded responses. `make check-acls SEED=1` writes a new record to out/check-acls/.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. fixtures/tests/secured.sh
recorded=fakebroker/tests/data/acl_draws_kafka_4.4.0.txt

start_secured "${long_sessions[@]}" || exit 1
acl_draws 1 "$(wc -l <$recorded)" | grep -v '^#' >"$dir/drawn"
expect 0 'the responses are those of Kafka' diff $recorded "$dir/drawn"
equal "the authorizer's configs are known" "$(grep -c 'no broker configuration' "$err")" 0
finish
