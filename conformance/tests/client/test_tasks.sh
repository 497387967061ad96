#!/bin/bash
# Each task of librdkafka can fail, with the kind of what it has seen.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/client/task_faults.sh
check_task_faults librdkafka kassay-client 4
finish
