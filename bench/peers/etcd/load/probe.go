package main

import (
	"context"
	"errors"
	"fmt"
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
	acknowledged, ctx := make(chan write), client.Ctx()
	e.probe = &probe{client, acknowledged}
	go func() {
		ticks := time.Tick(load.Milliseconds(options.EveryMs))
		for n := 0; ctx.Err() == nil; n++ {
			<-ticks
			go func() {
				began := wallTime()
				if _, err := client.Put(ctx, fmt.Sprintf("probe/%d", n), text(options.ValueBytes)); err != nil {
					return
				}
				select {
				case acknowledged <- write{began, wallTime()}:
				case <-ctx.Done():
				}
			}()
		}
	}()
	return nil, nil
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
	return nil, e.probe.client.Close()
}

func wallTime() float64 {
	return float64(time.Now().UnixMicro()) / 1000
}
