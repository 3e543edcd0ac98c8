// Command load writes to many key-value buckets of NATS JetStream with NATS's own client.
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"raftmesh.dev/bench/peers/load"
)

const (
	replicas          = 3
	createConcurrency = 16
	createTimeout     = time.Minute
)

type target struct {
	Endpoints []string
	Groups    int
	// CertFile has the certificate to trust. It is empty without TLS.
	CertFile string
}

var buckets []jetstream.KeyValue

func main() {
	load.Serve(map[string]load.Method{"open": load.Typed(open), "measure": load.Typed(measure)})
}

// open creates the buckets. Each is used through a connection to its leader, so that NATS need not forward writes.
func open(target target) (any, error) {
	var settings []nats.Option
	if target.CertFile != "" {
		settings = append(settings, nats.RootCAs(target.CertFile))
	}
	servers := map[string]jetstream.JetStream{}
	var creator jetstream.JetStream
	for _, endpoint := range target.Endpoints {
		connection, err := nats.Connect(endpoint, settings...)
		if err != nil {
			return nil, err
		}
		if creator, err = jetstream.New(connection); err != nil {
			return nil, err
		}
		servers[connection.ConnectedServerName()] = creator
	}
	buckets = make([]jetstream.KeyValue, target.Groups)
	return nil, load.Each(target.Groups, createConcurrency, func(n int) error {
		ctx, cancel := context.WithTimeout(context.Background(), createTimeout)
		defer cancel()
		name := fmt.Sprintf("bench-%05d", n)
		bucket, err := creator.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: name, Replicas: replicas, Storage: jetstream.FileStorage})
		if err != nil {
			return fmt.Errorf("cannot create the bucket %s: %w", name, err)
		}
		status, err := bucket.Status(ctx)
		if err != nil {
			return fmt.Errorf("cannot read the status of the bucket %s: %w", name, err)
		}
		leader, ok := servers[status.(*jetstream.KeyValueBucketStatus).StreamInfo().Cluster.Leader]
		if !ok {
			return fmt.Errorf("the bucket %s has no leader", name)
		}
		buckets[n], err = leader.KeyValue(ctx, name)
		return err
	})
}

// measure writes to the buckets in turn.
func measure(options load.KeyOptions) (any, error) {
	key := load.Scattered(options.Keys)
	return load.Measure(options.Options, func(ctx context.Context, n, _ int) error {
		_, err := buckets[n%len(buckets)].Put(ctx, key(n), load.Value(options.ValueBytes))
		return err
	}), nil
}
