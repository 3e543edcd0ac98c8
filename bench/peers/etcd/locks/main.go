// Command locks measures how often etcd's Go client can lock and release a concurrency.Mutex on an open session.
// It prints the number of releases per second.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func main() {
	endpoint := flag.String("endpoint", "", "address of the leader (required)")
	workers := flag.Int("concurrency", 1, "number of workers")
	contended := flag.Bool("contended", false, "give each worker its own client and all one lock, instead of one client and a lock for each")
	warmup := flag.Duration("warmup", 0, "time of load that is not measured")
	length := flag.Duration("measure", time.Second, "time of load that is measured")
	flag.Parse()
	if *endpoint == "" {
		log.Fatal("-endpoint is required")
	}

	// The deadline ends the program if etcd does not respond.
	ctx, cancel := context.WithTimeout(context.Background(), *warmup+*length+30*time.Second)
	defer cancel()
	var client *clientv3.Client
	mutexes := make([]*concurrency.Mutex, *workers)
	for i := range mutexes {
		if client == nil || *contended {
			var err error
			client, err = clientv3.New(clientv3.Config{Endpoints: []string{*endpoint}, Context: ctx})
			check(err)
			defer client.Close()
		}
		session, err := concurrency.NewSession(client)
		check(err)
		defer session.Close()
		name := fmt.Sprintf("bench-%d", i)
		if *contended {
			name = "bench"
		}
		mutexes[i] = concurrency.NewMutex(session, name)
	}

	start := time.Now().Add(*warmup)
	end := start.Add(*length)
	var releases atomic.Int64
	var group sync.WaitGroup
	for _, mutex := range mutexes {
		group.Go(func() {
			for time.Now().Before(end) {
				check(mutex.Lock(ctx))
				check(mutex.Unlock(ctx))
				if now := time.Now(); now.After(start) && now.Before(end) {
					releases.Add(1)
				}
			}
		})
	}
	group.Wait()
	fmt.Println(float64(releases.Load()) / length.Seconds())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
