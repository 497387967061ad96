"""A validator, an observer and a config rule in Python, each tried with kafka-python."""

from typing import Optional

import pytest
from fakebroker import FakeBroker, Record, UpgradeError
from kafka import KafkaAdminClient, KafkaProducer
from kafka.admin import ConfigResource, ConfigResourceType, NewTopic
from kafka.errors import InvalidRecordError


def test_an_order_needs_an_id(broker: FakeBroker) -> None:
    @broker.validator
    def has_id(record: Record) -> Optional[str]:
        return None if b'"id"' in (record.value or b"") else "the order has no id"

    producer = KafkaProducer(bootstrap_servers=broker.bootstrap)
    producer.send("orders", b'{"id": 1}').get(30)
    with pytest.raises(InvalidRecordError, match="the order has no id"):
        producer.send("orders", b"{}").get(30)
    producer.close()


def test_an_observer_sees_each_order(broker: FakeBroker) -> None:
    accepted: list[Record] = []
    broker.observer(lambda exchange: accepted.extend(exchange.produced))
    producer = KafkaProducer(bootstrap_servers=broker.bootstrap)
    producer.send("orders", b'{"id": 1}').get(30)
    producer.close()
    broker.sync()
    assert [(record.topic, record.value) for record in accepted] == [("orders", b'{"id": 1}')]


def test_a_short_retention_stops_the_upgrade() -> None:
    rules = {"topic": {"retention.ms": {"4.2": {"atLeast": 60000}}}}
    with FakeBroker("--metadata-version", "4.1", config_rules=rules) as broker:
        admin = KafkaAdminClient(bootstrap_servers=broker.bootstrap)
        admin.create_topics([NewTopic("orders", 1, 1, topic_configs={"retention.ms": "1000"})])  # legal at 4.1
        with pytest.raises(UpgradeError, match="INVALID_CONFIG.* topic orders retention.ms=1000"):
            broker.upgrade("4.3")
        admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, "orders", {"retention.ms": "60000"})])
        broker.upgrade("4.3")
        admin.close()
