package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"raftmesh.dev/bench/peers/load"
)

// These are the same as for raftmesh, in integration/support/overload/.
const (
	requestTimeout = 10 * time.Second
	lockTTLSeconds = 10
	floodTurn      = 10 * time.Millisecond
	floodCatchUp   = 100 * time.Millisecond
	quietInterval  = 200 * time.Millisecond
)

// floodOptions describes an open loop with a Rate, or a closed one with a Concurrency.
type floodOptions struct {
	Rate, Ms                      float64
	Concurrency, Keys, ValueBytes int
}

type floodReport struct {
	Offered      int     `json:"offered"`
	Acknowledged int     `json:"acknowledged"`
	Refused      int     `json:"refused"`
	Unknown      int     `json:"unknown"`
	UsefulRate   float64 `json:"usefulRate"`
}

type quietWrite struct {
	Began float64 `json:"began"`
	Ms    float64 `json:"ms"`
	Error string  `json:"error,omitempty"`
}

type observation struct {
	Losses    map[string]string `json:"losses"`
	Writes    []*quietWrite     `json:"writes"`
	Elections uint64            `json:"elections"`
}

// silentClient returns a client that logs nothing, because its writes are expected to fail.
func (e *etcd) silentClient() (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: []string{e.target.Leader}, TLS: e.tls, Logger: zap.NewNop()})
}

func put(client *clientv3.Client, key, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	_, err := client.Put(ctx, key, value)
	return err
}

// flood writes, and counts the outcomes. Only "too many requests" tells a caller that its write did not happen.
func (e *etcd) flood(options floodOptions) (any, error) {
	client, err := e.silentClient()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var (
		report floodReport
		mutex  sync.Mutex
		calls  sync.WaitGroup
	)
	length, began := load.Milliseconds(options.Ms), time.Now()
	goesOn := func() bool { return time.Since(began) < length }
	write := func(n int) {
		err := put(client, load.Key(n%options.Keys), text(options.ValueBytes))
		inTime := goesOn()
		mutex.Lock()
		defer mutex.Unlock()
		report.Offered++
		switch {
		case err == nil:
			report.Acknowledged++
			if inTime {
				report.UsefulRate += 1 / length.Seconds()
			}
		case errors.Is(err, rpctypes.ErrTooManyRequests):
			report.Refused++
		default:
			report.Unknown++
		}
	}
	for worker := range options.Concurrency {
		calls.Go(func() {
			for n := worker; goesOn(); n += options.Concurrency {
				write(n)
			}
		})
	}
	for next := 0; options.Rate > 0 && goesOn(); time.Sleep(floodTurn) {
		due := min(time.Since(began).Seconds()*options.Rate, float64(next)+floodCatchUp.Seconds()*options.Rate)
		for ; float64(next) < due; next++ {
			n := next
			calls.Go(func() { write(n) })
		}
	}
	calls.Wait()
	return report, nil
}

// startBystander holds a lock and writes five times a second, until endBystander.
func (e *etcd) startBystander(any) (any, error) {
	client, err := e.silentClient()
	if err != nil {
		return nil, err
	}
	session, err := concurrency.NewSession(client, concurrency.WithTTL(lockTTLSeconds))
	if err != nil {
		return nil, err
	}
	lock := concurrency.NewMutex(session, "bystander")
	if err := lock.Lock(client.Ctx()); err != nil {
		return nil, err
	}
	endWrites := writeQuietly(client)
	e.observe = func() (any, error) {
		defer client.Close()
		defer session.Close()
		result := observation{Losses: map[string]string{}, Writes: endWrites()}
		ctx, cancel := context.WithTimeout(context.Background(), outageLimit)
		defer cancel()
		held, err := client.Txn(ctx).If(lock.IsOwner()).Commit()
		if err != nil {
			return nil, err
		}
		if !held.Succeeded || session.Ctx().Err() != nil {
			result.Losses["lock"] = "its session has ended"
		}
		result.Elections = held.Header.RaftTerm - lock.Header().RaftTerm
		return result, nil
	}
	return nil, nil
}

func (e *etcd) endBystander(any) (any, error) {
	return e.observe()
}

// writeQuietly returns a function that ends the writes and waits for them.
func writeQuietly(client *clientv3.Client) func() []*quietWrite {
	var (
		writes []*quietWrite
		calls  sync.WaitGroup
	)
	ctx, stop := context.WithCancel(context.Background())
	calls.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(quietInterval) {
			write := &quietWrite{Began: wallTime()}
			writes = append(writes, write)
			calls.Go(func() {
				if err := put(client, "quiet", "value"); err != nil {
					write.Error = err.Error()
				}
				write.Ms = wallTime() - write.Began
			})
		}
	})
	return func() []*quietWrite {
		stop()
		calls.Wait()
		return writes
	}
}
