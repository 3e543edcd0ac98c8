package load

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
)

// Method handles a call of the benchmark.
type Method func(args json.RawMessage) (any, error)

// Typed returns a method that decodes its argument.
func Typed[Args any](handle func(Args) (any, error)) Method {
	return func(raw json.RawMessage) (any, error) {
		var args Args
		if err := json.Unmarshal(raw, &args); err != nil {
			return nil, err
		}
		return handle(args)
	}
}

// Serve reads calls from the standard input until it ends, and writes a line of JSON for each. bench/support/go-program.ts is the caller.
func Serve(methods map[string]Method) {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var call struct {
			Method string
			Args   json.RawMessage
		}
		if err := input.Decode(&call); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		var result any
		err := fmt.Errorf("there is no method %s", call.Method)
		if method, ok := methods[call.Method]; ok {
			result, err = method(call.Args)
		}
		response := map[string]any{"result": result}
		if err != nil {
			response = map[string]any{"error": err.Error()}
		}
		if err := output.Encode(response); err != nil {
			log.Fatal(err)
		}
	}
}
