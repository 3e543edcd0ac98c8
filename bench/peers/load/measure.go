// Package load contains what the Go programs of the benchmark share: the loops that measure, and the calls from the benchmark.
// The loops follow the same rules as those in bench/support/measure.ts.
package load

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Timeout is the time after which a request fails. Raftmesh has the same in the benchmark.
const Timeout = 5 * time.Second

// Options describes a measurement.
type Options struct {
	Concurrency int
	WarmupMs    float64
	MeasureMs   float64
	// Rate is the number of requests to begin per second. Zero means as many as possible.
	Rate float64
}

// Measurement is the result of a measurement. Latencies are in ms, and absent if no request succeeded.
type Measurement struct {
	Operations int            `json:"operations"`
	Seconds    float64        `json:"seconds"`
	PerSecond  float64        `json:"perSecond"`
	P50        float64        `json:"p50,omitempty"`
	P99        float64        `json:"p99,omitempty"`
	Max        float64        `json:"max,omitempty"`
	Errors     map[string]int `json:"errors"`
}

// Operation makes the nth request.
type Operation func(ctx context.Context, n, worker int) error

// Measure runs a closed loop, or an open loop if the options have a rate. The open loop counts each latency from the planned start.
func Measure(options Options, operation Operation) Measurement {
	first := time.Now()
	start := first.Add(Milliseconds(options.WarmupMs))
	end := start.Add(Milliseconds(options.MeasureMs))
	isOpen := options.Rate > 0
	failures := map[string]int{}
	var latencies []time.Duration
	var lock sync.Mutex
	var next atomic.Int64
	var workers sync.WaitGroup
	for worker := range options.Concurrency {
		workers.Go(func() {
			for {
				n := int(next.Add(1) - 1)
				began := time.Now()
				if isOpen {
					began = first.Add(Milliseconds(float64(n) / options.Rate * 1000))
				}
				if !began.Before(end) {
					return
				}
				time.Sleep(time.Until(began))
				err := errOverdue
				if time.Since(began) < Timeout {
					err = Within(func(ctx context.Context) error { return operation(ctx, n, worker) })
				}
				done := time.Now()
				counted := done
				if isOpen {
					counted = began
				}
				lock.Lock()
				if err != nil {
					failures[err.Error()]++
				} else if !counted.Before(start) && counted.Before(end) {
					latencies = append(latencies, done.Sub(began))
				}
				lock.Unlock()
			}
		})
	}
	workers.Wait()
	slices.Sort(latencies)
	seconds := options.MeasureMs / 1000
	return Measurement{
		Operations: len(latencies), Seconds: seconds, PerSecond: float64(len(latencies)) / seconds,
		P50: percentile(latencies, 0.5), P99: percentile(latencies, 0.99), Max: percentile(latencies, 1), Errors: failures,
	}
}

var errOverdue = errors.New("the request was not sent, because the load was too far behind its plan")

// Within makes a request that fails after Timeout.
func Within(request func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	return request(ctx)
}

// Each calls a function for each number below count, and returns the first error of each worker.
func Each(count, concurrency int, call func(n int) error) error {
	failures := make([]error, concurrency)
	var workers sync.WaitGroup
	for worker := range concurrency {
		workers.Go(func() {
			for n := worker; n < count && failures[worker] == nil; n += concurrency {
				failures[worker] = call(n)
			}
		})
	}
	workers.Wait()
	return errors.Join(failures...)
}

// Milliseconds converts a time of the benchmark.
func Milliseconds(ms float64) time.Duration {
	return time.Duration(ms * float64(time.Millisecond))
}

func percentile(sorted []time.Duration, part float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[int(math.Ceil(float64(len(sorted))*part))-1].Seconds() * 1000
}
