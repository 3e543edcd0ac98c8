// Command http sends HTTP requests at a fixed rate, which wrk cannot do. It reads the same file of requests as wrk.lua.
package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"raftmesh.dev/bench/peers/load"
)

type options struct {
	load.Options
	URL    string
	Method string
	// File has a line for each request: its path, and the parts of its body before and after the value, with tabs between them.
	File string
	// Value is the encoding of the value: none, bytes or base64.
	Value      string
	ValueBytes int
	// CertFile has the certificate to trust.
	CertFile string
	// Expected is a text that the body of each response must contain.
	Expected string
}

func (o options) randomValue() string {
	switch o.Value {
	case "bytes":
		return string(load.Value(o.ValueBytes))
	case "base64":
		return base64.StdEncoding.EncodeToString(load.Value(o.ValueBytes))
	}
	return ""
}

func main() {
	load.Serve(map[string]load.Method{"measure": load.Typed(measure)})
}

func measure(options options) (any, error) {
	text, err := os.ReadFile(options.File)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(text), "\n")
	trust, err := load.Trusting(options.CertFile)
	if err != nil {
		return nil, err
	}
	// Each worker has a connection of its own.
	transports := make([]*http.Transport, options.Concurrency)
	for i := range transports {
		transports[i] = &http.Transport{DisableCompression: true, TLSClientConfig: trust}
		defer transports[i].CloseIdleConnections()
	}
	expected := []byte(options.Expected)
	return load.Measure(options.Options, func(ctx context.Context, n, worker int) error {
		parts := strings.Split(lines[n%len(lines)], "\t")
		path, body := parts[0], parts[1]+options.randomValue()+parts[2]
		request, err := http.NewRequestWithContext(ctx, options.Method, options.URL+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		response, err := transports[worker].RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		received, err := io.ReadAll(response.Body)
		switch {
		case err != nil:
			return err
		case response.StatusCode/100 != 2:
			return fmt.Errorf("HTTP %d", response.StatusCode)
		case !bytes.Contains(received, expected):
			return fmt.Errorf("a response without %s", expected)
		}
		return nil
	}), nil
}
