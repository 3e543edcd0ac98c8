// Command load puts load on etcd's keys and locks with etcd's own client.
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"raftmesh.dev/bench/peers/load"
)

const fillConcurrency = 256

type target struct {
	Endpoints []string
	Leader    string
	// CertFile has the certificate to trust. It is empty without TLS.
	CertFile string
}

type lockOptions struct {
	load.Options
	// Contended gives each worker its own client and all one lock, instead of one client and a lock for each.
	Contended bool
}

// etcd has the clients of a cluster. They send to the leader, so that etcd need not forward requests, which gives its best results.
type etcd struct {
	target  target
	tls     *tls.Config
	clients []*clientv3.Client
	probe   *probe
	// observe ends the bystander, and returns its observation.
	observe func() (any, error)
}

func main() {
	var cluster etcd
	load.Serve(map[string]load.Method{
		"open":              load.Typed(cluster.open),
		"fill":              load.Typed(cluster.fill),
		"measure":           load.Typed(cluster.measure),
		"locks":             load.Typed(cluster.locks),
		"probe":             load.Typed(cluster.startProbe),
		"acknowledgedAfter": load.Typed(cluster.acknowledgedAfter),
		"endProbe":          load.Typed(cluster.endProbe),
		"flood":             load.Typed(cluster.flood),
		"startBystander":    load.Typed(cluster.startBystander),
		"endBystander":      load.Typed(cluster.endBystander),
	})
}

func (e *etcd) open(target target) (any, error) {
	trust, err := load.Trusting(target.CertFile)
	if err != nil {
		return nil, err
	}
	e.target, e.tls = target, trust
	if err := e.connect(0); err != nil {
		return nil, err
	}
	return nil, e.connect(1)
}

// connect opens or closes clients until there are count of them.
func (e *etcd) connect(count int) error {
	for len(e.clients) < count {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{e.target.Leader}, TLS: e.tls})
		if err != nil {
			return err
		}
		e.clients = append(e.clients, client)
	}
	for _, client := range e.clients[count:] {
		if err := client.Close(); err != nil {
			return err
		}
	}
	e.clients = e.clients[:count]
	return nil
}

func (e *etcd) fill(options load.KeyOptions) (any, error) {
	return nil, load.Each(options.Keys, fillConcurrency, func(n int) error {
		return load.Within(func(ctx context.Context) error {
			_, err := e.clients[0].Put(ctx, load.Key(n), text(options.ValueBytes))
			return err
		})
	})
}

func (e *etcd) measure(options load.KeyOptions) (any, error) {
	if err := e.connect(max(1, options.Clients)); err != nil {
		return nil, err
	}
	key := load.Scattered(options.Keys)
	return load.Measure(options.Options, func(ctx context.Context, n, worker int) error {
		client := e.clients[worker%len(e.clients)]
		if options.Operation == "write" {
			_, err := client.Put(ctx, key(n), text(options.ValueBytes))
			return err
		}
		response, err := client.Get(ctx, key(n))
		if err == nil && len(response.Kvs) == 0 {
			return errors.New("a key was not found")
		}
		return err
	}), nil
}

// locks measures how often a concurrency.Mutex on an open session can be locked and released.
func (e *etcd) locks(options lockOptions) (any, error) {
	clients := 1
	if options.Contended {
		clients = options.Concurrency
	}
	if err := e.connect(clients); err != nil {
		return nil, err
	}
	mutexes := make([]*concurrency.Mutex, options.Concurrency)
	for i := range mutexes {
		session, err := concurrency.NewSession(e.clients[i%clients])
		if err != nil {
			return nil, err
		}
		defer session.Close()
		name := fmt.Sprintf("bench-%d", i)
		if options.Contended {
			name = "bench"
		}
		mutexes[i] = concurrency.NewMutex(session, name)
	}
	return load.Measure(options.Options, func(ctx context.Context, _, worker int) error {
		if err := mutexes[worker].Lock(ctx); err != nil {
			return err
		}
		return mutexes[worker].Unlock(ctx)
	}), nil
}

// text returns a random value as a string, which the client takes.
func text(bytes int) string {
	return string(load.Value(bytes))
}
