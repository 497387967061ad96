// A test on a fakebroker cluster that all tests of the package share.
package orders

import (
	"log"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"kassay/fakebroker"
)

var cluster *fakebroker.Cluster

func TestMain(m *testing.M) {
	var err error
	if cluster, err = fakebroker.Launch("--nodes", "3"); err != nil {
		log.Fatal(err)
	}
	m.Run()
	if err := cluster.Close(); err != nil {
		log.Fatal(err)
	}
}

func TestARetryStoresTheOrderOnce(t *testing.T) {
	broker := cluster.For(t)
	broker.Rule("lose", `{"match": {"api": "Produce", "nth": 1}, "action": {"loseResponse": true}, "expect": {"hits": 1}}`)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap...), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	order, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).First()
	if err != nil || order.Offset != 0 {
		t.Fatalf("offset %d, error %v", order.Offset, err)
	}
}
