package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"raftmesh.dev/bench/peers/load"
)

const outageLimit = 30 * time.Second

// probe measures an outage. It begins writes at a fixed interval, even if earlier ones have not ended.
type probe struct {
	client       *clientv3.Client
	acknowledged chan write
	stop         context.CancelFunc
	running      sync.WaitGroup
	mutex        sync.Mutex
	result       probed
}

// probed has the failed writes by error, and the longest time until a write succeeded or failed.
type probed struct {
	Errors    map[string]int `json:"errors"`
	SlowestMs float64        `json:"slowestMs"`
}

// write has the wall times in ms at which a write began and was acknowledged.
type write struct{ began, at float64 }

type probeOptions struct {
	EveryMs    float64
	ValueBytes int
}

func (e *etcd) startProbe(options probeOptions) (any, error) {
	// This client knows all members, so that it goes on without the leader. It logs nothing, because writes are expected to fail.
	client, err := clientv3.New(clientv3.Config{Endpoints: e.target.Endpoints, TLS: e.tls, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	p := &probe{client: client, acknowledged: make(chan write), stop: stop, result: probed{Errors: map[string]int{}}}
	e.probe = p
	p.running.Go(func() {
		ticks := time.Tick(load.Milliseconds(options.EveryMs))
		for n := 0; ctx.Err() == nil; n++ {
			<-ticks
			p.running.Go(func() {
				if done, ok := p.put(n, options.ValueBytes); ok {
					select {
					case p.acknowledged <- done:
					case <-ctx.Done():
					}
				}
			})
		}
	})
	return nil, nil
}

// put makes one write, adds it to the result, and reports whether it succeeded.
func (p *probe) put(n, valueBytes int) (write, bool) {
	began := wallTime()
	err := load.Within(func(ctx context.Context) error {
		_, err := p.client.Put(ctx, fmt.Sprintf("probe/%d", n), text(valueBytes))
		return err
	})
	at := wallTime()
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.result.SlowestMs = max(p.result.SlowestMs, at-began)
	if err != nil {
		p.result.Errors[err.Error()]++
	}
	return write{began, at}, err == nil
}

// acknowledgedAfter returns the wall time of the first acknowledgement of a write that began after the given wall time.
func (e *etcd) acknowledgedAfter(after float64) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), outageLimit)
	defer cancel()
	for {
		select {
		case write := <-e.probe.acknowledged:
			if write.began > after {
				return write.at, nil
			}
		case <-ctx.Done():
			return nil, errors.New("etcd acknowledged no write for " + outageLimit.String())
		}
	}
}

func (e *etcd) endProbe(any) (any, error) {
	e.probe.stop()
	e.probe.running.Wait()
	return e.probe.result, e.probe.client.Close()
}

func wallTime() float64 {
	return float64(time.Now().UnixMicro()) / 1000
}
