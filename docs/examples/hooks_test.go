// A validator, an observer and a config rule in Go, with franz-go.
package orders

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"kassay/fakebroker"
)

func send(t *testing.T, broker *fakebroker.Broker, order string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap...), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(order)}).FirstErr()
}

func TestAnOrderNeedsAnID(t *testing.T) {
	broker := fakebroker.Start(t)
	broker.Validator(func(record fakebroker.Record) error {
		if !bytes.Contains(record.Value, []byte(`"id"`)) {
			return errors.New("the order has no id")
		}
		return nil
	})
	good, bad := send(t, broker, `{"id": 1}`), send(t, broker, `{}`)
	if good != nil || !errors.Is(bad, kerr.InvalidRecord) {
		t.Errorf("with an id: %v; without: %v", good, bad)
	}
}

func TestAnObserverSeesEachOrder(t *testing.T) {
	var accepted []fakebroker.Record
	broker := fakebroker.Start(t)
	broker.Observer(func(exchange fakebroker.Exchange) { accepted = append(accepted, exchange.Produced...) })
	err := send(t, broker, `{"id": 1}`)
	broker.Sync()
	if err != nil || len(accepted) != 1 || string(accepted[0].Value) != `{"id": 1}` {
		t.Errorf("accepted %v, error %v", accepted, err)
	}
}

func TestAShortRetentionStopsTheUpgrade(t *testing.T) {
	broker := fakebroker.Start(t, "--metadata-version", "4.1",
		fakebroker.ConfigRules("topic", "retention.ms", `{"4.2": {"atLeast": 60000}}`))
	broker.Event(`{"createTopic": {"topic": "orders"}}`)
	broker.Event(`{"seedConfigs": {"topic": "orders", "config": {"retention.ms": 1000}}}`) // legal at 4.1
	var stopped *fakebroker.UpgradeError
	if err := broker.Upgrade("4.3"); !errors.As(err, &stopped) || !strings.Contains(stopped.Message, "retention.ms") {
		t.Fatalf("the upgrade was not stopped by the rule: %v", err)
	}
	broker.Event(`{"seedConfigs": {"topic": "orders", "config": {"retention.ms": 60000}}}`)
	if err := broker.Upgrade("4.3"); err != nil {
		t.Fatal(err)
	}
}
